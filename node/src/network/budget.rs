//! A token-bucket rate limiter.

use tokio::time::{Duration, Instant};

#[derive(Debug)]
pub(super) struct Budget {
    per_second: f64,
    burst: f64,
    left: f64,
    counted: Instant,
}

impl Budget {
    /// Creates a full bucket that holds `seconds` worth of tokens.
    pub(super) fn new(per_second: f64, seconds: f64) -> Self {
        let burst = per_second * seconds;
        Self { per_second, burst, left: burst, counted: Instant::now() }
    }

    /// Takes tokens, going into debt if necessary. Returns how long to wait until the debt is repaid.
    pub(super) fn take(&mut self, amount: f64, now: Instant) -> Duration {
        let passed = now.saturating_duration_since(self.counted).as_secs_f64();
        self.counted = now;
        self.left = (self.left + passed * self.per_second).min(self.burst) - amount;
        Duration::from_secs_f64((-self.left / self.per_second).max(0.0))
    }

    /// Takes tokens only if enough are available.
    pub(super) fn try_take(&mut self, amount: f64, now: Instant) -> bool {
        let is_there = self.take(amount, now).is_zero();
        if !is_there {
            self.left += amount;
        }
        is_there
    }
}

#[cfg(test)]
mod tests {
    use super::{Budget, Duration, Instant};

    #[test]
    fn exceeding_the_budget_requires_a_wait() {
        let mut budget = Budget::new(10.0, 2.0);
        let now = Instant::now();
        assert_eq!(budget.take(20.0, now), Duration::ZERO, "a full burst should need no wait");
        assert!(!budget.try_take(1.0, now));
        assert_eq!(budget.take(5.0, now), Duration::from_millis(500));
        let later = now + Duration::from_secs(1);
        assert!(budget.try_take(4.0, later), "five tokens should remain after the debt is repaid");
        assert!(!budget.try_take(4.0, later));
        assert!(
            budget.try_take(20.0, later + Duration::from_secs(60)),
            "the bucket should refill to exactly the burst size"
        );
        assert!(!budget.try_take(0.5, later + Duration::from_secs(60)));
    }
}
