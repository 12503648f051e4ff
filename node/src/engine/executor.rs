//! The execution thread: builds this node's proposals and checks those of other validators.

use std::sync::Arc;
use std::sync::mpsc::{Receiver, Sender};
use std::time::{Duration, Instant};

use api::{Pipeline, Stage};
use bytes::Bytes;
use consensus::{Committee, Input};
use ledger::execute::{BlockTemplate, Executed, ProposedEntry};
use ledger::{Ledger, LedgerError, Pool, roots};
use ledger_types::{Block, BlockHeader, BlockId, ValidatorId};

use super::backlog::Backlog;
use super::block_sizer::BlockSizer;
use super::event::EngineEvent;
use super::refs;
use crate::batches::Collector;
use crate::clock::Clock;
use crate::fault::Fault;

/// Maximum number of pending batches considered for a block.
const CANDIDATES_PER_BLOCK: usize = 4_000;

pub(super) enum Task {
    /// Build this node's proposal.
    Build { view: u64, parent: BlockId, time_ms: u64, allow_empty: bool },
    /// Assemble and check another validator's proposal. `refs` lists the proposal's entries (see `refs.rs`). `entries`
    /// contains those of the proposal's batches that a peer has sent, if any.
    Check { header: BlockHeader, refs: Bytes, entries: Bytes },
    /// Check a block whose body was stored before a restart.
    CheckStored { header: BlockHeader, body: Bytes },
}

enum Assembled {
    /// The complete list of entries: no batch is missing.
    Whole(Vec<ProposedEntry>),
    /// The indices of the batches that are missing. Empty if the refs do not belong to the block.
    Missing(Vec<u32>),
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
                    self.fault.set(format!("execution: {error}"));
                    return;
                }
            }
        }
    }

    fn execute(&mut self, task: Task) -> Result<(), LedgerError> {
        match task {
            Task::Build { view, parent, time_ms, allow_empty } => {
                let answer = self.build(view, parent, time_ms, allow_empty)?;
                self.answer(answer);
            }
            Task::Check { header, refs, entries } => self.check(&header, refs, entries)?,
            Task::CheckStored { header, body } => self.check_stored(&header, body)?,
        }
        Ok(())
    }

    fn build(
        &mut self,
        view: u64,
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
        let candidates = self.pool.candidates(CANDIDATES_PER_BLOCK);
        let built = self.ledger.build(&parent, &slot, &candidates, self.sizer.transactions());
        if let Err(LedgerError::UnknownParent { .. }) = built {
            // The other validators abandoned this view while the task was queued, and the core dropped the parent.
            return Ok(Input::NothingToPropose { view });
        }
        if built.as_ref().is_err_and(LedgerError::is_unknown_protocol) {
            // This version of dgt does not support the next block's execution rules. The committer stops the node once
            // the parent is final.
            return Ok(Input::NothingToPropose { view });
        }
        let (executed, deferred) = built?;
        self.pool.defer(&deferred, &self.ledger.reader())?;
        if executed.block().entries.is_empty() && !allow_empty {
            self.ledger.forget(&executed.id());
            return Ok(Input::NothingToPropose { view });
        }
        self.measure(Stage::Build, begun, executed.block());
        Ok(Input::ProposalBuilt {
            view,
            header: executed.header().clone(),
            refs: refs::encode(executed.block()),
            body: executed.body().clone(),
        })
    }

    fn check(&mut self, header: &BlockHeader, refs: Bytes, entries: Bytes) -> Result<(), LedgerError> {
        let block = header.id();
        let begun = Instant::now();
        let entries = match self.assemble(header, refs, entries)? {
            Assembled::Whole(entries) => entries,
            Assembled::Missing(missing) => {
                self.answer(Input::ProposalMissing { block, missing });
                return Ok(());
            }
        };
        let checked = match self.ledger.check(header, &entries) {
            Ok(executed) => {
                self.measure(Stage::Check, begun, executed.block());
                self.answer(Input::ProposalAssembled { block, body: executed.body().clone() });
                true
            }
            // The refs do not match the header: the proposer may have sent this header with the refs of a different
            // block. Other validators may have the correct refs.
            Err(LedgerError::OtherEntries) => {
                self.answer(Input::ProposalMissing { block, missing: Vec::new() });
                return Ok(());
            }
            Err(error @ (LedgerError::Check(_) | LedgerError::UnknownParent { .. })) => {
                tracing::warn!(%block, %error, "invalid proposal");
                false
            }
            Err(error) if error.is_unknown_protocol() => {
                tracing::warn!(%block, %error, "cannot check a proposal");
                false
            }
            Err(fault) => return Err(fault),
        };
        self.answer(Input::ProposalChecked { block, valid: checked });
        Ok(())
    }

    /// Collects the proposal's batches. `entries` holds the batches that a peer has already sent, if any.
    fn assemble(&self, header: &BlockHeader, refs: Bytes, entries: Bytes) -> Result<Assembled, LedgerError> {
        let Ok(refs) = refs::decode(refs, header.entry_count) else {
            return Ok(Assembled::Missing(Vec::new()));
        };
        let wanted = refs.iter().map(|entry| entry.batch).collect();
        let batches = self.collector.collect(wanted, entries)?;
        let mut assembled = Vec::new();
        let mut missing = Vec::new();
        for (index, entry) in (0u32..).zip(refs) {
            match batches.get(&entry.batch) {
                Some(batch) => {
                    assembled.push(ProposedEntry { batch: batch.clone(), rejection: entry.rejection });
                }
                None => missing.push(index),
            }
        }
        if !missing.is_empty() {
            return Ok(Assembled::Missing(missing));
        }
        Ok(Assembled::Whole(assembled))
    }

    /// Executes a stored block. The rejections in the block are not checked again, because this node or a quorum has
    /// already checked them.
    fn check_stored(&self, header: &BlockHeader, body: Bytes) -> Result<(), LedgerError> {
        let block = header.id();
        let is_its_body = |stored: &Block| {
            stored.header == *header && roots::of_entries(&stored.entries) == header.entries_root
        };
        let Some(stored) = Block::decode(body).ok().filter(is_its_body) else {
            tracing::error!(%block, "the stored body does not belong to its block");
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

    /// Records how long a block took to execute, and how long its batches waited in the pool before that.
    fn measure(&mut self, stage: Stage, begun: Instant, block: &Block) {
        let took = begun.elapsed();
        self.sizer.record(block, took);
        self.pipeline.stage(stage, took);
        for waited_ms in self.pool.waited_ms(block, self.clock.now().monotonic_ms) {
            self.pipeline.stage(Stage::Pool, Duration::from_millis(waited_ms).saturating_sub(took));
        }
    }

    fn answer(&self, input: Input) {
        // Fails only if the driver has stopped.
        let _ = self.answers.send(input.into());
    }
}

/// Waits for an item, then takes all other queued items too. Returns `None` once all senders are gone.
fn take_all<T>(receiver: &Receiver<T>) -> Option<Vec<T>> {
    let first = receiver.recv().ok()?;
    Some(std::iter::once(first).chain(receiver.try_iter()).collect())
}
