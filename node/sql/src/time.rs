//! Times, as microseconds since 1970, and their zones. SQLite holds a time as text such as `2024-12-31T14:05:00.000Z`,
//! with six decimals if three are not enough, and with the collation [`compare`].

use std::cmp::Ordering;
use std::ops::RangeInclusive;

use jiff::civil::{DateTime, datetime};
use jiff::fmt::temporal::DateTimeParser;
use jiff::tz::{AmbiguousOffset, Offset, TimeZone};
use jiff::{SignedDuration, Span, Timestamp};

pub(crate) const MILLISECOND: i64 = 1000;
pub(crate) const SECOND: i64 = 1000 * MILLISECOND;
pub(crate) const MINUTE: i64 = 60 * SECOND;
pub(crate) const HOUR: i64 = 60 * MINUTE;
pub(crate) const DAY: i64 = 24 * HOUR;

/// The years 1 to 9999.
pub(crate) const RANGE: RangeInclusive<i64> = -62_135_596_800 * SECOND..=253_402_300_800 * SECOND - 1;

const EPOCH: DateTime = datetime(1970, 1, 1, 0, 0, 0, 0);

pub(crate) fn civil(time: i64) -> DateTime {
    EPOCH.saturating_add(SignedDuration::from_micros(time))
}

fn from_civil(civil: DateTime) -> Option<i64> {
    civil.duration_since(EPOCH).as_micros().try_into().ok()
}

/// The start of a day, if the years 1 to 9999 have it.
pub(crate) fn midnight(year: i64, month: i64, day: i64) -> Option<i64> {
    if year < 1 {
        return None;
    }
    let (year, month, day) = (year.try_into().ok()?, month.try_into().ok()?, day.try_into().ok()?);
    from_civil(DateTime::new(year, month, day, 0, 0, 0, 0).ok()?)
}

pub(crate) fn start_of_day(time: i64) -> i64 {
    time - time.rem_euclid(DAY)
}

/// A day that the new month lacks becomes that month's last day.
pub(crate) fn add_months(time: i64, months: i64) -> Option<i64> {
    if months == 0 {
        return Some(time);
    }
    from_civil(civil(time).checked_add(Span::new().try_months(months).ok()?).ok()?)
}

/// The value of one or more digits, without a sign.
pub(crate) fn digits(text: &str) -> Option<i64> {
    if text.starts_with(['+', '-']) { None } else { text.parse().ok() }
}

/// Reads a time or a date in the form in which SQLite holds it.
pub(crate) fn parse_stored(text: &str) -> Option<i64> {
    let number = |start: usize, end: usize| digits(text.get(start..end)?);
    let [_, _, _, _, b'-', _, _, b'-', _, _, clock @ ..] = text.as_bytes() else { return None };
    let day = midnight(number(0, 4)?, number(5, 7)?, number(8, 10)?)?;
    let fraction = match clock {
        [] => return Some(day),
        [b'T', _, _, b':', _, _, b':', _, _, b'.', _, _, _, b'Z'] => number(20, 23)? * MILLISECOND,
        [b'T', _, _, b':', _, _, b':', _, _, b'.', _, _, _, _, _, _, b'Z'] => number(20, 26)?,
        _ => return None,
    };
    match (number(11, 13)?, number(14, 16)?, number(17, 19)?) {
        (hour @ ..24, minute @ ..60, second @ ..60) => {
            Some(day + hour * HOUR + minute * MINUTE + second * SECOND + fraction)
        }
        _ => None,
    }
}

/// The form in which SQLite holds a time, if that is within [`RANGE`].
pub(crate) fn stored_text(time: i64) -> Option<String> {
    if !RANGE.contains(&time) {
        return None;
    }
    let civil = civil(time);
    let (year, month, day) = (civil.year(), civil.month(), civil.day());
    let (hour, minute, second) = (civil.hour(), civil.minute(), civil.second());
    let micros = time.rem_euclid(SECOND);
    let (fraction, width) = if micros % MILLISECOND == 0 { (micros / MILLISECOND, 3) } else { (micros, 6) };
    Some(format!("{year:04}-{month:02}-{day:02}T{hour:02}:{minute:02}:{second:02}.{fraction:0width$}Z"))
}

/// PostgreSQL's text of a `timestamp`, such as `2024-12-31 14:05:00.25`, from the form in which SQLite holds it.
pub(crate) fn plain_text(time: &str) -> String {
    match time.strip_suffix('Z') {
        Some(time) => time.trim_end_matches('0').trim_end_matches('.').replacen('T', " ", 1),
        None => time.to_owned(),
    }
}

/// Orders times chronologically. The indexes of existing SQL files depend on it.
pub(crate) fn compare(left: &str, right: &str) -> Ordering {
    // The letter would sort after a fourth decimal.
    left.strip_suffix('Z').unwrap_or(left).cmp(right.strip_suffix('Z').unwrap_or(right))
}

/// A time zone of the built-in database. A *local* time is what its clocks show, counted from when they showed 1970.
pub(crate) struct SqlZone(TimeZone);

/// The offsets with which a zone's clocks show a local time.
pub(crate) enum LocalOffsets {
    One(i64),
    /// The clocks skip the time. This is their offset until then.
    Skipped(i64),
    Repeated {
        first: i64,
        second: i64,
    },
}

impl SqlZone {
    pub(crate) const UTC: Self = Self(TimeZone::UTC);

    /// Takes a name such as `Europe/Berlin`, or an offset such as `+09:00`.
    pub(crate) fn named(name: &str) -> Option<Self> {
        match name {
            "Z" => Some(Self::UTC),
            _ if name.starts_with(['+', '-']) => DateTimeParser::new().parse_time_zone(name).ok().map(Self),
            _ => TimeZone::get(name).ok().filter(|zone| !zone.is_unknown()).map(Self),
        }
    }

    /// How far the clocks are ahead of UTC at an instant.
    pub(crate) fn offset(&self, time: i64) -> i64 {
        let instant = Timestamp::from_second(time.div_euclid(SECOND)).unwrap_or(Timestamp::MAX);
        offset_micros(self.0.to_offset(instant))
    }

    pub(crate) fn local(&self, time: i64) -> i64 {
        time + self.offset(time)
    }

    pub(crate) fn offsets(&self, local: i64) -> LocalOffsets {
        match self.0.to_ambiguous_timestamp(civil(local)).offset() {
            AmbiguousOffset::Unambiguous { offset } => LocalOffsets::One(offset_micros(offset)),
            AmbiguousOffset::Gap { before, .. } => LocalOffsets::Skipped(offset_micros(before)),
            AmbiguousOffset::Fold { before, after } => {
                LocalOffsets::Repeated { first: offset_micros(before), second: offset_micros(after) }
            }
        }
    }

    /// When the clocks first show `local`. If they skip it, the result is later by what they skip.
    pub(crate) fn first_instant(&self, local: i64) -> i64 {
        let (LocalOffsets::One(offset)
        | LocalOffsets::Skipped(offset)
        | LocalOffsets::Repeated { first: offset, .. }) = self.offsets(local);
        local.saturating_sub(offset)
    }

    /// Like [`Self::first_instant`], but takes the second of two instants, as PostgreSQL does.
    pub(crate) fn last_instant(&self, local: i64) -> i64 {
        let (LocalOffsets::One(offset)
        | LocalOffsets::Skipped(offset)
        | LocalOffsets::Repeated { second: offset, .. }) = self.offsets(local);
        local.saturating_sub(offset)
    }
}

fn offset_micros(offset: Offset) -> i64 {
    i64::from(offset.seconds()) * SECOND
}
