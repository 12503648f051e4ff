//! The execution thread: builds this node's proposals and checks those of other validators.

use std::sync::Arc;
use std::sync::mpsc::{Receiver, Sender};
use std::time::{Duration, Instant};

use api::{Pipeline, Stage};
use bytes::Bytes;
use consensus::{Committee, Input, Scrutiny, Timing};
use ledger::execute::{BlockTemplate, Executed, ProposedEntry};
use ledger::pool::{Assembler, FailedBatch, FoundBatches, Gathered, LeaderTurn, NamedBatch};
use ledger::store::StoreError;
use ledger::{Ledger, LedgerError, Pool, Proposed, roots};
use ledger_types::processor::ProcessorFailure;
use ledger_types::{BatchId, Block, BlockHeader, BlockId, Entry, ValidatorId};

use super::backlog::Backlog;
use super::block_sizer::BlockSizer;
use super::event::EngineEvent;
use super::pace::{FailedView, ViewPace};
use super::processors::{self, Dissent, TimedProcessors};
use super::refs::{self, EntryRef};
use crate::batches::Collector;
use crate::clock::Clock;
use crate::fault::Fault;
use crate::home::names;

/// Maximum number of pending batches considered for a block.
const CANDIDATES_PER_BLOCK: usize = 4_000;

pub(super) enum Task {
    /// Build this node's proposal. `final_view` is the newest view that is final.
    Build { view: u64, final_view: u64, parent: BlockId, time_ms: u64, allow_empty: bool, lost_views: u64 },
    /// The view has failed. If this node built its block, leave the slow and the external batches behind.
    Blame { view: u64 },
    /// Assemble and check another validator's proposal. `refs` lists the proposal's entries (see `refs.rs`). `entries`
    /// contains those of the proposal's batches that a peer has sent, if any.
    Check { header: BlockHeader, scrutiny: Scrutiny, refs: Bytes, entries: Bytes },
    /// Check a block whose body was stored before a restart.
    CheckStored { header: BlockHeader, body: Bytes },
}

pub(super) struct ExecutionThread {
    pub(super) ledger: Arc<Ledger>,
    pub(super) pool: Arc<Pool>,
    pub(super) committee: Arc<Committee>,
    pub(super) own: ValidatorId,
    pub(super) clock: Clock,
    pub(super) answers: Sender<EngineEvent>,
    pub(super) pipeline: Arc<Pipeline>,
    pub(super) collector: Collector,
    pub(super) fault: Arc<Fault>,
    pub(super) backlog: Arc<Backlog>,
    pub(super) sizer: BlockSizer,
    pub(super) failed_view: Arc<FailedView>,
    pub(super) assembler: Assembler,
    pub(super) processors: TimedProcessors,
    pub(super) dissent: Dissent,
    pub(super) built: Option<LastBuild>,
}

/// What is needed to blame batches if the view of this node's last build fails.
pub(super) struct LastBuild {
    view: u64,
    begun: Instant,
    took_ms: Vec<(BatchId, u64)>,
    /// The batches that fail if they are external.
    proposed: Vec<BatchId>,
}

impl LastBuild {
    /// `asked` has the block's entries, if it was completed and processors were asked about any. Otherwise an external
    /// batch may still have cost the view: its built-in transactions can take any time.
    fn new(view: u64, begun: Instant, took_ms: Vec<(BatchId, u64)>, asked: Option<&[Entry]>) -> Self {
        let proposed = match asked {
            Some(entries) => entries.iter().map(Entry::batch_id).collect(),
            None => took_ms.iter().map(|(id, _)| *id).collect(),
        };
        Self { view, begun, took_ms, proposed }
    }
}

impl ExecutionThread {
    pub(super) fn run(mut self, tasks: &Receiver<Task>) {
        while let Some(queued) = take_all(tasks) {
            // A newer build request supersedes an older one.
            let newest = queued.iter().rposition(|task| matches!(task, Task::Build { .. }));
            for (index, task) in queued.into_iter().enumerate() {
                if matches!(task, Task::Build { .. }) && Some(index) != newest {
                    continue;
                }
                self.backlog.wait(&self.fault);
                if let Err(error) = self.execute(task) {
                    self.fault.set_by_ledger("execution", &error);
                    return;
                }
            }
        }
    }

