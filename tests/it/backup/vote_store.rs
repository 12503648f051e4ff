//! Tests a node with an outdated or damaged vote store. It must report the problem, serve reads, and sign nothing until
//! its operator intervenes.

use tests::client::HeadBlock;
use tests::lmdb::{self, CONSENSUS};
use tests::load::batch;
use tests::node::{Home, Node, Start, copy_files};
use tests::user::{assert_says, assert_says_all};

/// The key under which the vote store keeps the floor, written in hex as in an LMDB dump.
const FLOOR: &str = "06";

/// Checks that the node reports `expected_duty`, serves reads and refuses batches, and that `/readyz` fails with a
/// reason containing all of `words`.
fn check_not_voting(node: &Node, head: &HeadBlock, expected_duty: &str, words: &[&str]) {
    assert_eq!(
        (node.client().head(), node.client().status()["duty"].take()),
        (head.clone(), expected_duty.into())
    );
    assert_eq!(node.client().try_submit(&[batch("refused")]).unwrap().status, 503);
    let answer = node.client().try_get("/readyz").unwrap();
    assert_eq!(answer.status, 503);
    assert_says_all(&answer.text, words);
}

fn check_votes(node: Node, name: &str) {
    assert_eq!(node.client().status()["duty"], "votes");
    node.client().commit(&batch(name));
    node.stop();
}

#[test]
fn an_older_vote_store_is_detected_and_signs_nothing() {
    let home = Home::new();
    let node = home.start();
    node.client().commit(&batch("old"));
    let head = node.client().head();
    node.stop();
    let backup = home.scratch("backup");
    copy_files(&home.data(), &backup);
    check_votes(home.start(), "new");

    copy_files(&backup, &home.data());
    let words = ["older than this node's last votes", "Run `dgt doctor` for the next step"];
    for _ in 0..2 {
        let node = home.start();
        check_not_voting(&node, &head, "forgot", &words);
        node.stop();
    }
    check_votes(Start::new(&home).arg("--trust-vote-store").serve(), "operator decided");
    check_votes(home.start(), "by itself again");
}

#[test]
fn a_declaration_applies_to_one_start_and_to_the_files_that_it_was_made_for() {
    let home = Home::new();
    let trust = || home.on_folder("next-start --trust-vote-store");
    assert_says(&trust().failed(1), "not a node's folder");
    let node = home.start();
    node.client().commit(&batch("old"));
    let head = node.client().head();
    assert_says(&trust().failed(1), &node.pid().to_string());
    node.stop();
    let backup = home.scratch("backup");
    copy_files(&home.data(), &backup);
    check_votes(home.start(), "new");
    let check_doubts = || {
        let node = home.start();
        check_not_voting(&node, &head, "forgot", &["as the only validator"]);
        node.stop()
    };

    // The wrong order: the restore comes after the declaration.
    trust().ok();
    copy_files(&backup, &home.data());
    assert_says(&check_doubts(), "files were changed or copied after that command was run");

    // A declaration that comes back with a saved `keys` folder.
    trust().ok();
    let file = home.path().join("keys/next-start");
    std::fs::copy(&file, home.scratch("saved")).unwrap();
    std::fs::rename(home.scratch("saved"), &file).unwrap();
    check_doubts();

    trust().ok();
    assert_says(&home.on_folder("next-start --cancel").ok(), "nothing is declared");
    check_doubts();

    trust().ok();
    let taken = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    Start::new(&home).arg(format!("--component=tcp://{}", taken.local_addr().unwrap())).refusal();
    check_votes(home.start(), "after a failed start");
    copy_files(&backup, &home.data());
    check_doubts();
}

#[test]
fn a_declared_restore_makes_a_node_doubt_its_votes() {
    let home = Home::new();
    let node = home.start();
    node.client().commit(&batch("old"));
    let head = node.client().head();
    node.stop();
    std::fs::write(home.path().join("keys/next-start"), "resto").unwrap();
    assert_says(&home.refusal(), "next-start is damaged");
    home.on_folder("next-start --restored --trust-vote-store").failed(2);
    home.on_folder("next-start --restored").ok();
    check_not_voting(&home.start(), &head, "forgot", &[]);
    assert_says(&home.on_folder("next-start").ok(), "nothing is declared");
}

#[test]
fn a_vote_store_without_the_count_of_its_starts_votes_only_if_it_is_trusted() {
    let home = Home::new();
    check_votes(home.start(), "here");
    std::fs::remove_file(home.path().join("keys/vote-generation")).unwrap();
    assert_says(&home.refusal(), "--trust-vote-store");
    check_votes(Start::new(&home).arg("--trust-vote-store").serve(), "moved");
}

#[test]
#[ignore = "needs the LMDB tools"]
fn a_node_with_a_damaged_vote_store_only_observes_until_its_operator_acts() {
    let home = Home::new();
    let node = home.start();
    node.client().commit(&batch("sound"));
    let head = node.client().head();
    node.stop();
    let file = home.file(CONSENSUS);
    // Changing any bit of a value invalidates its checksum.
    let flip = |value: &str| format!("{}{}", if value.starts_with('0') { "1" } else { "0" }, &value[1..]);
    lmdb::load(&lmdb::with_value(&lmdb::dump(&file), FLOOR, flip), &file);

    let node = home.start();
    check_not_voting(&node, &head, "observes", &["record 06", "`dgt doctor`"]);
    node.stop();
    let node = Start::new(&home).arg("--restored").serve();
    check_not_voting(&node, &head, "forgot", &["as the only validator"]);
    node.stop();
    check_votes(Start::new(&home).arg("--trust-vote-store").serve(), "operator decided");
    check_votes(home.start(), "by itself again");
}
