//! Decides how many batches to guess at once. It affects only the time that a block takes.
//!
//! A round must be long enough to pay for waking the helpers. Its size doubles while nearly all guesses are right, and
//! is halved when over a quarter are wrong. If even the shortest round fails so, as when all batches change one row,
//! guessing pauses. It also pauses once the wrong guesses have taken longer than the right ones, however few they are.

use super::work::Work;

/// The least work of a round. Waking a thread takes about a hundredth of it.
const LEAST_NANOSECONDS: u64 = 1_000_000;
const MOST_BATCHES: usize = 256;
/// So many batches are executed in turn for each wrong guess, which keeps the waste at 3 %.
const PAUSE_PER_REPEAT: usize = 32;
const LONGEST_PAUSE: usize = 2_048;
/// The bounds of [`Rounds::balance_ms`].
const MOST_DEBT_MS: i64 = 50;
const MOST_CREDIT_MS: i64 = 1_000;

#[derive(Default)]
pub(super) struct Rounds {
    threads: usize,
    /// The size of all rounds, whether they pay or not.
    fixed: Option<usize>,
    size: usize,
    /// How many more batches to execute in turn.
    pause: usize,
    /// The estimated time of the recent batches, each.
    nanoseconds: u64,
    /// The time of the right guesses, less that of the wrong ones.
    balance_ms: i64,
    /// All guesses so far, and those that were wrong.
    pub(super) guessed: usize,
    pub(super) repeated: usize,
}

impl Rounds {
    pub(super) fn on(threads: usize) -> Self {
        Self { threads, ..Self::default() }
    }

    pub(super) fn always_of(size: usize) -> Self {
        Self { fixed: Some(size), ..Self::default() }
    }

    /// How many of the waiting batches to guess now. With 0, the first is executed in turn.
    pub(super) fn next(&mut self, waiting: usize) -> usize {
        let is_paused = self.pause > 0;
        self.pause = self.pause.saturating_sub(1);
        let size = self.fixed.unwrap_or(self.size.max(self.shortest())).min(waiting);
        let pays = self.fixed.is_some() || !is_paused && size >= self.worth_waking();
        if size > 1 && pays { size } else { 0 }
    }

    pub(super) fn record(&mut self, guessed: usize, repeated: usize) {
        self.guessed += guessed;
        self.repeated += repeated;
        if 8 * repeated <= guessed {
            self.size = self.size.max(2 * guessed).min(MOST_BATCHES);
        } else if 4 * repeated > guessed {
            self.size = guessed / 2;
            if self.size < self.shortest() {
                self.pause = self.pause.max(PAUSE_PER_REPEAT * repeated).min(LONGEST_PAUSE);
            }
        }
    }

    /// Notes one guess at once, because a slow one can end its block before its round.
    pub(super) fn settle(&mut self, took_ms: u64, is_right: bool) {
        let change_ms = if is_right { took_ms.cast_signed() } else { -took_ms.cast_signed() };
        self.balance_ms = (self.balance_ms + change_ms).min(MOST_CREDIT_MS);
        if self.balance_ms < -MOST_DEBT_MS {
            (self.balance_ms, self.size, self.pause) = (0, 0, LONGEST_PAUSE);
        }
    }

    /// Notes a batch of a block, however it was executed.
    pub(super) fn observe(&mut self, work: Work) {
        self.nanoseconds = self.nanoseconds.midpoint(work.nanoseconds());
    }

    fn worth_waking(&self) -> usize {
        LEAST_NANOSECONDS.div_ceil(self.nanoseconds.max(1)) as usize
    }

    fn shortest(&self) -> usize {
        self.threads.max(self.worth_waking())
    }
}

#[cfg(test)]
mod tests {
    use super::Rounds;

    /// The sizes of the rounds for so many batches, and the number of wrong guesses. `wrong` gets a round's size.
    fn run(rounds: &mut Rounds, mut waiting: usize, wrong: fn(usize) -> usize) -> (Vec<usize>, usize) {
        let (mut sizes, before) = (Vec::new(), rounds.repeated);
        while waiting > 0 {
            let size = rounds.next(waiting);
            if size > 0 {
                rounds.record(size, wrong(size));
                sizes.push(size);
            }
            waiting -= size.max(1);
        }
        (sizes, rounds.repeated - before)
    }

    #[test]
    fn rounds_grow_while_guesses_are_right_and_one_hot_row_wastes_little() {
        for threads in [2, 16, 64] {
            let mut rounds = Rounds { nanoseconds: 2_000_000, ..Rounds::on(threads) };
            let (sizes, _) = run(&mut rounds, 2_000, |_| 0);
            assert_eq!((sizes[0], sizes[1], sizes[7]), (threads, 2 * threads, 256));
            let (_, wasted) = run(&mut rounds, 20_000, |size| size - 1);
            assert!(wasted < 20_000 / 16, "{wasted} on {threads} threads");
            assert!(run(&mut rounds, 4_000, |_| 0).0.contains(&256), "the pause must end");
        }
    }

    #[test]
    fn one_slow_wrong_guess_among_cheap_right_ones_pauses_guessing() {
        let mut rounds = Rounds { nanoseconds: 2_000_000, ..Rounds::on(2) };
        (0..8).for_each(|_| rounds.settle(2, true));
        rounds.settle(60, false);
        assert_eq!(rounds.next(100), 2);
        rounds.settle(60, false);
        assert_eq!(run(&mut rounds, 2_000, |_| 0).0, [0; 0]);
    }

    #[test]
    fn a_round_needs_a_millisecond_of_work() {
        let mut rounds = Rounds { nanoseconds: 20_000, ..Rounds::on(2) };
        assert_eq!([49, 50, 500].map(|waiting| rounds.next(waiting)), [0, 50, 50]);
    }
}
