//! Executes a block's batches in parallel, before they are added to the block. The result is the same as with
//! sequential execution: conflicting batches keep their order, and the outcomes are added to the block in batch order.
//!
//! Work runs on the caller's thread and on a dedicated thread pool. If it used the global thread pool, execution would
//! queue behind signature verification and delay the votes on the block.
//!
//! Planning does not always pay. A block of fewer than 50 transactions is executed sequentially. So is one whose
//! transactions declare more than 16 inputs, outputs and dependencies on average. After a block in which all batches
//! conflicted, up to 4 more are executed sequentially, because their batches probably conflict, too.
//!
//! The tests in `ledger/src/execute/tests` compare parallel with sequential execution.

use std::cmp::Reverse;
use std::collections::VecDeque;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use ledger_types::Batch;
use parking_lot::Mutex;
use rayon::{ThreadPool, ThreadPoolBuilder};

use super::answers::Answers;
use super::batch::Interruption;
use super::effects::{BatchResult, Effects};
use super::plan::Group;
use super::scope::{Before, BlockScope};
use super::view::{Branches, ParentView, Past};
use super::work::Work;
use crate::store::StoreError;

/// Decides how batches are executed in parallel.
#[derive(Clone)]
pub(super) struct Ahead {
    /// The threads that work alongside the caller's thread, if any.
    pub(super) helpers: Option<Arc<ThreadPool>>,
    /// The minimum number of transactions for which parallel execution is worth its overhead.
    pub(super) least_transactions: usize,
    /// Splits batches into groups that do not conflict with each other.
    pub(super) plan: fn(&[&Batch]) -> Vec<Group>,
    /// Skips planning for a while after a plan has found no parallelism.
    pub(super) pause: Arc<Pause>,
}

/// Exponential backoff for planning. If all batches of a block conflict, for example because they use the same account,
/// the batches of the next block will probably conflict too. When a plan has only one group, planning is therefore
/// skipped for the next list of batches (usually one block). Each further single-group plan doubles the number of lists
/// skipped.
pub(super) struct Pause {
    /// The maximum backoff, as a number of batch lists.
    most: u32,
    lists: Mutex<Lists>,
}

struct Lists {
    /// How many more batch lists to execute before planning resumes.
    left: u32,
    /// The length of the next pause, in batch lists. A pause begins when a plan has only one group.
    next: u32,
}

impl Pause {
    pub(super) fn of_at_most(most: u32) -> Arc<Self> {
        Arc::new(Self { most, lists: Mutex::new(Lists { left: 0, next: most.min(1) }) })
    }

    /// Whether to plan parallel execution for the next list of batches.
    fn should_plan(&self) -> bool {
        let left = &mut self.lists.lock().left;
        left.checked_sub(1).map(|less| *left = less).is_none()
    }

    /// Updates the backoff, given the number of groups in the latest plan.
    fn record(&self, groups: usize) {
        let mut lists = self.lists.lock();
        *lists = match groups < 2 {
            true => Lists { left: lists.next, next: self.most.min(2 * lists.next) },
            false => Lists { left: 0, next: self.most.min(1) },
        };
    }
}

/// The maximum backoff, as the number of consecutive batch lists for which planning is skipped. Planning takes about 5%
/// as long as execution, so a longer pause would save little and would delay the return to parallel execution.
pub(super) const LONGEST_PAUSE: u32 = 4;

/// The minimum number of transactions for parallel execution. Executing this many takes about a millisecond, while
/// waking a thread takes about ten microseconds.
pub(super) const LEAST_TRANSACTIONS: usize = 50;

/// The context shared by all groups of batches in a block.
pub(super) struct Ground<'a> {
    pub(super) scope: BlockScope<'a>,
    pub(super) parent: &'a ParentView,
    /// The effects of the block's earlier batches.
    pub(super) done: &'a Effects,
    /// The total work that all threads have done on the block so far.
    pub(super) work: Mutex<Work>,
    /// No batch is started after this much time has elapsed.
    pub(super) until_ms: u64,
}

/// A thread pool with `threads - 1` threads, since the caller's thread works too. `None` if `threads` is at most 1, or
/// if the pool cannot be created.
pub(super) fn helpers(threads: usize) -> Option<Arc<ThreadPool>> {
    let name = |index| format!("execute-{index}");
    let pool = ThreadPoolBuilder::new().num_threads(threads.checked_sub(1)?.max(1)).thread_name(name);
    (threads > 1).then(|| pool.build().ok().map(Arc::new)).flatten()
}

