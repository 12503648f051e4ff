//! Checks that sequential and parallel execution give the same result.

use std::sync::Arc;

use ledger_types::processor::NoProcessors;
use ledger_types::proto::families::Setting;
use ledger_types::proto::families::setting::Entry as SettingEntry;
use ledger_types::{Batch, BatchId, BlockHeader, setting};
use parking_lot::Mutex;
use prost::Message as _;
use tempfile::TempDir;

use super::load::{self, Families, Load};
use crate::Ledger;
use crate::execute::{
    BlockTemplate, Built, CheckError, Executed, Executor, Pace, ParentView, PendingBatch, ProposedEntry,
    list_of,
};
use crate::roots;
use crate::testing::{options, slot};

/// The number of test chains, and the number of blocks per chain.
const CHAINS: u64 = 8;
const BLOCKS: u64 = 200;

/// A block to build.
struct Case {
    name: String,
    parent: ParentView,
    slot: BlockTemplate,
    candidates: Vec<PendingBatch>,
    max_transactions: usize,
    /// The result of sequential execution.
    in_turn: Built,
}

impl Case {
    fn build(&self, executor: &Executor) -> Built {
        executor.build(&self.parent, &self.slot, &self.candidates, self.max_transactions).unwrap()
    }
}

/// Builds a chain with sequential execution and passes each block to `show`. Stops early if `show` returns `false`.
/// Some blocks are executed on uncommitted parents.
fn for_each_case(seed: u64, blocks: u64, mut show: impl FnMut(&Case) -> bool) {
    let folder = TempDir::new().unwrap();
    let mut options = options(folder.path());
    options.registry = Arc::new(Families);
    options.genesis.batches = limits(seed);
    let ledger = Ledger::open(&options).unwrap();
    let mut load = Load::new(seed);
    let in_turn = Executor::on_one_thread(Arc::new(Families));
    let mut layers: Vec<Arc<Executed>> = Vec::new();
    for height in 1..=blocks {
        let since_height = ledger.head().height;
        let candidates = load.candidates(since_height);
        let parent = ParentView::new(ledger.reader(), Some(since_height), layers.clone());
        let max_transactions = if load.random.once_in(4) { 1 + load.random.below(8) } else { usize::MAX };
        let in_turn = in_turn.build(&parent, &slot(height), &candidates, max_transactions).unwrap();
        let name = format!("seed {seed}, height {height}");
        let case = Case { name, parent, slot: slot(height), candidates, max_transactions, in_turn };
        if !show(&case) {
            return;
        }
        layers.insert(0, Arc::new(case.in_turn.executed));
        if layers.len() == 3 {
            layers.reverse();
            ledger.commit(&layers).unwrap();
            layers.clear();
        }
    }
}

/// Genesis batches that limit the size of the chain's blocks.
fn limits(seed: u64) -> Vec<ledger_types::Verified<Batch>> {
    let (key, value) = match seed % 4 {
        0 => (setting::MAX_BATCHES_PER_BLOCK, "4"),
        1 => (setting::BLOCK_MAX_BYTES, "1200"),
        2 => (setting::BLOCK_MAX_BYTES, "6000"),
        _ => return Vec::new(),
    };
    let entry = SettingEntry { key: key.to_owned(), value: value.to_owned() };
    vec![load::setting(&setting::address(key), &Setting { entries: vec![entry] }.encode_to_vec())]
}

fn is_same(a: &Executed, b: &Executed) -> bool {
    a.id == b.id
        && a.body == b.body
        && a.effects.changes == b.effects.changes
        && a.effects.transactions == b.effects.transactions
        && a.effects.contents == b.effects.contents
        && a.block.encode() == a.body
        && a.block.entries.iter().all(|entry| entry.encode().len() == entry.encoded_len())
        && (&a.receipts, &a.ids, &a.decided) == (&b.receipts, &b.ids, &b.decided)
        && (&a.tree, a.keep_versions) == (&b.tree, b.keep_versions)
}

fn is_same_build(a: &Built, b: &Built) -> bool {
    is_same(&a.executed, &b.executed) && a.deferred == b.deferred
}

/// The entries of a built block, as a leader proposes them.
fn proposal(case: &Case) -> Vec<ProposedEntry> {
    let batch_of = |id| case.candidates.iter().find(|it| it.batch.id == id).unwrap().batch.clone();
    let block = case.in_turn.executed.block();
    let entries = block.entries.iter().map(|entry| ProposedEntry {
        batch: batch_of(entry.batch_id()),
        rejection: entry.rejection().cloned(),
        record: None,
    });
    entries.collect()
}

