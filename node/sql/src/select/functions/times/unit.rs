//! The units of time, and the names that PostgreSQL has for them.

use crate::time::{DAY, HOUR, MILLISECOND, MINUTE, SECOND};

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum TimeUnit {
    /// So many months.
    Months(i32),
    /// So many microseconds.
    Fixed(i64),
}

pub(super) const WEEK: i64 = 7 * DAY;
pub(super) const QUARTER: TimeUnit = TimeUnit::Months(3);
pub(super) const YEAR: TimeUnit = TimeUnit::Months(12);
pub(super) const DECADE: TimeUnit = TimeUnit::Months(120);
pub(super) const CENTURY: TimeUnit = TimeUnit::Months(1200);
pub(super) const MILLENNIUM: TimeUnit = TimeUnit::Months(12_000);

const NAMES: [(TimeUnit, &[&str]); 13] = [
    (YEAR, &["year", "years", "y", "yr", "yrs"]),
    (TimeUnit::Months(1), &["month", "months", "mon", "mons"]),
    (TimeUnit::Fixed(DAY), &["day", "days", "d"]),
    (TimeUnit::Fixed(HOUR), &["hour", "hours", "h", "hr", "hrs"]),
    (TimeUnit::Fixed(MINUTE), &["minute", "minutes", "m", "min", "mins"]),
    (TimeUnit::Fixed(SECOND), &["second", "seconds", "s", "sec", "secs"]),
    (TimeUnit::Fixed(WEEK), &["week", "weeks", "w"]),
    (QUARTER, &["quarter", "qtr"]),
    (TimeUnit::Fixed(MILLISECOND), &["millisecond", "milliseconds", "ms", "msec", "msecs"]),
    (TimeUnit::Fixed(1), &["microsecond", "microseconds", "us", "usec", "usecs"]),
    (DECADE, &["decade", "decades"]),
    (CENTURY, &["century", "centuries"]),
    (MILLENNIUM, &["millennium", "millennia"]),
];

impl TimeUnit {
    pub(super) fn named(name: &str) -> Option<Self> {
        let matches = |known: &&str| known.eq_ignore_ascii_case(name);
        NAMES.iter().find(|(_, names)| names.iter().any(matches)).map(|(unit, _)| *unit)
    }

    /// Whether the unit is longer or shorter when the clocks change.
    pub(super) fn follows_clocks(self) -> bool {
        matches!(self, Self::Months(_) | Self::Fixed(DAY..))
    }
}
