//! Parallel execution gives the blocks of serial execution, with the node's own families.

use std::collections::BTreeMap;
use std::sync::Arc;

use contracts::Families;
use ledger::execute::Executor;
use ledger_types::block::RejectionReason as Reason;
use ledger_types::signature::Curve;
use tests::load::key;
use tests::mixed_calls::MixedCalls;

use super::chain::Chain;

fn compare(seed: u64, blocks: u64) {
    let at_once =
        Executor::always_guessing(Arc::new(Families::default()), 3, [4, 16, 256][seed as usize % 3]);
    let mut chains = [Chain::with_protocol(Some(4)), Chain::with_protocol(Some(4))];
    chains[1].execute_with(at_once.clone());
    let mut load = MixedCalls::new(seed, chains[0].slot(0).network_id, key(Curve::Ed25519, "admin"));
    for batch in load.setup() {
        chains.iter_mut().for_each(|chain| chain.commit(std::slice::from_ref(&batch)));
        assert_eq!(chains[0].rejection(&batch), None);
    }
    let (mut reasons, mut committed, mut full) = (BTreeMap::new(), 0, 0);
    for block in 0..blocks {
        // A new engine, so that this one also opens its tables without remembering them.
        chains[0].execute_with(Executor::on_one_thread(Arc::new(Families::default())));
        let batches = Vec::from_iter((0..[20, 250][block as usize % 2]).map(|_| load.next_batch()));
        let [serial, parallel] = chains.each_mut().map(|chain| {
            chain.commit_at(chain.header().time_ms + 1, &batches);
            chain.reader().block(chain.head().height).unwrap().unwrap()
        });
        // The header has the roots of the entries, the receipts and the state.
        assert_eq!(serial.header, parallel.header, "seed {seed}");
        serial.rejections().for_each(|it| *reasons.entry(it.reason as u16).or_insert(0) += 1);
        committed += serial.batches().count();
        full += usize::from(serial.entries.len() + 20 < batches.len());
    }
    let [serial, parallel] = chains.each_mut().map(Chain::digests);
    assert_eq!(serial, parallel, "seed {seed}");
    let (guessed, repeated) = at_once.guesses();
    assert!(repeated > 20 && guessed - repeated > 20, "{repeated} of {guessed} guesses were wrong");
    assert!(committed > 100 && full > 0, "{committed} batches were committed, and {full} blocks were full");
    for reason in [Reason::Family, Reason::Limit, Reason::DuplicateTransaction, Reason::MissingDependency] {
        assert!(reasons.contains_key(&(reason as u16)), "no {reason:?} among {reasons:?}");
    }
}

#[test]
#[ignore = "slow"]
fn parallel_and_serial_execution_give_the_same_files() {
    (0..3).for_each(|seed| compare(seed, 6));
}

mod long {
    #[test]
    #[ignore = "slow"]
    fn parallel_and_serial_execution_give_the_same_files() {
        (3..30).for_each(|seed| super::compare(seed, 12));
    }
}
