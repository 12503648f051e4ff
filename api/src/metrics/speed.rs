//! The throughput and the latency of the last minutes, for a chart that has a past as soon as it is opened.

use std::collections::BTreeMap;
use std::time::Duration;

pub(crate) const INTERVAL_SECONDS: u64 = 5;
/// How many complete intervals are kept.
const INTERVALS: u64 = 120;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct SpeedSample {
    pub(crate) transactions: u64,
    /// How many blocks this node saw from their proposal to their finality, and how long they took.
    pub(crate) timed_blocks: u32,
    pub(crate) total: Duration,
    pub(crate) longest: Duration,
}

/// The samples of the intervals in which something happened, by their number since the node started.
#[derive(Debug, Default)]
pub(super) struct SpeedLog(BTreeMap<u64, SpeedSample>);

impl SpeedLog {
    pub(super) fn at(&mut self, uptime: Duration) -> &mut SpeedSample {
        let now = uptime.as_secs() / INTERVAL_SECONDS;
        while let Some(oldest) = self.0.first_entry().filter(|oldest| oldest.key() + INTERVALS < now) {
            oldest.remove();
        }
        self.0.entry(now).or_default()
    }

    /// The complete intervals, oldest first.
    pub(super) fn before(&self, uptime: Duration) -> Vec<SpeedSample> {
        let now = uptime.as_secs() / INTERVAL_SECONDS;
        (now.saturating_sub(INTERVALS)..now).map(|at| self.0.get(&at).copied().unwrap_or_default()).collect()
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::SpeedLog;

    #[test]
    fn idle_intervals_count_and_old_ones_are_forgotten() {
        let mut log = SpeedLog::default();
        let counts = |log: &SpeedLog, second| {
            Vec::from_iter(log.before(Duration::from_secs(second)).iter().map(|it| it.transactions))
        };
        for second in [0, 4, 11, 16] {
            log.at(Duration::from_secs(second)).transactions += 7;
        }
        assert_eq!(counts(&log, 19), [14, 0, 7]);
        (20..2_000).for_each(|second| log.at(Duration::from_secs(second)).transactions += 1);
        assert_eq!((counts(&log, 1_999), log.0.len()), (vec![5; 120], 121));
        assert_eq!(counts(&log, 9_000), [0; 120]);
    }
}
