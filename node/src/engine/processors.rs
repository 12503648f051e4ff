//! This node's processors as the execution thread sees them: how long they took, and where they stand alone.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::{Duration, Instant};

use ledger::execute::{Disagreement, FailedBatch};
use ledger_types::family::Context;
use ledger_types::processor::{ProcessorFailure, ProcessorVerdict, Processors};
use ledger_types::{BlockId, Transaction, setting};
use parking_lot::Mutex;

/// How many disagreements are remembered.
const REMEMBERED: usize = 64;

/// Measures the waits for processors. The timers allow for them separately, and they say nothing about the cost of
/// built-in batches.
pub(super) struct TimedProcessors {
    processors: Arc<dyn Processors>,
    waited: Mutex<Duration>,
}

impl TimedProcessors {
    pub(super) fn new(processors: Arc<dyn Processors>) -> Self {
        Self { processors, waited: Mutex::default() }
    }

    pub(super) fn reset(&self) {
        *self.waited.lock() = Duration::ZERO;
    }

    /// The waits since [`Self::reset`].
    pub(super) fn waited(&self) -> Duration {
        *self.waited.lock()
    }
}

impl Processors for TimedProcessors {
    fn serves(&self, family: &str, version: &str) -> bool {
        self.processors.serves(family, version)
    }

    fn process(
        &self,
        transaction: &Transaction,
        context: &mut dyn Context,
        within: Duration,
    ) -> Result<ProcessorVerdict, ProcessorFailure> {
        let begun = Instant::now();
        let answer = self.processors.process(transaction, context, within);
        *self.waited.lock() += begun.elapsed();
        answer
    }
}

/// What clients and operators are told about a failure.
pub(super) fn cause(failed: &FailedBatch) -> String {
    let FailedBatch { family, cause, answered, lost_ms, .. } = failed;
    let cause = format!("Family {family} got no verdict: {cause}");
    match failed.cause {
        ProcessorFailure::Silent if *answered > 0 => format!(
            "{cause}. It answered {answered} of the batch's transactions in {lost_ms} ms: send smaller batches, or \
             raise {}",
            setting::PROCESSOR_MS
        ),
        _ => cause,
    }
}

/// The newest proposals that this node's processors contradicted.
#[derive(Default)]
pub(super) struct Dissent(VecDeque<(BlockId, Disagreement)>);

impl Dissent {
    /// Logs a disagreement, unless its transaction had one before: each leader proposes it again.
    pub(super) fn note(&mut self, block: BlockId, leader: &str, disagreement: Disagreement) {
        if self.0.iter().all(|(_, known)| known.transaction != disagreement.transaction) {
            tracing::warn!(%block, leader, "this node does not vote for a proposal: {disagreement}");
        }
        if self.0.len() == REMEMBERED {
            self.0.pop_front();
        }
        self.0.push_back((block, disagreement));
    }

    /// Notes that a block is certified.
    pub(super) fn outvoted(&mut self, block: &BlockId) {
        let index = self.0.iter().position(|(known, _)| known == block);
        if let Some((_, disagreement)) = index.and_then(|index| self.0.remove(index)) {
            tracing::error!(
                %block,
                "a quorum has confirmed what this node's processor contradicts, so that processor is wrong: compare \
                 its program and settings with the other members' ({disagreement})"
            );
        }
    }
}
