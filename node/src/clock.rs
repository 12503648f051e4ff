//! Monotonic and wall-clock time in milliseconds, and formatting of times in UTC.

use std::time::{Instant, SystemTime, UNIX_EPOCH};

use consensus::{Now, Quorum};
use ledger_types::ValidatorId;

#[derive(Clone, Copy, Debug)]
pub(crate) struct Clock {
    start: Instant,
}

impl Clock {
    /// Creates a clock whose monotonic time starts at zero.
    pub(crate) fn start() -> Self {
        Self { start: Instant::now() }
    }

    pub(crate) fn now(&self) -> Now {
        Now { monotonic_ms: millis(self.start.elapsed().as_millis()), wall_ms: wall_ms() }
    }
}

/// Milliseconds since 1970.
pub fn wall_ms() -> u64 {
    SystemTime::now().duration_since(UNIX_EPOCH).map_or(0, |since| millis(since.as_millis()))
}

/// The latest time that the clocks of a quorum have reached, or `None` if these validators are no quorum.
pub(crate) fn quorum_time_ms(quorum: &Quorum, mut clocks: Vec<(u64, ValidatorId)>) -> Option<u64> {
    clocks.sort_unstable();
    let is_reached = |from: &usize| quorum.is_met_by(clocks[*from..].iter().map(|(_, validator)| *validator));
    (0..clocks.len()).take_while(is_reached).last().map(|from| clocks[from].0)
}

fn millis(value: u128) -> u64 {
    u64::try_from(value).unwrap_or(u64::MAX)
}

/// Formats a time in UTC as in RFC 3339, to the second: `2026-11-22T08:15:00Z`.
pub fn utc(wall_ms: u64) -> String {
    let seconds = wall_ms / 1000;
    let day = seconds / 86_400;
    let second = seconds % 86_400;
    let (year, month, day) = date_of(day);
    let hour = second / 3600;
    let minute = second / 60 % 60;
    let second = second % 60;
    format!("{year:04}-{month:02}-{day:02}T{hour:02}:{minute:02}:{second:02}Z")
}

/// Converts days since 1970 to year, month and day. The calculation treats March as the first month of the year, so
/// that the leap day comes last.
fn date_of(days: u64) -> (u64, u64, u64) {
    let days = days + 719_468;
    let era = days / 146_097;
    let day_of_era = days % 146_097;
    let year = (day_of_era - day_of_era / 1_460 + day_of_era / 36_524 - day_of_era / 146_096) / 365;
    let day_of_year = day_of_era - (365 * year + year / 4 - year / 100);
    let from_march = (5 * day_of_year + 2) / 153;
    let day = day_of_year - (153 * from_march + 2) / 5 + 1;
    let month = if from_march < 10 { from_march + 3 } else { from_march - 9 };
    (era * 400 + year + u64::from(month <= 2), month, day)
}

#[cfg(test)]
mod tests {
    use super::utc;

    #[test]
    fn times_match_the_date_command() {
        for (seconds, text) in [
            (0, "1970-01-01T00:00:00Z"),
            (951_782_399, "2000-02-28T23:59:59Z"),
            (951_782_400, "2000-02-29T00:00:00Z"),
            (1_740_787_200, "2025-03-01T00:00:00Z"),
            (1_795_334_400, "2026-11-22T08:00:00Z"),
            (4_107_542_400, "2100-03-01T00:00:00Z"),
        ] {
            assert_eq!(utc(seconds * 1000 + 999), text);
        }
    }
}
