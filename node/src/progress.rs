//! Measures how fast a lagging node catches up.

use std::time::{Duration, Instant};

/// Progress reporting starts when the node is this many final blocks behind.
const LAG: u64 = 32;
/// How often progress is logged.
const EVERY: Duration = Duration::from_secs(2);

#[derive(Clone, Copy, Debug, PartialEq)]
pub struct CatchUpRate {
    /// The average rate since the node began to catch up.
    pub blocks_per_s: f64,
    /// The time left at this rate, assuming that the chain does not grow.
    pub remaining_s: Option<f64>,
}

#[derive(Debug, Default)]
pub struct Watch {
    began: Option<(Instant, u64)>,
    told: Option<Instant>,
}

impl Watch {
    /// Records the height after a commit. Returns `None` if the node is keeping up.
    pub fn note(&mut self, height: u64, goal: u64, now: Instant) -> Option<CatchUpRate> {
        let lag = goal.saturating_sub(height);
        if self.began.is_none() && lag < LAG {
            return None;
        }
        let (began, first) = *self.began.get_or_insert((now, height));
        let seconds = now.duration_since(began).as_secs_f64();
        if lag == 0 {
            tracing::info!(height, blocks = height - first, seconds, "caught up");
            *self = Self::default();
            return None;
        }
        let rate = if seconds > 0.0 { as_f64(height - first) / seconds } else { 0.0 };
        let remaining_s = (rate > 0.0).then(|| as_f64(lag) / rate);
        let is_time = self.told.is_none_or(|told| now.duration_since(told) >= EVERY);
        if is_time {
            self.told = Some(now);
            let blocks_per_s = rate.round();
            let remaining = remaining_s.map(f64::round);
            tracing::info!(height, goal, blocks_per_s, remaining_s = ?remaining, "catching up");
        }
        Some(CatchUpRate { blocks_per_s: rate, remaining_s })
    }
}

#[allow(clippy::cast_precision_loss, reason = "heights are far below 2^52")]
fn as_f64(blocks: u64) -> f64 {
    blocks as f64
}

#[cfg(test)]
mod tests {
    use std::time::{Duration, Instant};

    use super::{CatchUpRate, Watch};

    #[test]
    fn a_lag_is_reported_with_its_rate_until_it_is_gone() {
        let mut watch = Watch::default();
        let begin = Instant::now();
        let after = |seconds| begin + Duration::from_secs(seconds);
        assert_eq!(watch.note(10, 41, begin), None, "a lag this small should not be reported");
        let first = watch.note(10, 1_010, begin).unwrap();
        assert_eq!((first.blocks_per_s, first.remaining_s), (0.0, None));
        let next = watch.note(210, 1_010, after(2)).unwrap();
        assert_eq!(next, CatchUpRate { blocks_per_s: 100.0, remaining_s: Some(8.0) });
        assert!(watch.note(1_009, 1_010, after(9)).is_some(), "a rate must be reported until the lag is 0");
        assert_eq!(watch.note(1_010, 1_010, after(10)), None);
        assert_eq!(watch.note(1_011, 1_012, after(11)), None, "a small new lag should not be reported");
    }
}
