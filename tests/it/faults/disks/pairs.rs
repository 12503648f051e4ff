//! Kills the node, or fills its disk, at each step of switching to a new pair of files.

use tests::faults::Operation::{Open, Sync, Through, Write};
use tests::faults::{Action, Operation, Rule};
use tests::lmdb::{BLOCK, RECEIPTS};
use tests::node::Node;
use tests::pairs;

use crate::faults::disks::{Rig, check_only_reads};

const NEXT_BLOCK: &str = "block-02.lmdb";
const NEXT_RECEIPTS: &str = "txn-receipts-02.lmdb";

/// Where to inject a fault: a file, an operation on that file, and how many such operations succeed before the fault.
type Step = (&'static str, Operation, u32);

/// Injects a fault while the node switches to the second pair. `check` must wait for the node to exit.
fn interrupt((file, operation, skip): Step, action: Action, check: impl Fn(Node, &Rig)) {
    let mut rig = Rig::new();
    pairs::close_at_every_mib(&rig.home);
    let node = rig.start();
    let filling = pairs::filling("full");
    node.client().commit(&filling);
    rig.committed.push(filling.header_signature);
    let undecided = rig.break_under_batch(&node, &[Rule::new(file, operation, action).after(skip)], "amid");
    check(node, &rig);
    rig.home.on_folder("verify --quick").ok();
    rig.check_recovered(&undecided, "after");
    assert_eq!(pairs::count(&rig.home), 2);
    for name in [NEXT_BLOCK, NEXT_RECEIPTS] {
        assert!(rig.home.file(name).exists() && !rig.home.file(&format!("{name}.tmp")).exists(), "{name}");
    }
}

#[test]
#[ignore = "slow"]
fn a_disk_that_fills_up_while_a_pair_begins_stops_only_the_writes() {
    for file in [NEXT_BLOCK, BLOCK, NEXT_RECEIPTS, RECEIPTS] {
        let check = |node, rig: &Rig| check_only_reads(node, &rig.committed, &[file, "No space left"]);
        interrupt((file, Write, 0), Action::Full, check);
    }
}

mod long {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn a_kill_at_any_step_of_beginning_a_pair_loses_nothing() {
        for step in [
            // Kill the node at three points: while the new block file is empty, after the file's records are written, and
            // after the file is renamed.
            (NEXT_BLOCK, Write, 0),
            (NEXT_BLOCK, Sync, 1),
            ("data", Sync, 0),
            // Kill the node while the old block file is being marked as closed, and just after that.
            (BLOCK, Through, 0),
            (NEXT_RECEIPTS, Open, 0),
            // Kill the node at two points: while the new receipts file is incomplete, and just before the old one is marked
            // as closed.
            (NEXT_RECEIPTS, Sync, 0),
            (RECEIPTS, Write, 0),
            // Kill the node while it writes the new pair's first block, and while it writes that block's receipts.
            (NEXT_BLOCK, Through, 1),
            (NEXT_RECEIPTS, Sync, 2),
        ] {
            interrupt(step, Action::Kill, |node, _| assert_eq!(node.await_end().code, None, "{step:?}"));
        }
    }
}
