//! An idle node builds no blocks and writes nothing. A node that receives a batch commits it without waiting for more
//! batches.

use std::time::{Duration, Instant, SystemTime};

use ledger_types::signature::Curve;
use tests::client::Outcome;
use tests::lmdb::FILES;
use tests::load::{batch, inc, key, set};
use tests::node::Home;
use txfamilies::sign_batch;

/// How long the files are watched.
const WINDOW: Duration = Duration::from_secs(3);
/// How long syncing and clean-up may take after the last block.
const SETTLING: Duration = Duration::from_secs(10);
/// The time limit for committing a lone batch. It is far longer than a single node needs to commit a block, and far
/// shorter than any of the node's timeouts.
const AT_ONCE: Duration = Duration::from_secs(2);

fn files(home: &Home) -> Vec<(SystemTime, u64)> {
    let state = |name| {
        let metadata = std::fs::metadata(home.file(name)).unwrap();
        (metadata.modified().unwrap(), metadata.len())
    };
    FILES.map(state).to_vec()
}

/// Whether the files stay unchanged for the whole of `WINDOW`. This needs a sleep: there is no event to wait for.
fn is_quiet(home: &Home) -> bool {
    let before = files(home);
    std::thread::sleep(WINDOW);
    files(home) == before
}

#[test]
#[ignore = "slow"]
fn an_idle_node_builds_no_blocks_and_writes_nothing() {
    let home = Home::new();
    let node = home.start();
    let untouched = files(&home);
    node.client().commit(&batch("a"));
    assert_ne!(files(&home), untouched, "the commit must change the files");
    let head = node.client().head();
    let give_up = Instant::now() + SETTLING;
    while !is_quiet(&home) {
        assert!(Instant::now() < give_up, "the node should stop writing after its last block");
    }
    assert_eq!(node.client().head(), head);
    node.stop();

    let node = home.start();
    assert!(is_quiet(&home), "the restarted node should not write to its files while idle");
    assert_eq!(node.client().head(), head);
    node.stop();
}

#[test]
#[ignore = "slow"]
fn each_batch_gets_one_final_outcome() {
    let home = Home::new();
    let node = home.start();
    let alice = key(Curve::Ed25519, "alice");
    let bob = key(Curve::Secp256k1, "bob");
    // The first batch increments an entry that only the second batch creates. So the first batch is rejected, and it
    // stays rejected even after the entry exists.
    let batches = [sign_batch(&alice, &[inc("a", 1)]), sign_batch(&bob, &[set("a", 1)])];
    node.client().submit(&batches);
    let ids = batches.map(|batch| batch.header_signature);
    let outcomes = node.client().try_outcomes(&ids, 30).unwrap();
    assert!(matches!(&outcomes[0], Outcome::Invalid { message, .. } if message.contains("not in state")));
    assert_eq!(outcomes[1], Outcome::Committed);
    assert!(is_quiet(&home) || is_quiet(&home));
    assert_eq!(
        node.client().head().height,
        1,
        "both batches must be in one block, and no other block may follow"
    );
    assert_eq!(node.client().try_outcomes(&ids, 0).unwrap(), outcomes);
    node.stop();
}

#[test]
#[ignore = "timed"]
fn a_lone_batch_commits_at_once() {
    let home = Home::new();
    let node = home.start();
    for number in 1..=5 {
        let lone = batch(&format!("name {number}"));
        let start = Instant::now();
        node.client().commit(&lone);
        assert!(start.elapsed() < AT_ONCE, "batch {number} took {:?}", start.elapsed());
        assert_eq!(node.client().head().height, number);
    }
    node.stop();
}
