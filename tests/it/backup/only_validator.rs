//! The only validator of a network cannot know whether copied files are its newest ones, so it needs its operator's word.

use tests::load::batch;
use tests::node::{Home, Start};
use tests::stopped;
use tests::testnet::Testnet;
use tests::user::{assert_says, assert_says_all};

const REFUSAL: [&str; 3] =
    ["this node does not vote alone", "`dgt next-start --trust-vote-store`", "`dgt doctor`"];

fn check_votes(home: &Home, name: &str) {
    let node = home.start();
    node.client().commit(&batch(name));
    let log = node.stop();
    assert!(!log.contains("old copies"), "{log}");
}

#[test]
fn a_restore_on_a_new_machine_needs_the_flag_once() {
    let (home, _) = stopped::node();
    home.on_folder("keys export node.keys").ok();
    home.on_folder("backup create set").ok();
    let new = home.beside("new");
    new.on_folder("keys import node.keys").ok();
    assert_says_all(&new.on_folder("backup restore set --network c1/dgt1/etc/network.toml").ok(), &REFUSAL);

    let digests = new.digests();
    for _ in 0..2 {
        assert_says_all(&new.refusal(), &REFUSAL);
    }
    assert_eq!(new.digests(), digests);
    assert!(!new.path().join("keys/vote-generation").exists());

    new.on_folder("next-start --trust-vote-store").ok();
    check_votes(&new, "trusted");
    assert!(!new.path().join("keys/doubted-epoch").exists());
    check_votes(&new, "restarted");
}

#[test]
fn doctor_leads_a_copied_folder_to_the_flag_or_to_a_rollback() {
    let (home, head) = stopped::node();
    let copy = home.beside("copy");
    home.user().copy(home.path(), copy.path());
    assert_says_all(&copy.refusal(), &REFUSAL);
    let advice = |ran: &str| {
        copy.on_folder(&format!("doctor -F json --answer grown=no --answer ran-since-backup={ran}")).stdout
    };
    assert_says(&advice("no"), "trust_votes");
    assert_says(&advice("yes"), &head.plain_rollback());
    copy.on_folder(&head.rollback()).ok();
    check_votes(&copy, "under a new id");
}

#[test]
fn a_node_that_has_run_in_its_folder_needs_no_flag() {
    let home = Home::new();
    let node = home.start();
    let id = node.client().status()["network_id"].as_str().unwrap().to_owned();
    node.client().commit(&batch("first"));
    node.stop();
    let user = home.user().with("DGT_HOME", home.path());

    user.ok("for file in $DGT_HOME/data/*.lmdb; do
                 dgt mdb dump -n -f dump $file; rm $file; dgt mdb load -n -f dump $file
             done");
    check_votes(&home, "loaded");

    // A start that is killed between its two writes leaves the file of the start before.
    user.ok("ln $DGT_HOME/keys/vote-generation generation");
    home.start().stop();
    user.ok("mv generation $DGT_HOME/keys/vote-generation");
    check_votes(&home, "interrupted");

    // 0.6.0 left this file when it started from a copy.
    user.ok(&format!("echo 0 {id} > $DGT_HOME/keys/doubted-epoch"));
    check_votes(&home, "upgraded");
}

#[test]
#[ignore = "slow"]
fn a_test_network_of_one_starts_from_a_copy_without_a_flag() {
    let mut network = Testnet::start(1, 1);
    network.commit(0, &batch("original"));
    network.stop(0);
    let copy = network.home(0).beside("copy");
    copy.user().copy(network.home(0).path(), copy.path());
    Start::as_settled(&copy, &[]).serve().client().commit(&batch("copied"));
}
