//! Dishonest writers and owners.

use dgt_client::{Request, SealedPut};
use tests::load::fresh;
use tests::user::assert_says;
use txfamilies::container::{Payload, Value, Verb};

use super::common::{MARKER, Members, sealed};

fn one(members: &Members, id: &str) -> SealedPut {
    sealed(&members.definition(0, "deals"), [(id.to_owned(), MARKER.to_owned())])
}

#[test]
fn a_withheld_body_delays_no_other_row() {
    let members = Members::with_deals(4, "--holder m1.pub");
    members.network.commit(0, &members.sign(0, &one(&members, "withheld")));
    members.put("D-1", MARKER);
    for node in [0, 1] {
        members.wait_counts(node, [1, 1, 0]);
        assert_eq!(members.note(node, "withheld"), (serde_json::Value::Null, "missing".into()));
    }
    let asked =
        members.at(1).run("dgt query --private --strict=false -F csv 'SELECT count(note) FROM deals'");
    assert_says(&asked.stderr, "missing");
    assert!(asked.ok().ends_with("\n1\n"));
    members.at(1).refused("dgt container export deals --private", "missing");
    let metrics = members.network.client(1).metrics();
    assert_says(&metrics, "dgt_private_rows{status=\"missing\"} 1");
}

#[test]
fn a_node_takes_only_bodies_that_it_has_checked() {
    let members = Members::with_deals(1, "");
    let refused = |signer, put: &SealedPut, words| {
        let request = Request::with_bodies(&[members.sign(signer, put)], &put.bodies);
        let error = members.client(0).deliver(&request).unwrap_err().to_string();
        assert_says(&error, words);
    };
    let (good, other) = (one(&members, "D-1"), one(&members, "D-2"));
    let with = |payload| SealedPut { payload, ..good.clone() };
    refused(0, &SealedPut { bodies: other.bodies.clone(), ..good.clone() }, "does not match the commitment");
    refused(
        0,
        &SealedPut { bodies: vec![good.bodies[0].clone(); 2], ..good.clone() },
        "more bodies than rows",
    );
    refused(0, &with(Payload { until_ms: None, ..good.payload.clone() }), "Until must be set");
    refused(0, &with(Payload { until_ms: Some(u64::MAX >> 8), ..good.payload.clone() }), "at most an hour");
    refused(0, &with(Payload { of: None, ..good.payload.clone() }), "Of must be");
    members.at(0).ok("dgt keygen m9 --key-dir .");
    refused(9, &good, "is not a writer");

    let mut forged = members.sign(0, &good);
    forged.transactions[0].header_signature = members.sign(0, &other).header_signature;
    let mut unsigned = members.sign(0, &good);
    unsigned.header_signature = members.sign(0, &other).header_signature;
    for batch in [forged, unsigned] {
        assert_eq!(
            members.client(0).send(&Request::with_bodies(&[batch], &good.bodies)).unwrap().status,
            400
        );
    }
    let versions = Vec::from_iter((0..65).map(|_| one(&members, "D-1")));
    let batch = fresh(&members.key(0), versions.iter().map(|it| it.payload.transaction()));
    let bodies = Vec::from_iter(versions.iter().map(|it| it.bodies[0].clone()));
    let crowded =
        members.client(0).send(&Request::with_bodies(&[batch], &bodies)).unwrap().json::<serde_json::Value>();
    assert_says(&crowded.unwrap_err().to_string(), "more than 64 uncommitted versions of one row");

    // No other holder would ever fetch from this node.
    members.at(0).ok("dgt member set m0 --no-nodes --key m0.priv");
    refused(0, &good, "this node is not registered");
    assert_eq!(members.marked_files(0), [""; 0]);
}

#[test]
fn a_copied_commitment_gets_no_body() {
    let members = Members::with_deals(4, "");
    members.create("bait", 3, "--holder m0.pub");
    let put = one(&members, "D-1");
    members.commit(&put);
    let Verb::Put(rows) = put.payload.verb else { panic!("a put") };
    assert!(matches!(&rows[0][1], Value::Blob(commitment) if commitment.len() == 32));
    let copy = Payload::new("bait".parse().unwrap(), Verb::Put(rows)).transaction();
    members.network.commit(3, &fresh(&members.key(3), [copy]));
    members.wait_counts(0, [1, 1, 0]);

    // Once this row has arrived, the fourth node has asked for the older one, too.
    members.at(3).ok("dgt container alter bait --writer m0.pub --key m3.priv");
    members.network.wait_same_head();
    members.at(0).ok("dgt container put bait id=D-2 note=harmless --key m0.priv --copies 2");
    members.wait_counts(3, [1, 1, 0]);
    assert_eq!(members.marked_files(3), [""; 0]);
}

#[test]
fn the_name_of_a_dropped_container_stays_taken() {
    let members = Members::with_deals(1, "");
    members.put("D-1", MARKER);
    members.at(0).ok("dgt container drop deals --key m0.priv");
    members.wait_counts(0, [0, 0, 0]);
    members.at(0).refused(
        "dgt container create deals 'id STRING PRIMARY KEY, note STRING' --key m0.priv",
        "its name cannot be used again",
    );
}
