//! Times as queries write them. In SQLite they are text, with the collation [`compare`].

use std::cmp::Ordering;
use std::fmt;

use jiff::civil::{DateTime, datetime};
use jiff::fmt::temporal::DateTimeParser;
use jiff::tz::{AmbiguousOffset, Offset, TimeZone};
use jiff::{SignedDuration, Timestamp};
use txfamilies::container::timestamp;

pub(crate) const EPOCH: DateTime = datetime(1970, 1, 1, 0, 0, 0, 0);
const INVALID: &str = "is not a time such as '2024-12-31 14:05'";
const MONTHS: &str = "JANUARY FEBRUARY MARCH APRIL MAY JUNE JULY AUGUST SEPTEMBER OCTOBER NOVEMBER DECEMBER";

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct PreciseTime {
    /// Milliseconds since 1970.
    pub(crate) ms: i64,
    /// The digits after the milliseconds, without trailing zeros. No column has any, but rounding them away would
    /// change the outcome of comparisons.
    pub(crate) finer: String,
}

impl PreciseTime {
    /// Parses the spellings that have only one meaning. A time that names no zone is in `zone`, or else in UTC. An error
    /// is a phrase to be printed after the text.
    pub(crate) fn parse(text: &str, zone: Option<&SqlZone>) -> Result<Self, &'static str> {
        if let (None, Some(ms)) = (zone, timestamp::parse(text)) {
            return Ok(ms.into());
        }
        let text = text.trim().to_ascii_uppercase();
        // The time of day begins with the digits before the first colon.
        let (date, time) = match text.split_once(':') {
            Some((before, _)) => text.split_at(before.trim_end_matches(|it: char| it.is_ascii_digit()).len()),
            None => (text.as_str(), "0:00"),
        };
        let (clock, suffix) = split_while(time, |it| it.is_ascii_digit() || it == ':');
        let (fraction, suffix) = match suffix.strip_prefix(['.', ',']) {
            Some(rest) if clock.matches(':').count() == 2 => split_while(rest, |it| it.is_ascii_digit()),
            _ => ("", suffix),
        };
        let (hour, rest) = clock.split_once(':').ok_or(INVALID)?;
        let (half, after_half) = split_while(suffix.trim(), |it| it.is_ascii_alphabetic());
        let (hour, suffix) = match (hour.parse::<u8>().map_err(|_| INVALID)?, half) {
            (hour @ 1..=12, "AM") => (hour % 12, after_half),
            (hour @ 1..=12, "PM") => (hour % 12 + 12, after_half),
            (hour, _) => (hour, suffix),
        };
        let date = iso_date(date.strip_suffix('T').unwrap_or(date))?;
        let (millis, finer) = fraction.split_at(fraction.len().min(3));
        let local = timestamp::parse(&format!("{date}T{hour:02}:{rest}")).ok_or(INVALID)?
            + format!("{millis:0<3}").parse::<i64>().map_err(|_| INVALID)?;
        let ms = match (suffix.trim(), zone) {
            ("", None) | ("Z", _) => local,
            ("", Some(zone)) => zone.only_instant(local)?,
            (name, _) => SqlZone::named(name).ok_or(INVALID)?.only_instant(local)?,
        };
        let finer = finer.trim_end_matches('0').to_owned();
        timestamp::RANGE.contains(&ms).then_some(Self { ms, finer }).ok_or(INVALID)
    }

    /// Whether the text is a time with its own offset or zone.
    pub(crate) fn names_zone(text: &str) -> bool {
        let elsewhere = SqlZone(TimeZone::fixed(Offset::constant(1)));
        Self::parse(text, None).is_ok_and(|time| Self::parse(text, Some(&elsewhere)) == Ok(time))
    }
}

fn split_while(text: &str, belongs: impl Fn(char) -> bool) -> (&str, &str) {
    text.split_at(text.find(|it| !belongs(it)).unwrap_or(text.len()))
}

fn iso_date(date: &str) -> Result<String, &'static str> {
    let parts: Vec<&str> = date.split(['-', '/', '.', ',', ' ']).filter(|part| !part.is_empty()).collect();
    let [first, second, third] = parts[..] else { return Err(INVALID) };
    let (year, month, day) = match (first.parse::<u16>(), second.parse::<u16>()) {
        (Ok(_), _) if first.len() == 4 => (first, second, third),
        (Err(_), _) | (_, Ok(13..)) => (third, first, second),
        (Ok(one @ 1..=12), Ok(other @ 1..)) if one != other => {
            return Err("can be read in two ways; write the year first, as in '2024-12-31'");
        }
        _ => (third, second, first),
    };
    let by_name = || MONTHS.split(' ').position(|name| month.len() >= 3 && name.starts_with(month));
    let month = month.parse().ok().or_else(|| Some(by_name()? + 1)).ok_or(INVALID)?;
    Ok(format!("{year}-{month:02}-{day:0>2}"))
}

impl From<i64> for PreciseTime {
    fn from(ms: i64) -> Self {
        Self { ms, finer: String::new() }
    }
}

impl fmt::Display for PreciseTime {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}{}Z", timestamp::format(self.ms).trim_end_matches('Z'), self.finer)
    }
}

/// Orders times chronologically, whatever their notation. Text that is not a time sorts last.
pub(crate) fn compare(left: &str, right: &str) -> Ordering {
    let is_stored_form =
        |text: &str| matches!(text.as_bytes().get(10..), Some([b'T', .., b'.', _, _, _, b'Z']));
    if left.len() == 24 && right.len() == 24 && is_stored_form(left) && is_stored_form(right) {
        return left.cmp(right);
    }
    let key = |text| PreciseTime::parse(text, None).map_err(|_| text);
    key(left).cmp(&key(right))
}

/// A time zone. A *local* time is what its clocks show, in milliseconds since they showed 1970.
pub(crate) struct SqlZone(TimeZone);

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

    /// By how many milliseconds the clocks are ahead of UTC at the instant `ms`.
    pub(crate) fn offset(&self, ms: i64) -> i64 {
        millis(self.0.to_offset(Timestamp::from_millisecond(ms).unwrap_or(Timestamp::MAX)))
    }

    pub(crate) fn local(&self, ms: i64) -> i64 {
        ms + self.offset(ms)
    }

    /// When the clocks first show `local`. If they skip it, the result is later by what they skip.
    pub(crate) fn first_instant(&self, local: i64) -> i64 {
        let (AmbiguousOffset::Unambiguous { offset }
        | AmbiguousOffset::Gap { before: offset, .. }
        | AmbiguousOffset::Fold { before: offset, .. }) = self.offsets(local);
        local.saturating_sub(millis(offset))
    }

    fn only_instant(&self, local: i64) -> Result<i64, &'static str> {
        match self.offsets(local) {
            AmbiguousOffset::Unambiguous { offset } => Ok(local - millis(offset)),
            AmbiguousOffset::Gap { .. } => {
                Err("does not exist in this time zone, because the clocks went forward")
            }
            AmbiguousOffset::Fold { .. } => {
                Err("occurs twice in this time zone; give its offset, such as +01:00")
            }
        }
    }

    fn offsets(&self, local: i64) -> AmbiguousOffset {
        self.0.to_ambiguous_timestamp(civil(local)).offset()
    }
}

fn millis(offset: Offset) -> i64 {
    i64::from(offset.seconds()) * 1000
}

pub(crate) fn civil(ms: i64) -> DateTime {
    EPOCH.saturating_add(SignedDuration::from_millis(ms))
}