/// Four invalid variants of the proposal: with an extra candidate, with a repeated entry, in reverse order, and with
/// the first and last entries marked as valid.
fn invalid_proposals(case: &Case) -> Vec<Vec<ProposedEntry>> {
    let valid = proposal(case);
    let mut invalid = vec![valid.clone(), valid.clone(), valid.clone(), valid.clone()];
    let more = case.candidates.last().unwrap().batch.clone();
    invalid[0].push(ProposedEntry { batch: more, rejection: None, record: None });
    invalid[1].extend(valid.first().cloned());
    invalid[2].reverse();
    if let Some(last) = invalid[3].last_mut() {
        last.rejection = None;
    }
    if let Some(first) = invalid[3].first_mut() {
        first.rejection = None;
    }
    invalid
}

/// Creates a header whose entries root matches `entries`, so that only execution can detect that the proposal is
/// invalid.
fn header_of(valid: &BlockHeader, entries: &[ProposedEntry]) -> BlockHeader {
    let entries: Vec<_> = entries.iter().map(ProposedEntry::as_proposed).collect();
    BlockHeader { entries_root: roots::of_entries(&entries), ..valid.clone() }
}

fn check(
    executor: &Executor,
    parent: &ParentView,
    header: &BlockHeader,
    entries: &[ProposedEntry],
) -> Result<Executed, CheckError> {
    executor.check(parent, header, entries, &list_of(header, entries)?, &Blame::default(), &NoProcessors)
}

/// Notes the batches whose time is reported.
#[derive(Default)]
struct Blame(Mutex<Vec<BatchId>>);

impl Pace for Blame {
    fn elapsed_ms(&self) -> u64 {
        0
    }

    fn is_abandoned(&self) -> bool {
        false
    }

    fn executed(&self, batch: &BatchId, _: u64) {
        self.0.lock().push(*batch);
    }
}

#[test]
#[ignore = "slow"]
fn parallel_execution_gives_the_same_result_as_sequential_execution() {
    let mut batches = 0;
    let (mut guessed, mut repeated) = (0, 0);
    let mut detected = 0;
    let mut valid = 0;
    let mut rejected = 0;
    let mut deferred = 0;
    let mut left = 0;
    let in_turn = Executor::on_one_thread(Arc::new(Families));
    for seed in 0..CHAINS {
        let at_once = Executor::always_guessing(Arc::new(Families), 3, [3, 5, 100][seed as usize % 3]);
        for_each_case(seed, BLOCKS, |case| {
            let Case { name, parent, in_turn: expected, .. } = case;
            assert!(is_same_build(&case.build(&at_once), expected), "{name}: build");
            let (block, header) = (expected.executed.block(), expected.executed.header());
            let replayed = at_once.replay(parent, block, &header.network_id.into()).unwrap();
            assert!(is_same(&replayed, &expected.executed), "{name}: replay");
            let checked = check(&at_once, parent, header, &proposal(case)).unwrap();
            assert!(is_same(&checked, &expected.executed), "{name}: check");
            let is_fifth = header.height.is_multiple_of(5);
            for invalid in is_fifth.then(|| invalid_proposals(case)).into_iter().flatten() {
                let refused = check(&at_once, parent, header, &invalid);
                let header = header_of(header, &invalid);
                let is_other_list = header.entries_root != expected.executed.header().entries_root;
                assert_eq!(
                    matches!(refused, Err(CheckError::OtherEntries)),
                    is_other_list,
                    "{name}: expected OtherEntries if and only if the entries root differs"
                );
                let results = [&in_turn, &at_once].map(|executor| check(executor, parent, &header, &invalid));
                let [a, b] = results.map(|result| result.map(|it| it.id).map_err(|error| error.to_string()));
                assert_eq!(a, b, "{name}: sequential and parallel checks disagree on an invalid proposal");
                detected += usize::from(a.is_err());
            }
            let all = &case.candidates;
            batches += all.len();
            valid += block.batches().count();
            rejected += block.rejections().count();
            deferred += expected.deferred.len();
            left += all.len() - block.entries.len() - expected.deferred.len();
            true
        });
        guessed += at_once.guesses().0;
        repeated += at_once.guesses().1;
    }
    println!(
        "{batches} batches: {valid} valid, {rejected} rejected, {deferred} deferred, \
         {left} left"
    );
    assert!(guessed > batches && repeated > 500, "{repeated} of {guessed} guesses were wrong");
    assert!(detected > batches / 20, "only {detected} invalid proposals were detected");
    let least = batches / 50;
    assert!([valid, rejected, deferred, left].iter().all(|count| *count > least), "an outcome is too rare");
}

#[test]
fn only_the_execution_that_counts_is_reported() {
    let at_once = Executor::always_guessing(Arc::new(Families), 3, 100);
    for_each_case(3, 60, |case| {
        let (block, entries, blame) = (case.in_turn.executed.block(), proposal(case), Blame::default());
        let list = list_of(&block.header, &entries).unwrap();
        at_once.check(&case.parent, &block.header, &entries, &list, &blame, &NoProcessors).unwrap();
        assert_eq!(
            blame.0.into_inner(),
            Vec::from_iter(entries.iter().map(|it| it.batch.id)),
            "{}",
            case.name
        );
        true
    });
    assert!(at_once.guesses().1 > 10);
}
