//! Tells the log how far a long piece of work has come, and how long it will still take.

use std::time::{Duration, Instant};

/// Work that ends sooner logs nothing.
const EVERY: Duration = Duration::from_secs(5);

pub(crate) struct ProgressLog {
    what: &'static str,
    total: u64,
    began: Instant,
    logged: Instant,
}

impl ProgressLog {
    /// `total` is in any unit in which the work advances evenly.
    pub(crate) fn begin(what: &'static str, total: u64) -> Self {
        let now = Instant::now();
        Self { what, total, began: now, logged: now }
    }

    pub(crate) fn reach(&mut self, done: u64) {
        if self.logged.elapsed() < EVERY || done == 0 {
            return;
        }
        self.logged = Instant::now();
        let share = (done as f64 / self.total as f64).min(1.0);
        let remaining_s = self.began.elapsed().as_secs_f64() * (1.0 - share) / share;
        tracing::info!(
            percent = (100.0 * share) as u64,
            remaining_s = remaining_s.ceil() as u64,
            "{}",
            self.what
        );
    }
}