    fn execute(&mut self, task: Task) -> Result<(), LedgerError> {
        self.processors.reset();
        match task {
            Task::Build { view, final_view, parent, time_ms, allow_empty, lost_views } => {
                let begun = Instant::now();
                let turn = LeaderTurn {
                    open_views: view.saturating_sub(final_view + 1),
                    lost_views,
                    is_parent_final: parent == self.ledger.head().id,
                    limit: CANDIDATES_PER_BLOCK,
                };
                let answer = self.build(view, turn, parent, time_ms, allow_empty)?;
                self.answer_after(begun, answer);
            }
            Task::Blame { view } => {
                if let Some(built) = self.built.take_if(|built| built.view == view) {
                    let (validators, now_ms) = (self.validators(), self.clock.now().monotonic_ms);
                    self.pool.blame(&built.took_ms, validators, now_ms);
                    self.pool.blame_external(
                        &built.proposed,
                        millis(built.begun.elapsed()),
                        validators,
                        now_ms,
                    );
                    self.tell(EngineEvent::PoolChanged);
                }
            }
            Task::Check { header, scrutiny, refs, entries } => {
                let begun = Instant::now();
                match self.check(&header, scrutiny, refs, entries) {
                    // The core gets no verdict, because a final block that failed would halt it as if the chain had
                    // forked. The node stops once the parent is committed.
                    Err(error) if error.is_unknown_protocol() => {
                        tracing::warn!(block = %header.id(), %error, "cannot check a proposal");
                    }
                    answer => self.answer_after(begun, answer?),
                }
            }
            Task::CheckStored { header, body } => self.check_stored(&header, body)?,
        }
        Ok(())
    }

    fn build(
        &mut self,
        view: u64,
        turn: LeaderTurn,
        parent: BlockId,
        time_ms: u64,
        allow_empty: bool,
    ) -> Result<Input, LedgerError> {
        let slot = BlockTemplate {
            network_id: self.committee.network_id(),
            cfg_hash: self.committee.cfg_hash(),
            epoch: self.committee.epoch(),
            view,
            proposer: self.own,
            time_ms,
        };
        let begun = Instant::now();
        let selection = self.pool.draw(turn, self.clock.now().monotonic_ms);
        let pace = ViewPace::begin(view, &self.failed_view);
        let built = self.ledger.propose(
            &parent,
            &slot,
            &selection,
            self.sizer.transactions(),
            &pace,
            &self.processors,
        );
        let took_ms = pace.into_times();
        self.pool.note_times(&took_ms, self.clock.now().monotonic_ms);
        let asked = built.iter().find(|_| self.has_asked()).map(|it| &it.executed.block().entries[..]);
        self.built = Some(LastBuild::new(view, begun, took_ms, asked));
        if let Err(LedgerError::UnknownParent { .. } | LedgerError::Store(StoreError::Abandoned)) = built {
            // The other validators gave up this view meanwhile. The core may have dropped the parent.
            return Ok(Input::NothingToPropose { view });
        }
        if built.as_ref().is_err_and(LedgerError::is_unknown_protocol) {
            // This version of dgt does not support the next block's execution rules. The committer stops the node once
            // the parent is final.
            return Ok(Input::NothingToPropose { view });
        }
        let Proposed { executed, deferred, failed } = built?;
        for failure in &failed {
            tracing::warn!(batch = %failure.batch, "left a batch out of the block: {failure}");
            let (batch, family, lost_ms) = (failure.batch, &failure.family, failure.lost_ms);
            let failed = FailedBatch { batch, family, cause: &processors::cause(failure), lost_ms };
            self.pool.fail(failed, self.validators(), self.clock.now().monotonic_ms);
        }
        if !deferred.is_empty() || !failed.is_empty() {
            self.pool.defer(&deferred);
            self.tell(EngineEvent::PoolChanged);
        }
        if executed.block().entries.is_empty() && !allow_empty {
            self.ledger.forget(&executed.id());
            return Ok(Input::NothingToPropose { view });
        }
        // A side queue's batches say nothing about the cost of the others.
        if selection.side.is_empty() && !selection.is_mixed && !self.has_asked() {
            self.sizer.record(executed.block(), begun.elapsed());
        }
        self.measure(Stage::Build, begun, executed.block());
        Ok(Input::ProposalBuilt {
            view,
            header: executed.header().clone(),
            refs: refs::encode(executed.block()),
            body: executed.body().clone(),
        })
    }

