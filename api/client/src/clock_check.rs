//! Remembers that this machine's clock was the chain's time, so that a busy program need not ask before each write.
//!
//! A chain that is ahead is never remembered. An estimate of its time could be later than what a cancellation then
//! reads, and a cancellation voids only what was signed earlier.

use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

/// Short, so that a chain which jumps ahead is noticed about as soon as by asking each time.
const REMEMBERED: Duration = Duration::from_secs(1);

#[derive(Default)]
pub(crate) struct ClockCheck {
    passed_at: Mutex<Option<Instant>>,
}

impl ClockCheck {
    pub(crate) fn is_valid(&self) -> bool {
        self.lock().is_some_and(|passed_at| passed_at.elapsed() < REMEMBERED)
    }

    pub(crate) fn note(&self, has_passed: bool) {
        *self.lock() = has_passed.then(Instant::now);
    }

    pub(crate) fn forget(&self) {
        *self.lock() = None;
    }

    fn lock(&self) -> MutexGuard<'_, Option<Instant>> {
        self.passed_at.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
