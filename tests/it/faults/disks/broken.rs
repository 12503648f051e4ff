//! Tests how a node handles disk I/O errors. After a failed sync the contents of the disk are unknown, so the process
//! stops. The node sends no response that depends on the failed sync, so after a restart its files are consistent with
//! what it has sent.

use tests::faults::{Action, Operation, Rule};
use tests::lmdb::{BLOCK, CONSENSUS, FILES, MERKLE, RECEIPTS};
use tests::load::batch;
use tests::node::Start;
use tests::user::assert_says_all;

use crate::faults::disks::Rig;

#[test]
#[ignore = "slow"]
fn a_failed_write_or_sync_stops_the_process_and_names_the_file() {
    let mut rig = Rig::new();
    let cases = [
        // A single failure must stop the node, because a retried sync may succeed without writing the data.
        Rule::new(CONSENSUS, Operation::Sync, Action::Broken).once(),
        Rule::new(CONSENSUS, Operation::Through, Action::Broken).once(),
        Rule::new(CONSENSUS, Operation::Sync, Action::Broken).after(1),
        Rule::new(CONSENSUS, Operation::Sync, Action::Broken).after(2),
        Rule::new(CONSENSUS, Operation::Write, Action::Broken),
        Rule::new(CONSENSUS, Operation::Write, Action::Short).once(),
        Rule::new(BLOCK, Operation::Sync, Action::Broken).once(),
        Rule::new(BLOCK, Operation::Through, Action::Broken),
        Rule::new(RECEIPTS, Operation::Sync, Action::Broken).once(),
        Rule::new(MERKLE, Operation::Sync, Action::Broken).once(),
        // Fail the state store's second sync, which happens once the node has been idle for a moment.
        Rule::new(MERKLE, Operation::Sync, Action::Broken).after(1).once(),
    ];
    for (number, rule) in cases.into_iter().enumerate() {
        let node = rig.start();
        rig.commit(&node, &format!("before {number}"));
        let undecided = rig.break_under_batch(&node, &[rule], &format!("amid {number}"));
        assert_says_all(&node.await_end().failed(1), &[rule.file(), "Input/output error"]);
        rig.check_recovered(&undecided, &format!("after {number}"));
    }
}

#[test]
fn an_unreadable_file_is_named_at_startup() {
    let mut rig = Rig::new();
    let node = rig.start();
    rig.commit(&node, "before");
    node.stop();
    for file in FILES {
        for operation in [Operation::Open, Operation::Read, Operation::Map] {
            rig.faults.set(&[Rule::new(file, operation, Action::Broken)]);
            let refusal = Start::under(&rig.home, &rig.faults.wrapper()).refusal();
            assert_says_all(&refusal, &[file, "Input/output error"]);
        }
    }
    rig.check_recovered(&batch("amid"), "after");
}

/// If the disk cannot read a mapped page, accessing the page kills the process with SIGBUS. The node therefore never
/// serves damaged data.
#[test]
fn an_unreadable_page_kills_the_process_and_harms_no_data() {
    let mut rig = Rig::new();
    let node = rig.start();
    rig.commit(&node, "before");
    node.stop();
    // Leave the first two pages readable: they are LMDB's meta pages.
    for file in FILES {
        rig.faults.set(&[Rule::new(file, Operation::Map, Action::Unreadable).after(2)]);
        let ended = Start::under(&rig.home, &rig.faults.wrapper()).spawn().serving();
        let ended =
            ended.err().unwrap_or_else(|| panic!("{file}: the node started despite an unreadable page"));
        assert_eq!(ended.code, None, "{file}: {ended:?}");
    }
    rig.check_recovered(&batch("amid"), "after");
}