impl Ahead {
    /// Executes a prefix of `batches` in parallel, and returns the same outcomes that sequential execution would give.
    /// The prefix may be empty. The caller executes any remaining batches sequentially. Fails only on a local storage
    /// fault. No batch may be external.
    pub(super) fn execute(
        &self,
        ground: &Ground<'_>,
        past: &Past<'_>,
        batches: &[&Batch],
    ) -> Result<VecDeque<BatchResult>, StoreError> {
        let transactions = batches.iter().map(|batch| batch.transactions.len()).sum::<usize>();
        let Some(helpers) = &self.helpers else { return Ok(VecDeque::new()) };
        if batches.len() < 2 || transactions < self.least_transactions || !self.pause.should_plan() {
            return Ok(VecDeque::new());
        }
        let mut groups = (self.plan)(batches);
        self.pause.record(groups.len());
        if groups.len() < 2 {
            return Ok(VecDeque::new());
        }
        // Start the largest groups first, so that none of them becomes a straggler.
        let weight =
            |group: &Group| group.iter().map(|place| batches[*place].transactions.len()).sum::<usize>();
        groups.sort_by_cached_key(|group| Reverse(weight(group)));
        let mut outcomes = ground.execute(past, batches, &groups, helpers)?;
        outcomes.sort_unstable_by_key(|(place, _)| *place);
        let consecutive = outcomes.into_iter().zip(0..).take_while(|((place, _), next)| place == next);
        Ok(consecutive.map(|((_, outcome), _)| outcome).collect())
    }
}

/// Batch results, each paired with the index of its batch.
type Placed = Vec<(usize, BatchResult)>;

impl Ground<'_> {
    fn execute(
        &self,
        past: &Past<'_>,
        batches: &[&Batch],
        groups: &[Group],
        helpers: &ThreadPool,
    ) -> Result<Placed, StoreError> {
        let next = AtomicUsize::new(0);
        let done = Mutex::new(Vec::new());
        let help = || {
            let outcomes = self.help(batches, groups, &next);
            done.lock().push(outcomes);
        };
        let mut outcomes = helpers.in_place_scope(|scope| {
            let count = helpers.current_num_threads().min(groups.len() - 1);
            (0..count).for_each(|_| scope.spawn(|_| help()));
            self.take_turns(past, batches, groups, &next)
        })?;
        for helped in done.into_inner() {
            let (placed, branches) = helped?;
            outcomes.extend(placed);
            past.adopt(branches);
        }
        Ok(outcomes)
    }

    /// Executes groups on one of the thread pool's threads.
    fn help(
        &self,
        batches: &[&Batch],
        groups: &[Group],
        next: &AtomicUsize,
    ) -> Result<(Placed, Branches), StoreError> {
        if next.load(Ordering::Relaxed) >= groups.len() {
            return Ok(Default::default());
        }
        let past = self.parent.open()?;
        let outcomes = self.take_turns(&past, batches, groups, next)?;
        Ok((outcomes, past.into_branches()))
    }

    /// Claims and executes groups until none are left, the time is up, or the total work exceeds what any block can
    /// contain.
    fn take_turns(
        &self,
        past: &Past<'_>,
        batches: &[&Batch],
        groups: &[Group],
        next: &AtomicUsize,
    ) -> Result<Placed, StoreError> {
        // Allow twice the limit, because a block that is nearly full can still accept a batch that does the maximum
        // amount of work.
        let limit = Work::limit(self.scope.rules.protocol).doubled();
        let mut outcomes = Vec::new();
        while let Some(group) = groups.get(next.fetch_add(1, Ordering::Relaxed)) {
            let mut of_group = Effects::default();
            for (index, place) in group.iter().enumerate() {
                if !self.work.lock().is_below(limit) || self.scope.pace.elapsed_ms() >= self.until_ms {
                    return Ok(outcomes);
                }
                let before = Before { past, block: &[&of_group, self.done] };
                let outcome = match self.scope.execute(&before, batches[*place], &mut Answers::Recorded(&[]))
                {
                    Ok(outcome) => outcome,
                    // The caller executes the batch again, and decides what its failure means.
                    Err(Interruption::Failed(_) | Interruption::Fault(StoreError::Contract { .. })) => {
                        return Ok(outcomes);
                    }
                    Err(Interruption::Fault(error)) => return Err(error),
                };
                *self.work.lock() += outcome.work;
                if let Ok(effects) = &outcome.verdict
                    && index + 1 < group.len()
                {
                    of_group.add(batches[*place], effects.changes.clone());
                }
                outcomes.push((*place, outcome));
            }
        }
        Ok(outcomes)
    }
}

#[cfg(test)]
mod tests {
    use super::Pause;

    /// Simulates `blocks` blocks whose plans have `groups` groups each. Returns one character per block: `p` if the
    /// block was planned, `.` if planning was skipped.
    fn planned(pause: &Pause, groups: usize, blocks: usize) -> String {
        let plan = |_| {
            let is_planned = pause.should_plan();
            if is_planned {
                pause.record(groups);
            }
            if is_planned { 'p' } else { '.' }
        };
        (0..blocks).map(plan).collect()
    }

    #[test]
    fn planning_pauses_grow_until_a_plan_has_two_groups() {
        let pause = Pause::of_at_most(4);
        assert_eq!(planned(&pause, 2, 3), "ppp");
        assert_eq!(planned(&pause, 1, 19), "p.p..p....p....p...");
        assert_eq!(planned(&pause, 2, 4), ".ppp");
        assert_eq!(planned(&pause, 1, 5), "p.p..");
        assert_eq!(planned(&Pause::of_at_most(0), 1, 3), "ppp");
    }
}
