//! Dishonest nodes, which have a validator's keys and speak on its links.

use std::time::Duration;

use dgt_client::{Request, SealedPut, confirmed_members};
use ledger::private::PrivateFile;
use ledger_types::Address;
use tests::load::fresh;
use tests::user::assert_says;
use tests::wait::{until, wait};
use tokio::io::AsyncReadExt as _;
use tokio::runtime::Runtime;
use txfamilies::container::{Definition, Payload, TableSchema, Value, Verb};

use super::common::{MARKER, Members, sealed};
use crate::hostile::liar::Liar;
use crate::hostile::link::{Ears, PRIVATE, say};

const NOT_LISTED: [u8; 2] = [0, 2];
const NO_BODY: [u8; 9] = [1, 0, 0, 0, 1, 0, 0, 0, 0];

/// Asks the owner's node about one row of `deals` in the name of a node that is stopped.
fn ask(members: &Members, liar: &Liar, is_for_report: bool, row: Address, body: &[u8]) -> Vec<u8> {
    ask_at(members, liar, (is_for_report, 0), row, body)
}

fn ask_at(
    members: &Members,
    liar: &Liar,
    (is_for_report, height): (bool, u64),
    row: Address,
    body: &[u8],
) -> Vec<u8> {
    let container = members.definition(0, "deals");
    let commitment = container.commitment_of(&row, body);
    let (name, count) = (container.name.address(), 1u32.to_be_bytes());
    let question =
        [&[is_for_report.into()][..], &height.to_be_bytes(), &name.0, &count, &row.0, &commitment.0].concat();
    let runtime = Runtime::new().unwrap();
    let exchange = || async {
        let (link, _ways) = liar.link(liar.doors[0], Ears::Open).await?;
        let mut stream = link.open_way(PRIVATE).await?;
        say(&mut stream, &question).await?;
        let mut answer = vec![0; stream.read_u32().await? as usize];
        stream.read_exact(&mut answer).await.map(|_| answer)
    };
    wait("an answer", || runtime.block_on(exchange()).map_err(|error| error.to_string()))
}

/// The row on the ledger for any body.
fn row_with(container: &Definition, id: &str, body: &[u8]) -> Vec<Value> {
    let id = Value::Text(id.to_owned());
    let commitment = container.commitment_of(&container.row_address(std::slice::from_ref(&id)), body);
    vec![id, Value::Blob(commitment.0.to_vec())]
}

/// Keeps links to all nodes open until the runtime is dropped.
fn linked(liar: Liar, ears: Ears) -> Runtime {
    let (runtime, liar) = (Runtime::new().unwrap(), std::sync::Arc::new(liar));
    for door in liar.doors.clone() {
        let liar = liar.clone();
        runtime.spawn(async move {
            let mut life = tokio::time::interval(Duration::from_millis(200));
            loop {
                life.tick().await;
                let Ok((_link, mut ways)) = liar.link(door, ears).await else { continue };
                while say(&mut ways.consensus, &[]).await.is_ok() {
                    life.tick().await;
                }
            }
        });
    }
    runtime
}

#[test]
fn a_node_gets_only_committed_bodies_and_only_while_a_holder_lists_it() {
    let mut members = Members::with_deals(4, "");
    members.network.stop(3);
    let liar = Liar::instead_of(&members.network, 3);
    let container = members.definition(0, "deals");
    let [put, draft] = ["D-1", "D-2"].map(|id| sealed(&container, [(id.to_owned(), MARKER.to_owned())]));
    members.commit(&put);
    let asked = |is_for_report| ask(&members, &liar, is_for_report, put.addresses[0], &put.bodies[0]);
    assert_eq!([asked(false), asked(true)], [NOT_LISTED; 2]);

    members.at(0).ok("dgt container alter deals --holder m3.pub --key m0.priv");
    assert!(asked(false).ends_with(&put.bodies[0]));
    // The node stores the body, but the batch is rejected.
    let failing = Payload::new("none".parse().unwrap(), Verb::Drop).transaction();
    let batch = fresh(&members.key(0), [draft.payload.transaction(), failing]);
    members.client(0).deliver(&Request::with_bodies(&[batch], &draft.bodies)).unwrap();
    assert_eq!(ask(&members, &liar, false, draft.addresses[0], &draft.bodies[0]), NO_BODY);
    assert_eq!(members.client(0).bodies("deals", &draft.addresses).unwrap(), [None]);

    members.at(0).ok("dgt member set m3 --no-nodes --key m3.priv");
    assert_eq!(asked(false), NOT_LISTED);
    assert_says(
        &members.network.stop(0),
        "refused private values to a peer, because that node is not registered",
    );
}

#[test]
fn a_replaced_body_goes_only_to_a_node_that_was_listed_while_it_was_current() {
    let mut members = Members::with_deals(4, "");
    members.network.stop(3);
    let liar = Liar::instead_of(&members.network, 3);
    let (container, height) = (members.definition(0, "deals"), || members.network.client(0).head().height);
    let [before, during] = [0, 1].map(|_| sealed(&container, [("D-1".to_owned(), MARKER.to_owned())]));
    members.commit(&before);
    let unlisted = height();
    // This read keeps both bodies.
    members.note(0, "D-1");
    members.commit(&during);
    members.at(0).ok("dgt container alter deals --holder m3.pub --key m0.priv");
    let listed = height();
    members.put("D-1", "newest");
    let asked =
        |put: &SealedPut, height| ask_at(&members, &liar, (false, height), put.addresses[0], &put.bodies[0]);
    assert!(asked(&during, listed).ends_with(&during.bodies[0]));
    assert_eq!([asked(&before, unlisted), asked(&before, listed), asked(&during, height())], [NO_BODY; 3]);
}