    fn check(
        &mut self,
        header: &BlockHeader,
        scrutiny: Scrutiny,
        refs: Bytes,
        sent: Bytes,
    ) -> Result<Input, LedgerError> {
        let block = header.id();
        // Several peers may have sent the entries.
        if let Some(executed) = self.ledger.executed(&block) {
            return Ok(Input::ProposalExecuted { block, body: executed.body().clone() });
        }
        // The proposer may have sent this header with the refs of a different block. Other validators may have the
        // correct refs.
        let other_refs = Input::ProposalMissing { block, missing: Vec::new() };
        let failed = Input::ProposalFailed { block, scrutiny };
        let begun = Instant::now();
        let Ok(refs) = refs::decode(refs, header.entry_count) else { return Ok(other_refs) };
        let name = |entry: &EntryRef| NamedBatch { id: entry.batch, is_rejected: entry.rejection.is_some() };
        let named: Vec<NamedBatch> = refs.iter().map(name).collect();
        let is_certified = scrutiny == Scrutiny::Replay;
        // Without an answer the strictest rule applies, and execution reports the cause.
        let protocol = self.ledger.protocol_after(&header.parent).unwrap_or_default();
        let find = |wanted| self.collector.collect(wanted, sent, (protocol, header.height));
        let batches = match self.assembler.gather(header, &named, is_certified, find)? {
            Gathered::Whole(batches) => batches,
            Gathered::Missing(missing) => return Ok(Input::ProposalMissing { block, missing }),
            Gathered::TooLarge if is_certified => return Ok(other_refs),
            Gathered::TooLarge => {
                tracing::warn!(%block, "a proposal names more batches than a block can hold");
                return Ok(failed);
            }
        };
        match self.execute_proposal(header, scrutiny, refs, &batches) {
            Ok(executed) => {
                if is_certified {
                    self.dissent.outvoted(&block);
                } else if self.has_asked() {
                    self.dissent.confirmed(executed.block());
                }
                if !self.has_asked() && batches.values().all(|batch| self.pool.is_built_in(batch)) {
                    self.sizer.record(executed.block(), begun.elapsed());
                }
                self.measure(Stage::Check, begun, executed.block());
                Ok(Input::ProposalExecuted { block, body: executed.body().clone() })
            }
            Err(LedgerError::OtherEntries) => Ok(other_refs),
            Err(LedgerError::Store(StoreError::Abandoned)) => Ok(failed),
            Err(error @ (LedgerError::Check(_) | LedgerError::UnknownParent { .. })) => {
                tracing::warn!(%block, %error, "invalid proposal");
                Ok(failed)
            }
            // The status shows that a processor is absent. Each of the family's blocks would repeat it.
            Err(LedgerError::Processor(failure)) if failure.cause == ProcessorFailure::Absent => Ok(failed),
            Err(LedgerError::Processor(failure)) => {
                tracing::warn!(%block, "this node does not vote for a proposal: {failure}");
                Ok(failed)
            }
            Err(LedgerError::Disagreement(disagreement)) => {
                let leader = names::list(self.committee.topology(), std::iter::once(header.proposer));
                self.dissent.note(block, &leader, *disagreement);
                Ok(failed)
            }
            Err(fault) => Err(fault),
        }
    }

