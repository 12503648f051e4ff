//! Holders get what they lack by themselves.

use dgt_client::Error;
use tests::user::assert_says;
use tests::wait::{PATIENCE, until};

use super::common::{Members, STORE, sealed};

const ROWS: u64 = 10_000;

#[test]
fn the_last_copy_is_not_given_up_by_mistake() {
    let mut members = Members::with_deals(4, "--holder m1.pub");
    members.network.stop(1);
    let put = members.at(0).run("dgt container put deals id=D-1 note=x --key m0.priv --copies 2 --wait 3");
    assert_says(&put.failed(5), "the rows are committed, but only 1 of 2 holders have confirmed");
    let put = "dgt container put deals id=D-1 note=x --idempotency-key k --key m0.priv --wait 3";
    for _first_run_and_retry in 0..2 {
        assert_says(&members.at(0).run(put).failed(5), "If one copy is enough, add --copies 1");
    }
    assert_says(&members.at(0).ok(&format!("{put} --copies 1")), "held by: m0\n");
    let hand_over = "dgt container alter deals --owner m1.pub --key m0.priv";
    members.at(0).refused(hand_over, "no remaining holder is known to store all of the values");
    members.network.start_node(1);
    members.wait_counts(1, [1, 0, 0]);
    members.network.wait_ready();
    members.at(0).ok(hand_over);
    members.wait_counts(0, [0, 0, 0]);
}

#[test]
fn a_second_copy_is_required_whenever_there_is_a_second_holder_or_node() {
    let mut members = Members::voting(2);
    members.create("deals", 0, "--holder m1.pub");
    let (container, client) = (members.definition(0, "deals"), members.client(0));
    let put = sealed(&container, [("D-1".to_owned(), "x".to_owned())]);
    client.commit_private(&members.sign(0, &put), &put.bodies, PATIENCE).unwrap();
    let first = put.addresses;
    assert!(members.client(1).bodies("deals", &first).unwrap()[0].is_some());

    members.network.stop(1);
    members.network.start_with(1, &["--set", "private.accept=*=0"]);
    members.network.wait_ready();
    members.network.wait_linked();
    let put = sealed(&container, [("D-2".to_owned(), "x".to_owned())]);
    let error = client.commit_private(&members.sign(0, &put), &put.bodies, PATIENCE).unwrap_err();
    assert!(matches!(error, Error::TooFewCopies { .. }), "{error}");
    assert_says(&error.to_string(), "m1 (it declines to store the values)");
    // A deleted row needs no copy, whatever else the holders lack.
    members.at(0).ok("dgt container delete deals D-1 --key m0.priv");
    client.confirm_copies("deals", &first, None, PATIENCE).unwrap();

    members.at(0).ok("dgt member set m1 --no-nodes --key m1.priv");
    let put = members.at(0).run("dgt container put deals id=D-3 note=x --key m0.priv");
    assert_says(&put.failed(5), "m1 (the member has no registered node");
    // The second node is listed, but holds the values of m1.
    members.at(0).ok("dgt member set m0 --node c1-1 c1-2 --force --key m0.priv");
    let put = members.at(0).run("dgt container put deals id=D-4 note=x --key m0.priv --wait 3");
    assert_says(&put.failed(5), "only 1 of 2 nodes have confirmed");
    let is_lasting = || client.holder_reports("deals", &[]).unwrap().iter().any(|report| report.is_lasting);
    until("writers stop waiting for the second node", is_lasting, |is_lasting| *is_lasting);

    let dropping = members.at(0).run("dgt member set m0 --node c1-2 --key m0.priv");
    assert_says(&dropping.failed(2), "would no longer receive the member's private values: c1-1");
}

#[test]
fn one_node_does_not_count_as_a_copy_of_two_members() {
    let members = Members::with_deals(4, "--holder m1.pub --holder m2.pub");
    members.at(0).ok("dgt member set m2 --node c1-1 --node c1-2 --force --key m2.priv");
    members.network.wait_same_head();
    let put = members.at(0).run("dgt container put deals id=D-1 note=x --key m0.priv --copies 3 --wait 3");
    assert_says(&put.failed(5), "m2 (that node holds values for another member");
}

mod long {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn holders_that_were_stopped_emptied_added_or_removed_catch_up_without_the_writer() {
        let [relay, stopped, emptied, added, returned] = [1, 2, 3, 4, 5];
        let mut members =
            Members::with_deals(7, "--holder m1.pub --holder m2.pub --holder m3.pub --holder m5.pub");
        members.network.stop(stopped);
        let (container, writer) = (members.definition(0, "deals"), members.client(0));
        for first in (0..ROWS).step_by(1_000) {
            let put =
                sealed(&container, (first..first + 1_000).map(|row| (format!("D-{row}"), row.to_string())));
            writer.commit_private(&members.sign(0, &put), &put.bodies, PATIENCE).unwrap();
        }
        let document = Vec::from_iter((0..3u32 << 20).map(|at| (at % 251) as u8));
        members.at(0).save("big.pdf", document);
        members.at(0).ok("dgt container put deals id=big contract=@big.pdf --key m0.priv");
        let all = [ROWS + 1, 0, 0];
        [relay, emptied, returned].into_iter().for_each(|node| members.wait_counts(node, all));

        members.network.stop(0);
        members.at(relay).ok("dgt container alter deals --drop-holder m5.pub --key m0.priv");
        members.wait_counts(returned, [0, 0, 0]);
        members.at(returned).refused("dgt container rows deals --private", "holder");
        members.at(relay).ok("dgt container alter deals --holder m4.pub --holder m5.pub --key m0.priv");
        members.network.start_node(stopped);
        members.network.wait_node_ready(stopped);
        members.network.stop(emptied);
        tests::lmdb::remove(&members.network.home(emptied).file(STORE));
        members.network.start_node(emptied);

        for node in [stopped, emptied, added, returned] {
            members.wait_counts(node, all);
            assert_eq!(members.note(node, "D-9999"), ("9999".into(), "ok".into()));
            members
                .at(node)
                .ok("dgt container rows deals big --private --raw contract > got; cmp got big.pdf");
        }
        members.wait_counts(6, [0, 0, 0]);
    }
}
