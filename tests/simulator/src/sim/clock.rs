//! The clocks of a node, with drift, skew and jumps.

use serde::{Deserialize, Serialize};

/// The wall time at the beginning of every run.
pub(super) const WALL_START_MS: u64 = 1_700_000_000_000;

/// How a node's clocks deviate from the true time during a simulation.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ClockPlan {
    /// The monotonic clock's value at the beginning of the run.
    pub monotonic_start_ms: u64,
    /// How much faster than true time the monotonic clock runs, in parts per million. May be negative.
    pub rate_ppm: i64,
    /// The wall clock's error at the start of the simulation.
    pub skew_ms: i64,
    /// Jumps of the wall clock, as pairs of (time of the jump, clock error after the jump).
    pub jumps: Vec<(u64, i64)>,
}

impl ClockPlan {
    pub fn monotonic_ms(&self, true_ms: u64) -> u64 {
        let drift = i128::from(true_ms) * i128::from(self.rate_ppm) / 1_000_000;
        let elapsed = i128::from(true_ms) + drift;
        self.monotonic_start_ms + u64::try_from(elapsed).unwrap_or(0)
    }

    /// The earliest true simulation time at which the node's monotonic clock shows at least `monotonic_ms`.
    pub fn true_ms(&self, monotonic_ms: u64) -> u64 {
        let wanted = i128::from(monotonic_ms.saturating_sub(self.monotonic_start_ms));
        let rate = 1_000_000 + i128::from(self.rate_ppm);
        let guess = u64::try_from(wanted * 1_000_000 / rate).unwrap_or(u64::MAX).saturating_sub(1);
        // Because of rounding, the guess may be too low, but only by a step or two.
        (guess..).find(|it| self.monotonic_ms(*it) >= monotonic_ms).unwrap_or(u64::MAX)
    }

    pub fn wall_ms(&self, true_ms: u64) -> u64 {
        let passed = self.jumps.iter().rev().find(|(at_ms, _)| *at_ms <= true_ms);
        let error = passed.map_or(self.skew_ms, |(_, error)| *error);
        (WALL_START_MS + true_ms).saturating_add_signed(error)
    }
}
