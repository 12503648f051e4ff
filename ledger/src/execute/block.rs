//! Execution of a whole block. Leaders build blocks, voters check them, and recovery replays them, all with the same
//! code.

use std::collections::HashSet;

use ledger_types::block::RejectionReason;
use ledger_types::processor::{NoProcessors, Processors};
use ledger_types::receipt::Record;
use ledger_types::{Batch, BatchId, Block, BlockHeader, Entry, Lineage, Protocol};

use super::Executed;
use super::ahead::Ahead;
use super::answers::{Answers, FailedBatch};
use super::batch::Interruption;
use super::builder::BlockBuilder;
use super::comparison::{confirms, disagreement};
use super::executor::{BlockTemplate, CheckError, Executor, PendingBatch, ProposedEntry};
use super::filling::{Filling, SIDE_MS, Selection};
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
    /// The candidate batches on which a processor failed.
    pub(crate) failed: Vec<FailedBatch>,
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
        let selection = Selection { main: candidates.to_vec(), ..Selection::default() };
        self.propose(parent, slot, &selection, max_transactions, &Unhurried, &NoProcessors)
    }

    /// Like [`Self::build`], but within a leader's time. `max_transactions` applies only to the main queue.
    ///
    /// An external batch is left out if a processor fails on it, or has failed on one of its families in this block. It
    /// is also left out if it comes too late: the voters' time for processors must suffice for all of them. A mixed
    /// selection then ends, so that it keeps its order.
    pub(crate) fn propose(
        &self,
        parent: &ParentView,
        slot: &BlockTemplate,
        selection: &Selection,
        max_transactions: usize,
        pace: &dyn Pace,
        processors: &dyn Processors,
    ) -> Result<Built, StoreError> {
        let past = parent.open()?;
        let mut run = BlockBuilder::new(self, &past, slot.clone())?.with_pace(pace);
        let mut filling = Filling::default();
        let mut deferred = Vec::new();
        let mut failed: Vec<FailedBatch> = Vec::new();
        let mut seen = HashSet::new();
        for (candidates, portion) in selection.portions() {
            run.allow(max_transactions);
            let fresh = candidates.iter().filter(|candidate| seen.insert(candidate.batch.id));
            let mut fresh = fresh.filter_map(|candidate| undecided(&past, candidate).transpose()).peekable();
            'portion: loop {
                if portion.is_side {
                    run.allow_side_window();
                }
                let window = run.window(&mut fresh, |candidate| Some(&candidate.batch))?;
                if window.is_empty() {
                    break;
                }
                let mut ahead =
                    Ahead::new(window.iter().map(|candidate| &**candidate.batch), portion.until_ms);
                for PendingBatch { batch, waited_enough, .. } in window.iter().copied() {
                    if run.is_external(batch)? {
                        let is_late = !filling.is_in_time(SIDE_MS, pace.elapsed_ms());
                        match has_failed_family(batch, &failed) {
                            false if !is_late => {}
                            false if selection.is_mixed => break 'portion,
                            _ => continue,
                        }
                    }
                    let guess = run.guess(&mut ahead);
                    // A guess has been started in time.
                    let started_ms = if guess.is_some() { 0 } else { pace.elapsed_ms() };
                    if !run.has_room(batch) || !filling.takes(batch, portion, started_ms) {
                        break 'portion;
                    }
                    let mut answers = Answers::Asked { processors, left_ms: run.processor_ms() };
                    let result = match guess.map_or_else(|| run.execute(batch, &mut answers), Ok) {
                        Ok(result) => result,
                        Err(Interruption::Fault(error)) => return Err(error),
                        Err(Interruption::Failed(failure)) => {
                            failed.push(*failure);
                            continue;
                        }
                    };
                    match &result.verdict {
                        Err(rejection)
                            if rejection.reason == RejectionReason::MissingDependency && !waited_enough =>
                        {
                            deferred.push(batch.id);
                        }
                        _ if !run.has_room_for_record(batch, &result) => break 'portion,
                        _ => {
                            filling.add(batch);
                            run.push(batch.share(), result);
                        }
                    }
                }
            }
        }
        Ok(Built { executed: run.finish()?, deferred, failed })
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
        processors: &dyn Processors,
    ) -> Result<Executed, CheckError> {
        let differs = |index: usize, what: &str| CheckError::Differs {
            height: header.height,
            what: format!("entry {index}: {what}"),
        };
        let past = parent.open()?;
        let mut run = BlockBuilder::new(self, &past, header.into())?.with_list(list).with_pace(pace);
        let mut answers = Answers::Asked { processors, left_ms: 2 * run.processor_ms() };
        let mut rest = entries.iter().enumerate().map(Ok::<_, StoreError>).peekable();
        loop {
            let window = run.window(&mut rest, |(_, entry)| Some(&entry.batch))?;
            if window.is_empty() {
                break;
            }
            let mut ahead = Ahead::new(window.iter().map(|(_, entry)| &**entry.batch), u64::MAX);
            for &(index, entry) in &window {
                if !run.has_room(&entry.batch) {
                    return Err(differs(index, "exceeds the block's limits"));
                }
                if run.is_decided(&entry.batch)? {
                    return Err(differs(index, "the batch is already decided"));
                }
                let mut result =
                    run.guess(&mut ahead).map_or_else(|| run.execute(&entry.batch, &mut answers), Ok)?;
                let proposed = entry.as_proposed();
                if !confirms(&result, &proposed) {
                    return Err(match disagreement(&entry.batch, &result, &proposed) {
                        Some(disagreement) => CheckError::Disagreement(Box::new(disagreement)),
                        None => differs(index, "execution gives a different outcome"),
                    });
                }
                if !run.has_room_for_record(&entry.batch, &result) {
                    return Err(differs(index, "exceeds the block's limits"));
                }
                if let Entry::Rejection(leaders) = proposed {
                    // The text of a processor's rejection is the leader's.
                    result.verdict = Err(Box::new(leaders));
                }
                run.push(entry.batch.share(), result);
            }
        }
        match rest.next() {
            Some(beyond) => Err(differs(beyond?.0, "exceeds the block's limits")),
            None => run.finish_as(header),
        }
    }

    /// Replays a final block. The batch rejections recorded in it are not rechecked, since the rejected batches are not
    /// stored. Records take the place of processors. If execution produces a different block, the files are damaged.
    ///
    /// `lineage` must come from the operator, because it decides whether the block may be a relaunch.
    pub(crate) fn replay(
        &self,
        parent: &ParentView,
        block: &Block,
        lineage: &Lineage,
    ) -> Result<Executed, CheckError> {
        let past = parent.open()?;
        if let ([Entry::Batch(batch)], header) = (&block.entries[..], &block.header)
            && block.relaunch_transaction().is_some()
            && lineage.names_relaunch(header)
        {
            return self.run_relaunch(&past, header.network_id, header.proposer, batch)?.finish_as(header);
        }
        let mut run = BlockBuilder::new(self, &past, (&block.header).into())?.without_limits();
        let mut rest = block.entries.iter().enumerate().map(Ok::<_, StoreError>).peekable();
        loop {
            let window = run.window(&mut rest, |(_, entry)| batch_of(entry))?;
            if window.is_empty() {
                return run.finish_as(&block.header);
            }
            let mut ahead = Ahead::new(window.iter().filter_map(|(_, entry)| batch_of(entry)), u64::MAX);
            for &(index, entry) in &window {
                match entry {
                    Entry::Rejection(rejection) => run.push_rejection(rejection.clone()),
                    Entry::Batch(batch) | Entry::External(batch, _) => {
                        let mut answers = Answers::Recorded(entry.record().map_or(&[], Record::receipts));
                        let result =
                            run.guess(&mut ahead).map_or_else(|| run.execute(batch, &mut answers), Ok)?;
                        if !confirms(&result, entry) {
                            let what = match result.verdict {
                                Err(it) => {
                                    format!("entry {index}: execution rejects the batch ({})", it.message)
                                }
                                Ok(_) => format!("entry {index}: the record has surplus or misordered items"),
                            };
                            return Err(CheckError::Differs { height: block.header.height, what });
                        }
                        run.push(batch.clone(), result);
                    }
                }
            }
        }
    }
}

/// The protocol of a child of `parent`. Fails if this program does not support it.
pub(crate) fn protocol_after(parent: &ParentView) -> Result<Protocol, StoreError> {
    Ok(Rules::at(&parent.open()?)?.protocol)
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
    let is_decided =
        past.is_closed(&candidate.batch)? || past.has_rejection_above(id, candidate.since_height)?;
    Ok((!is_decided).then_some(candidate))
}

fn has_failed_family(batch: &Batch, failed: &[FailedBatch]) -> bool {
    failed.iter().any(|failure| batch.transactions.iter().any(|it| it.header.family_name == failure.family))
}

fn batch_of(entry: &Entry) -> Option<&Batch> {
    entry.batch().map(|batch| &**batch)
}
