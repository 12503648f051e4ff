//! Processors that give no verdict.

use ledger::LedgerError;
use ledger_types::processor::ProcessorFailure;
use ledger_types::setting::PROCESSOR_MS;
use tests::load::set;

use super::site::{Node, call, chain, decide, jar, jars, vote};
use crate::execution::{id_of, one};

#[test]
fn a_failure_leaves_out_its_batch_and_its_family_but_nothing_else() {
    let chain = chain();
    for failure in ["crash", "error", "panic"] {
        let failing = jars(&["set a4d219 x", &format!("sleep 7; {failure}")]);
        let batches = [failing.clone(), jar(""), one(&call("box", "")), one(&set(failure, 1))];
        let built = decide(&chain, &batches);
        assert_eq!(batches.each_ref().map(|batch| chain.is_committed(batch)), [false, false, true, true]);
        assert_eq!((built.executed.block().entries.len(), built.executed.changes().len()), (2, 1));
        let [failed] = &built.failed[..] else { panic!("{:?}", built.failed) };
        assert_eq!(
            (failed.batch.to_string(), failed.transaction.to_string()),
            (failing.header_signature.clone(), id_of(&failing, 1))
        );
        assert_eq!((&*failed.family, failed.lost_ms, failed.answered), ("jar", 7, 1));
        let shown = failed.to_string();
        assert!(shown.len() < 4_000 && !shown.contains('\u{1b}'), "{shown:?}");
    }
}

#[test]
fn a_leader_asks_for_the_networks_time_for_each_batch() {
    let chain = chain();
    let slow = [jars(&["sleep 200"; 4])];
    let failed = decide(&chain, &slow).failed.remove(0);
    assert_eq!((failed.cause, failed.lost_ms, failed.answered), (ProcessorFailure::Silent, 500, 2));
    decide(&chain, &[vote(&chain, PROCESSOR_MS, "900")]);
    assert_eq!(chain.reader().processor_ms().unwrap(), 900);
    decide(&chain, &slow);
    assert!(chain.is_committed(&slow[0]));
}

#[test]
fn a_leader_starts_no_external_batch_late_in_any_queue() {
    let chain = chain();
    let batches = [jar("sleep 99"), jar("sleep 1"), jar(""), one(&set("n", 1))];
    assert!(decide(&chain, &batches).failed.is_empty());
    assert_eq!(batches.each_ref().map(|batch| chain.is_committed(batch)), [true, true, false, true]);
}

#[test]
fn a_voter_asks_for_twice_that_time_in_all() {
    let chain = chain();
    let batches = [(); 3].map(|()| jar("voter sleep 400"));
    let check = |batches| {
        let built = Node::named("leader").propose(&chain, batches).executed;
        Node::named("voter").check(&chain, built.block(), batches)
    };
    assert!(check(&batches[..2]).is_ok());
    let Err(LedgerError::Processor(failed)) = check(&batches) else { panic!("no failure") };
    assert_eq!(failed.batch.to_string(), batches[2].header_signature);
    assert_eq!((failed.cause, failed.lost_ms), (ProcessorFailure::Silent, 200));
}

#[test]
fn without_processors_a_batch_gets_no_verdict() {
    let mut chain = chain();
    chain.commit(&[jar("")]);
    assert_eq!(chain.header().entry_count, 0);
    let Err(LedgerError::Processor(failed)) = chain.check_proposal(&[jar("")]) else { panic!("no failure") };
    assert_eq!(failed.cause, ProcessorFailure::Absent);
}
