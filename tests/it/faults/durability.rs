//! Checks that a node syncs its data before acting on it. The test inspects a trace of the node's system calls. Killing
//! the node would not reveal a missing sync, because the page cache survives `kill -9`.

use ledger_types::signature::Curve;
use tests::load::{inc, key, set};
use tests::node::{Home, Start};
use tests::user::assert_says;
use tests::{tools, trace};
use txfamilies::sign_batch;

#[test]
#[ignore = "needs strace"]
fn votes_are_synced_before_they_take_effect() {
    tools::require("strace");
    let home = Home::new();
    let recorded = home.scratch("trace");
    let node = Start::under(&home, &trace::strace(&recorded)).serve();
    let alice = key(Curve::Ed25519, "alice");
    let bob = key(Curve::Secp256k1, "bob");
    let batches = [
        sign_batch(&alice, &[set("a", 1)]),
        sign_batch(&bob, &[inc("a", 2)]),
        sign_batch(&alice, &[inc("a", 3), set("b", 1)]),
        sign_batch(&bob, &[inc("b", 4)]),
    ];
    // Commit the batches one at a time, so that each gets its own block.
    batches.iter().for_each(|batch| node.client().commit(batch));
    assert_eq!(node.client().head().height, 4);
    node.stop();

    let recorded = std::fs::read_to_string(recorded).unwrap();
    let calls = trace::parse(&recorded);
    for batch in &batches {
        assert_eq!(trace::check_batch(&calls, &batch.header_signature), Ok(()));
    }
    // Remove the syncs from the trace and expect the check to fail. This proves that the check detects a missing sync.
    let unsynced: Vec<&str> = recorded.lines().filter(|line| !line.contains("fdatasync")).collect();
    let unsynced = trace::parse(&unsynced.join("\n"));
    let found = trace::check_batch(&unsynced, &batches[0].header_signature).unwrap_err();
    assert_says(&found, "before its pages are synced");
}
