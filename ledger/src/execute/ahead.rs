//! Executes a block's batches on all cores, with the result of executing them one after another.
//!
//! In a *round*, all threads execute the next batches at once, on the block's effects so far. Each result is a *guess*,
//! which notes what its batch has read. The builder then takes the batches in order. It accepts a guess if those reads
//! still give the same, and otherwise repeats the batch. A rejection is a guess like any other.
//!
//! - A guess has no effect outside its result. If it fails or panics, it is dropped, and the batch is repeated. Its time
//!   is reported only once it is accepted. An external batch is never guessed.
//! - A round starts no batch that would not fit into the block. A block has no more rounds once its repeated guesses
//!   have done as much work as it may contain.
//!
//! The caller's thread works, too. Its helpers are a pool of their own, because the global one would queue them behind
//! the verification of signatures, and so delay votes. `rounds` decides when a round pays.

use std::collections::VecDeque;
use std::sync::atomic::{AtomicBool, AtomicU64, AtomicUsize, Ordering};
use std::sync::{Arc, OnceLock};

use ledger_types::block::RejectionReason;
use ledger_types::{Batch, BatchId};
use parking_lot::Mutex;
use rayon::{ThreadPool, ThreadPoolBuilder};

use super::answers::Answers;
use super::effects::{BatchResult, Effects};
use super::pace::Pace;
use super::rounds::Rounds;
use super::scope::{Before, BlockScope, Reads};
use super::view::{ParentView, Past};
use super::work::Work;

/// The threads that work beside the caller's, and what recent rounds have taught.
pub(super) struct Helpers {
    pool: ThreadPool,
    pub(super) rounds: Mutex<Rounds>,
}

impl Helpers {
    /// `None` for a single thread, or if the system gives no more.
    pub(super) fn beside_one(threads: usize, rounds: Rounds) -> Option<Arc<Self>> {
        let helpers = threads.checked_sub(1).filter(|helpers| *helpers > 0)?;
        let pool =
            ThreadPoolBuilder::new().num_threads(helpers).thread_name(|index| format!("execute-{index}"));
        Some(Arc::new(Self { pool: pool.build().ok()?, rounds: Mutex::new(rounds) }))
    }
}

struct Guess {
    result: BatchResult,
    reads: Reads,
    took_ms: u64,
}

/// The batches that a block takes next. None is external, unless it is the only one.
pub(super) struct Ahead<'b> {
    batches: VecDeque<&'b Batch>,
    /// No round starts a batch after this time.
    until_ms: u64,
    /// For the first of the batches. `None` has failed.
    guesses: VecDeque<Option<Guess>>,
    /// The size of the current round, and how many of its batches were repeated so far.
    guessed: usize,
    repeated: usize,
}

/// The block so far.
pub(super) struct Ground<'a> {
    pub(super) scope: BlockScope<'a>,
    pub(super) past: &'a Past<'a>,
    pub(super) effects: &'a Effects,
    pub(super) work: Work,
    /// The block is full with this much.
    pub(super) most_work: Work,
}

impl<'b> Ahead<'b> {
    pub(super) fn new(batches: impl Iterator<Item = &'b Batch>, until_ms: u64) -> Self {
        Self { batches: batches.collect(), until_ms, guesses: VecDeque::new(), guessed: 0, repeated: 0 }
    }

    /// The result of the next batch, unless the caller must execute it. `wasted` is the work of the block's wrong
    /// guesses.
    pub(super) fn next(
        &mut self,
        helpers: &Helpers,
        ground: &Ground<'_>,
        wasted: &mut Work,
    ) -> Option<BatchResult> {
        if self.guesses.is_empty() && wasted.is_below(Work::limit(ground.scope.rules.protocol)) {
            let size = helpers.rounds.lock().next(self.batches.len());
            self.guesses =
                Round::run(ground, &self.batches.make_contiguous()[..size], self.until_ms, &helpers.pool);
            (self.guessed, self.repeated) = (self.guesses.len(), 0);
        }
        let batch = self.batches.pop_front()?;
        let accepted = match self.guesses.pop_front()? {
            Some(Guess { result, reads, took_ms }) if reads.hold_after(ground.effects) => {
                ground.scope.pace.executed(&batch.id, took_ms);
                helpers.rounds.lock().settle(took_ms, true);
                Some(result)
            }
            wrong => {
                let (work, took_ms) = wrong.map(|it| (it.result.work, it.took_ms)).unwrap_or_default();
                *wasted += work;
                helpers.rounds.lock().settle(took_ms, false);
                self.repeated += 1;
                None
            }
        };
        if self.guesses.is_empty() {
            helpers.rounds.lock().record(self.guessed, self.repeated);
        }
        accepted
    }
}

