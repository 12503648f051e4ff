//! Decides when the callers of `threads.rs` make their calls.

use std::sync::Mutex;
use std::time::{Duration, Instant};

use tests::random::Random;

use super::Application;

/// Every run gets the same times, so that two builds meet the same bursts.
const SEED: u64 = 1;

/// The schedule that all callers share.
pub(super) struct Pace {
    /// The mean time between two independent arrivals. `None` if each caller waits for its own result.
    arrival_gap: Option<Duration>,
    pause: Duration,
    draws: Mutex<Draws>,
}

struct Draws {
    random: Random,
    last_arrival: Instant,
}

impl Pace {
    pub(super) fn of(application: &Application) -> Self {
        Self {
            arrival_gap: application.arrivals.map(|rate| Duration::from_secs(1) / rate),
            pause: Duration::from_millis(application.pause_ms.into()),
            draws: Mutex::new(Draws { random: Random::new(SEED), last_arrival: Instant::now() }),
        }
    }

    /// When the next call of a caller that is free now is due. An arrival that found no free caller is overdue, and
    /// that delay counts as latency.
    pub(super) fn next_call(&self) -> Instant {
        let mut draws = self.draws.lock().expect("invariant: drawing a time does not panic");
        // An exponential distribution, with a mean of 1.
        let factor = -(draws.random.below(1..1 << 53) as f64 / (1_u64 << 53) as f64).ln();
        match self.arrival_gap {
            Some(gap) => {
                draws.last_arrival += gap.mul_f64(factor);
                draws.last_arrival
            }
            None => Instant::now() + self.pause.mul_f64(factor),
        }
    }
}