    fn execute_proposal(
        &self,
        header: &BlockHeader,
        scrutiny: Scrutiny,
        refs: Vec<EntryRef>,
        batches: &FoundBatches,
    ) -> Result<Arc<Executed>, LedgerError> {
        let batch = |id| batches.get(&id).ok_or(LedgerError::OtherEntries);
        if scrutiny == Scrutiny::Check {
            let entry = |EntryRef { batch: id, rejection, record }| {
                Ok(ProposedEntry { batch: batch(id)?.clone(), rejection, record })
            };
            let entries = refs.into_iter().map(entry).collect::<Result<Vec<_>, LedgerError>>()?;
            let pace = ViewPace::begin(header.view, &self.failed_view);
            let checked = self.ledger.check(header, &entries, &pace, &self.processors);
            self.pool.note_times(&pace.into_times(), self.clock.now().monotonic_ms);
            return checked;
        }
        let entry = |it: EntryRef| match it.rejection {
            Some(rejection) => Ok(Entry::Rejection(rejection)),
            None => Ok(Entry::accepted(batch(it.batch)?.share(), it.record)),
        };
        let entries = refs.into_iter().map(entry).collect::<Result<Vec<_>, LedgerError>>()?;
        if roots::of_entries(&entries) != header.entries_root {
            return Err(LedgerError::OtherEntries);
        }
        self.ledger.replay(&Block { header: header.clone(), entries })
    }

    /// Executes a stored block. The rejections in the block are not checked again, because this node or a quorum has
    /// already checked them.
    fn check_stored(&self, header: &BlockHeader, body: Bytes) -> Result<(), LedgerError> {
        let block = header.id();
        let is_its_body = |stored: &Block| {
            stored.header == *header && roots::of_entries(&stored.entries) == header.entries_root
        };
        let filled_in = self.pool.fill_in(body);
        let is_readable = filled_in.is_some();
        let Some(stored) = filled_in.filter(is_its_body) else {
            match is_readable {
                true => tracing::error!(%block, "the stored body does not belong to its block"),
                false => {
                    tracing::warn!(%block, "a body is malformed, or names a batch that has left the pool");
                }
            }
            self.answer(Input::ProposalMissing { block, missing: Vec::new() });
            return Ok(());
        };
        let executed: Result<Arc<Executed>, LedgerError> = self.ledger.replay(&stored);
        if let Err(error @ LedgerError::Store(_)) = executed {
            return Err(error);
        }
        if let Err(error) = &executed {
            tracing::error!(%block, %error, "invalid stored block");
        }
        self.answer(Input::ProposalChecked { block, valid: executed.is_ok() });
        Ok(())
    }

    /// Records how long a block took to execute, and how long its batches waited in the pool before that. Their
    /// signers have had their turn.
    fn measure(&self, stage: Stage, begun: Instant, block: &Block) {
        let took = begun.elapsed();
        let now_ms = self.clock.now().monotonic_ms;
        self.pool.serve(block, now_ms);
        self.pipeline.stage(stage, took);
        for waited_ms in self.pool.waited_ms(block, now_ms) {
            self.pipeline.stage(Stage::Pool, Duration::from_millis(waited_ms).saturating_sub(took));
        }
    }

    /// Answers a task. If it took longer than the timers allow, says so first.
    fn answer_after(&self, begun: Instant, input: Input) {
        let ms = millis(begun.elapsed().saturating_sub(self.processors.waited()));
        if ms > Timing::LAN.execution_ms {
            self.answer(Input::ExecutionTook { ms });
        }
        self.answer(input);
    }

    /// Whether the running task has asked a processor.
    fn has_asked(&self) -> bool {
        !self.processors.waited().is_zero()
    }

    fn validators(&self) -> usize {
        self.committee.topology().validators().count()
    }

    fn answer(&self, input: Input) {
        self.tell(input.into());
    }

    fn tell(&self, event: EngineEvent) {
        // Fails only if the driver has stopped.
        let _ = self.answers.send(event);
    }
}

fn millis(duration: Duration) -> u64 {
    u64::try_from(duration.as_millis()).unwrap_or(u64::MAX)
}

/// Waits for an item, then takes all other queued items too. Returns `None` once all senders are gone.
fn take_all<T>(receiver: &Receiver<T>) -> Option<Vec<T>> {
    let first = receiver.recv().ok()?;
    Some(std::iter::once(first).chain(receiver.try_iter()).collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_build_that_was_cut_off_blames_the_batches_that_took_its_time() {
        let slow = BatchId([1; 64]);
        let proposed = |asked| LastBuild::new(1, Instant::now(), vec![(slow, 3_000)], asked).proposed;
        assert_eq!(proposed(None), [slow]);
        assert!(proposed(Some(&[])).is_empty(), "a batch that a completed build left out has failed already");
    }
}
