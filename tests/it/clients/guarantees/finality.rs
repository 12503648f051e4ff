//! C1: a batch whose rejection is final never commits.

use dgt_client::sign_final;
use ledger_types::proto::client::Batch;
use serde_json::Value;
use tests::client::{Client, Outcome};
use tests::governance::{governed_under, keygen};
use tests::load::{alice, batch, inc, signed};
use tests::node::Home;
use tests::pruning;
use tests::replicas::follow;
use tests::testnet::{Testnet, check_stopped};
use txfamilies::BatchSigner as _;

fn status(node: &Client, batch: &Batch) -> Value {
    node.get(&format!("/batch_statuses?id={}", batch.header_signature))["data"][0].take()
}

/// Posts the batch again, and looks after a later one has committed.
#[track_caller]
fn assert_stays_rejected(node: &Client, rejected: &Batch, later: &str) {
    node.submit(std::slice::from_ref(rejected));
    node.commit(&batch(later));
    let status = status(node, rejected);
    assert_eq!((&status["status"], &status["final"]), (&"INVALID".into(), &true.into()), "{status}");
}

#[test]
#[ignore = "slow"]
fn only_a_batch_that_asks_for_it_is_rejected_for_good_on_every_node() {
    let mut network = Testnet::start(1, 4);
    let (last, plain) = (sign_final(&alice(), [inc("n", 1)]).unwrap(), signed(&[inc("n", 2)]));
    [&last, &plain].iter().for_each(|batch| drop(network.client(0).rejection(batch)));
    assert_eq!(status(network.client(0), &plain).get("final"), None);
    network.commit(0, &batch("n"));
    network.stop_all();
    network.start_all();
    network.wait_linked();
    let replica =
        follow(&network.home(0).beside("replica"), network.home(0), network.client(0).url()).serve();
    replica.client().wait_same_head(network.client(0));
    replica.client().wait_ready();
    for (at, node) in (0..4).map(|it| network.client(it)).chain([replica.client()]).enumerate() {
        assert_stays_rejected(node, &last, &format!("later {at}"));
    }
    network.commit(1, &plain);
    let Ok(next_round) = alice().round_of(last.transactions.clone(), 2);
    network.commit(2, &next_round);
    check_stopped(network);
}

#[test]
fn a_rejection_stays_final_without_its_block() {
    let mut network = pruning::start(1);
    let last = sign_final(&alice(), [inc("n", 1)]).unwrap();
    network.client(0).rejection(&last);
    network.client(0).commit(&batch("n"));
    pruning::close_pair(network.client(0));
    pruning::add_blocks(network.client(0), pruning::KEPT_BLOCKS);
    let height = status(network.client(0), &last)["block_num"].take();
    network.stop_all();
    network.home(0).on_folder(pruning::PRUNE_ALL).ok();
    network.start_all();
    network.wait_ready();
    assert_stays_rejected(network.client(0), &last, "later");
    let status = status(network.client(0), &last);
    assert_eq!(status["block_num"], height);
    tests::user::assert_says(&status.to_string(), "no longer has");
}

#[test]
fn under_protocol_4_no_rejection_is_final() {
    let home = Home::new();
    let node = governed_under("4", &home, &[&keygen(&home, "voter", "ed25519")], "1");
    let asking = sign_final(&alice(), [inc("n", 1)]).unwrap();
    node.client().rejection(&asking);
    assert_eq!(status(node.client(), &asking).get("final"), None);
    node.client().commit(&batch("n"));
    assert_eq!(node.client().decide(&asking), Outcome::Committed);
}
