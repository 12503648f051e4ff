//! Tells the log how far a long piece of work has come, and how long it will still take.

use std::time::{Duration, Instant};

/// Work that ends sooner logs nothing.
const EVERY: Duration = Duration::from_secs(5);
/// The rate is measured anew after this time. A chain often begins with large blocks, which would distort an average.
const RATE_PERIOD: Duration = Duration::from_secs(60);
/// No time left is logged before this much is done, for the same reason.
const LEAST_SHARE: f64 = 0.01;

pub(crate) struct ProgressLog {
    what: &'static str,
    total: u64,
    period_began: Instant,
    done_before_period: u64,
    logged: Instant,
}

impl ProgressLog {
    /// `total` is in any unit in which the work advances evenly.
    pub(crate) fn begin(what: &'static str, total: u64) -> Self {
        let now = Instant::now();
        Self { what, total, period_began: now, done_before_period: 0, logged: now }
    }

    pub(crate) fn reach(&mut self, done: u64) {
        if self.logged.elapsed() < EVERY || done <= self.done_before_period {
            return;
        }
        self.logged = Instant::now();
        let share = (done as f64 / self.total as f64).min(1.0);
        let period = self.period_began.elapsed();
        let rate = (done - self.done_before_period) as f64 / period.as_secs_f64();
        let remaining_s = self.total.saturating_sub(done) as f64 / rate;
        if period >= RATE_PERIOD {
            self.period_began = self.logged;
            self.done_before_period = done;
        }
        tracing::info!(
            percent = (100.0 * share) as u64,
            done,
            total = self.total,
            remaining_s = (share >= LEAST_SHARE).then_some(remaining_s.ceil() as u64),
            "{}",
            self.what
        );
    }
}
