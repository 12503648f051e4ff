//! Execution of a whole block. Leaders build blocks, voters check them, and recovery replays them, all with the same
//! code.

use std::collections::HashSet;

use ledger_types::block::RejectionReason;
use ledger_types::{Batch, BatchId, Block, BlockHeader, Entry};

use super::Executed;
use super::builder::BlockBuilder;
use super::executor::{BlockTemplate, CheckError, Executor, PendingBatch, ProposedEntry};
use super::filling::{Filling, Selection};
use super::pace::{Pace, Unhurried};
use super::rules::Rules;
use super::view::{ParentView, Past};
use crate::roots::EntryList;
use crate::store::StoreError;

pub(crate) struct Built {
    /// The block that was built. It may be empty.
    pub(crate) executed: Executed,
    /// The candidate batches whose dependencies are not committed yet.
    pub(crate) deferred: Vec<BatchId>,
}

impl Executor {
    /// Builds a block from the candidates, in order, until the block is full or contains `max_transactions`
    /// transactions. Skips candidates that are already decided. Fails on a local storage fault or an unsupported
    /// protocol version, never because of an invalid batch.
    pub(crate) fn build(
        &self,
        parent: &ParentView,
        slot: &BlockTemplate,
        candidates: &[PendingBatch],
        max_transactions: usize,
    ) -> Result<Built, StoreError> {
        let selection = Selection { side: Vec::new(), main: candidates.to_vec() };
        self.propose(parent, slot, &selection, max_transactions, &Unhurried)
    }

    /// Like [`Self::build`], but within a leader's time. `max_transactions` applies to each portion.
    pub(crate) fn propose(
        &self,
        parent: &ParentView,
        slot: &BlockTemplate,
        selection: &Selection,
        max_transactions: usize,
        pace: &dyn Pace,
    ) -> Result<Built, StoreError> {
        let past = parent.open()?;
        let mut run = BlockBuilder::new(self, &past, slot.clone())?.with_pace(pace);
        let mut filling = Filling::default();
        let mut deferred = Vec::new();
        let mut seen = HashSet::new();
        for (candidates, portion) in selection.portions() {
            run.allow(max_transactions);
            let fresh = candidates.iter().filter(|candidate| seen.insert(candidate.batch.id));
            let mut fresh = fresh.filter_map(|candidate| undecided(&past, candidate).transpose()).peekable();
            'portion: loop {
                let window = run.window(&mut fresh, |candidate| Some(&candidate.batch))?;
                if window.is_empty() {
                    break;
                }
                let mut ahead =
                    run.ahead(window.iter().map(|candidate| &**candidate.batch), portion.until_ms)?;
                for PendingBatch { batch, waited_enough, .. } in window {
                    // A batch that was executed ahead has been started in time.
                    let started_ms = if ahead.is_empty() { pace.elapsed_ms() } else { 0 };
                    if !run.has_room(batch) || !filling.takes(batch, portion, started_ms) {
                        break 'portion;
                    }
                    match run.outcome(&mut ahead, batch)? {
                        Err(rejection)
                            if rejection.reason == RejectionReason::MissingDependency && !waited_enough =>
                        {
                            deferred.push(batch.id);
                        }
                        outcome => {
                            filling.add(batch);
                            run.push(batch.share(), outcome);
                        }
                    }
                }
            }
        }
        Ok(Built { executed: run.finish()?, deferred })
    }

    /// Executes another node's proposal and compares the result with the proposal's header. `list` must be what
    /// [`list_of`] returns for `entries`.
    pub(crate) fn check(
        &self,
        parent: &ParentView,
        header: &BlockHeader,
        entries: &[ProposedEntry],
        list: &EntryList,
        pace: &dyn Pace,
    ) -> Result<Executed, CheckError> {
        let differs = |index: usize, what: &str| CheckError::Differs {
            height: header.height,
            what: format!("entry {index}: {what}"),
        };
        let past = parent.open()?;
        let mut run = BlockBuilder::new(self, &past, header.into())?.with_list(list).with_pace(pace);
        let mut rest = entries.iter().enumerate().map(Ok::<_, StoreError>).peekable();
        loop {
            let window = run.window(&mut rest, |(_, entry)| Some(&entry.batch))?;
            if window.is_empty() {
                break;
            }
            let mut ahead = run.ahead(window.iter().map(|(_, entry)| &**entry.batch), u64::MAX)?;
            for (index, entry) in window {
                if !run.has_room(&entry.batch) {
                    return Err(differs(index, "exceeds the block's limits"));
                }
                if run.has_batch(&entry.batch.id)? {
                    return Err(differs(index, "the batch is already decided"));
                }
                let outcome = run.outcome(&mut ahead, &entry.batch)?;
                if outcome.as_ref().err().map(Box::as_ref) != entry.rejection.as_ref() {
                    return Err(differs(index, "execution gives a different outcome"));
                }
                run.push(entry.batch.share(), outcome);
            }
        }
        match rest.next() {
            Some(beyond) => Err(differs(beyond?.0, "exceeds the block's limits")),
            None => run.finish_as(header),
        }
    }

    /// Replays a final block. The batch rejections recorded in it are not rechecked, since the rejected batches are not
    /// stored. If execution produces a different block, the files are damaged.
    pub(crate) fn replay(&self, parent: &ParentView, block: &Block) -> Result<Executed, CheckError> {
        let past = parent.open()?;
        let mut run = BlockBuilder::new(self, &past, (&block.header).into())?.without_limits();
        let mut rest = block.entries.iter().enumerate().map(Ok::<_, StoreError>).peekable();
        loop {
            let window = run.window(&mut rest, |(_, entry)| batch_of(entry))?;
            if window.is_empty() {
                return run.finish_as(&block.header);
            }
            let mut ahead = run.ahead(window.iter().filter_map(|(_, entry)| batch_of(entry)), u64::MAX)?;
            for (index, entry) in window {
                match entry {
                    Entry::Rejection(rejection) => run.push_rejection(rejection.clone()),
                    Entry::Batch(batch) => {
                        let outcome = run.outcome(&mut ahead, batch)?;
                        if let Err(rejection) = &outcome {
                            let what =
                                format!("entry {index}: execution rejects the batch ({})", rejection.message);
                            return Err(CheckError::Differs { height: block.header.height, what });
                        }
                        run.push(batch.clone(), outcome);
                    }
                }
            }
        }
    }
}

/// Fails if a child of `parent` requires a protocol version that this program does not support.
pub(crate) fn check_rules(parent: &ParentView) -> Result<(), StoreError> {
    Rules::at(&parent.open()?).map(drop)
}

/// Encodes and hashes the proposed entries. Fails if they do not match the header.
pub(crate) fn list_of(header: &BlockHeader, entries: &[ProposedEntry]) -> Result<EntryList, CheckError> {
    let mut list = EntryList::default();
    entries.iter().for_each(|entry| list.push(&entry.as_proposed()));
    if list.root() == header.entries_root { Ok(list) } else { Err(CheckError::OtherEntries) }
}

/// Returns the candidate batch, or `None` if it has already been accepted, or has been rejected since it arrived.
fn undecided<'a>(
    past: &Past<'_>,
    candidate: &'a PendingBatch,
) -> Result<Option<&'a PendingBatch>, StoreError> {
    let id = &candidate.batch.id;
    let is_decided = past.has_batch(id)? || past.has_rejection_above(id, candidate.since_height)?;
    Ok((!is_decided).then_some(candidate))
}

fn batch_of(entry: &Entry) -> Option<&Batch> {
    match entry {
        Entry::Batch(batch) => Some(batch),
        Entry::Rejection(_) => None,
    }
}