/// What the threads of a round share.
struct Round<'a> {
    scope: &'a BlockScope<'a>,
    parent: &'a ParentView,
    effects: &'a Effects,
    batches: &'a [&'a Batch],
    guesses: Vec<OnceLock<Guess>>,
    /// How many batches the threads have claimed. They do so in order, so only the last ones may lack a guess.
    claimed: AtomicUsize,
    has_failed: AtomicBool,
    /// Of the block, if all guesses are right.
    work: Mutex<Work>,
    most_work: Work,
    until_ms: u64,
}

impl Round<'_> {
    fn run(
        ground: &Ground<'_>,
        batches: &[&Batch],
        until_ms: u64,
        pool: &ThreadPool,
    ) -> VecDeque<Option<Guess>> {
        let round = Round {
            scope: &ground.scope,
            parent: ground.past.parent(),
            effects: ground.effects,
            batches,
            guesses: batches.iter().map(|_| OnceLock::new()).collect(),
            claimed: AtomicUsize::new(0),
            has_failed: AtomicBool::new(false),
            work: Mutex::new(ground.work),
            most_work: ground.most_work,
            until_ms,
        };
        if !round.goes_on() {
            return VecDeque::new();
        }
        let verified = Mutex::new(Vec::new());
        let help = || {
            if let Some(past) = round.goes_on().then(|| round.parent.open().ok()).flatten() {
                round.take_turns(&past);
                verified.lock().push(past.into_branches());
            }
        };
        pool.in_place_scope(|scope| {
            (0..pool.current_num_threads().min(batches.len() - 1)).for_each(|_| scope.spawn(|_| help()));
            round.take_turns(ground.past);
        });
        verified.into_inner().into_iter().for_each(|branches| ground.past.adopt(branches));
        round.guesses.into_iter().take(round.claimed.into_inner()).map(OnceLock::into_inner).collect()
    }

    fn goes_on(&self) -> bool {
        let work = *self.work.lock();
        self.claimed.load(Ordering::Relaxed) < self.batches.len()
            && !self.has_failed.load(Ordering::Relaxed)
            && work.is_below(self.most_work)
            // A replay has no limits of its own, but a wrong guess may take any time.
            && work.is_below(Work::limit(self.scope.rules.protocol))
            && self.scope.pace.elapsed_ms() < self.until_ms
    }

    fn take_turns(&self, past: &Past<'_>) {
        while self.goes_on() {
            let place = self.claimed.fetch_add(1, Ordering::Relaxed);
            let Some(batch) = self.batches.get(place) else { return };
            match self.guess(past, batch) {
                Some(guess) => {
                    *self.work.lock() += guess.result.work;
                    self.guesses[place].get_or_init(|| guess);
                }
                None => self.has_failed.store(true, Ordering::Relaxed),
            }
        }
    }

    fn guess(&self, past: &Past<'_>, batch: &Batch) -> Option<Guess> {
        let pace = Unreported { pace: self.scope.pace, took_ms: AtomicU64::new(0) };
        let before = Before::for_guess(past, self.effects);
        let scope = BlockScope { pace: &pace, ..*self.scope };
        let result = scope.execute(&before, batch, &mut Answers::Recorded(&[])).ok()?;
        let has_panicked = result.verdict.as_ref().is_err_and(|it| it.reason == RejectionReason::Panic);
        (!has_panicked).then(|| Guess {
            result,
            reads: before.into_reads(),
            took_ms: pace.took_ms.into_inner(),
        })
    }
}

/// Keeps a guess's time to itself, because the pool blames a slow batch's signer.
struct Unreported<'a> {
    pace: &'a dyn Pace,
    took_ms: AtomicU64,
}

impl Pace for Unreported<'_> {
    fn elapsed_ms(&self) -> u64 {
        self.pace.elapsed_ms()
    }

    fn is_abandoned(&self) -> bool {
        self.pace.is_abandoned()
    }

    fn executed(&self, _: &BatchId, took_ms: u64) {
        self.took_ms.store(took_ms, Ordering::Relaxed);
    }
}