#[test]
fn a_stored_body_that_is_not_the_rows_is_not_sent() {
    let mut members = Members::with_deals(4, "--holder m3.pub");
    let container = members.definition(0, "deals");
    let put = sealed(&container, [("D-1".to_owned(), "public knowledge".to_owned())]);
    members.commit(&put);
    members.wait_counts(0, [1, 0, 0]);
    members.network.stop(0);
    let (row, body) = (put.addresses[0], &put.bodies[0]);
    let key = [&[7][..], &row.0, &container.commitment_of(&row, body).0].concat();
    let store = PrivateFile::in_folder(&members.network.home(0).data());
    store.open().unwrap();
    store.change(|writer| writer.put(&key, MARKER.as_bytes())).unwrap();
    drop(store);
    members.network.start_node(0);
    members.network.wait_ready();
    members.network.stop(3);
    let liar = Liar::instead_of(&members.network, 3);
    let answer =
        until("an answer that is no refusal", || ask(&members, &liar, false, row, body), |it| it[0] != 0);
    assert_eq!(answer, NO_BODY);
}

#[test]
fn a_forged_body_is_logged_and_one_of_the_wrong_type_is_invalid_everywhere() {
    let mut members = Members::with_deals(4, "--holder m1.pub --holder m3.pub --writer m3.pub");
    members.network.stop(3);
    let container = members.definition(0, "deals");
    // A salt, and a number where the note must be text.
    const BODY: &[u8] = b"0123456789abcdef0123456789abcdef\x81\x07";
    let _forger = linked(Liar::instead_of(&members.network, 3), Ears::Answering(BODY, Duration::ZERO));
    let withheld = sealed(&container, [("withheld".to_owned(), MARKER.to_owned())]);
    let Verb::Put(mut rows) = withheld.payload.verb else { panic!("a put") };
    rows.push(row_with(&container, "typed", BODY));
    let put = Payload::new(container.name.clone(), Verb::Put(rows)).transaction();
    members.network.commit(0, &fresh(&members.key(3), [put]));
    members.put("D-1", MARKER);
    for node in [0, 1] {
        members.wait_counts(node, [1, 1, 1]);
        assert_eq!(members.note(node, "typed"), (serde_json::Value::Null, "invalid".into()));
    }
    let copies = |id: &str| {
        let row = container.row_address(&[Value::Text(id.to_owned())]);
        confirmed_members(&members.client(0).holder_reports("deals", &[row]).unwrap()).len()
    };
    assert_eq!([copies("D-1"), copies("typed")], [2, 0]);
    let logs = members.network.stop(0) + &members.network.stop(1);
    assert!(
        logs.lines().any(|line| line.contains("do not match their commitments") && line.contains("c1-4"))
    );
}

#[test]
fn a_body_that_fits_in_no_answer_is_not_stored() {
    let mut members = Members::with_deals(4, "--holder m3.pub --writer m3.pub");
    members.network.stop(3);
    let body = vec![7; 4_300_000].leak();
    let container = members.definition(0, "deals");
    let put = Payload::new(container.name.clone(), Verb::Put(vec![row_with(&container, "large", body)]));
    let _sender = linked(Liar::instead_of(&members.network, 3), Ears::Answering(body, Duration::ZERO));
    members.network.commit(0, &fresh(&members.key(3), [put.transaction()]));
    members.network.await_warning(0, "or are too large");
    members.wait_counts(0, [0, 1, 0]);
}

#[test]
#[ignore = "slow"]
fn a_holder_that_delivers_slowly_in_many_containers_delays_no_other_row() {
    const BODY: &[u8] = b"0123456789abcdef0123456789abcdef\x80";
    const CONTAINERS: u64 = 60;
    let mut members = Members::with_deals(4, "--holder m1.pub");
    members.create("bait", 3, "--holder m1.pub");
    members.network.stop(3);
    let _slow =
        linked(Liar::instead_of(&members.network, 3), Ears::Answering(BODY, Duration::from_millis(900)));
    let bait = members.definition(0, "bait");
    let commit = |verb: &dyn Fn(&str) -> Verb| {
        let names = (0..CONTAINERS).map(|number| format!("bait{number}"));
        let all = names.map(|name| Payload::new(name.parse().unwrap(), verb(&name)).transaction());
        members.network.commit(0, &fresh(&members.key(3), all));
    };
    let public = TableSchema::new(bait.schema.columns()[..1].to_vec(), &["id".parse().unwrap()]).unwrap();
    commit(&|_| Verb::Create(public.clone(), bait.options.clone()));
    commit(&|name| Verb::Put(vec![row_with(&members.definition(0, name), "row", BODY)]));
    let counts = || members.client(1).status().unwrap().node.private.unwrap().counts;
    until("a first body", counts, |it| it.ok > 0);

    members.at(0).ok("dgt container put deals id=D-1 note=x --key m0.priv --copies 2");
    assert!(counts().missing > CONTAINERS / 2, "{:?}", counts());
}

mod long {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn a_holder_that_never_answers_delays_no_row() {
        let mut members = Members::with_deals(4, "--holder m1.pub --holder m3.pub");
        members.network.stop(3);
        let _silent = linked(Liar::instead_of(&members.network, 3), Ears::Open);
        for row in 1..=4 {
            members.put(&format!("D-{row}"), MARKER);
            members.wait_counts(1, [row, 0, 0]);
        }
        let put = members.at(0).run("dgt container put deals id=D-5 note=x --key m0.priv");
        assert_says(&put.stderr, "not confirmed yet by m3");
    }
}
