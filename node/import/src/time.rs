//! Parses dates and times in common formats. The text is first converted to ISO 8601, the format that the container
//! family parses.

use std::str::FromStr;

use jiff::tz::{AmbiguousOffset, TimeZone};
use txfamilies::container::timestamp;

use crate::number::is_digits;

const INVALID: &str = "is not a TIMESTAMP such as 2024-12-31 14:05";
const MONTHS: &str = "january february march april may june july august september october november december";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DateOrder {
    Dmy,
    Mdy,
    Ymd,
}

#[derive(Clone, Debug)]
pub struct LocalZone(TimeZone);

#[derive(Clone, Debug, Default)]
pub struct TimeOptions {
    /// The order of day, month and year. Two-digit years are accepted only if this is set, because any part of
    /// `10/11/12` could be the year.
    pub order: Option<DateOrder>,
    /// The time zone for times that do not specify one. The default is UTC.
    pub zone: Option<LocalZone>,
    /// Whether times that are more precise than a millisecond are truncated instead of refused.
    pub truncates: bool,
}

impl TimeOptions {
    /// Returns milliseconds since 1970. An error is a phrase such as "has a two-digit year", which the caller prints
    /// after the invalid text.
    pub(crate) fn parse(&self, text: &str, detected: DateOrder) -> Result<i64, &'static str> {
        if text.ends_with('Z')
            && let Some(ms) = timestamp::parse(text)
        {
            return Ok(ms);
        }
        let (date, time) = split(text);
        let date = self.iso_date(date, self.order.unwrap_or(detected))?;
        let time = time.to_ascii_uppercase();
        let (clock, offset) = self.iso_clock(&time)?;
        let iso = format!("{date}T{clock}{offset}");
        let ms = timestamp::parse(&iso).ok_or(INVALID)?;
        match &self.zone {
            Some(zone) if offset.is_empty() => Ok(ms - zone.offset_ms(&iso)?),
            _ => Ok(ms),
        }
    }

    /// Parses the date part of `text` and ignores the time. `order` gives the order of day, month and year.
    pub(crate) fn day(&self, text: &str, order: DateOrder) -> Option<i64> {
        timestamp::parse(&self.iso_date(split(text).0, order).ok()?)
    }

    fn iso_date(&self, date: &str, order: DateOrder) -> Result<String, &'static str> {
        let parts: Vec<&str> =
            date.split(['-', '/', '.', ',', ' ']).filter(|part| !part.is_empty()).collect();
        let [first, second, third] = parts[..] else { return Err(INVALID) };
        let (year, month, day) = match order {
            _ if !is_digits(first) => (third, first, second),
            _ if first.len() == 4 => (first, second, third),
            DateOrder::Ymd => (first, second, third),
            DateOrder::Mdy if is_digits(second) => (third, first, second),
            DateOrder::Mdy | DateOrder::Dmy => (third, second, first),
        };
        let century = match year.len() {
            2 if self.order.is_none() => return Err("has a two-digit year; add --dates dmy, mdy or ymd"),
            // Choose the century as POSIX does: two-digit years stand for 1969 to 2068.
            2 if year < "69" => "20",
            2 => "19",
            _ => "",
        };
        Ok(format!("{century}{year}-{:02}-{day:0>2}", month_number(month).ok_or(INVALID)?))
    }

    /// Splits an upper-cased time string into the time of day (in 24-hour format) and the UTC offset. The offset is
    /// empty if the string has none.
    fn iso_clock<'a>(&self, time: &'a str) -> Result<(String, &'a str), &'static str> {
        let suffix = time.trim_start_matches(|it: char| it.is_ascii_digit() || ":.,".contains(it));
        let (hour, rest) = time[..time.len() - suffix.len()].split_once(':').ok_or(INVALID)?;
        let hour: u8 = hour.parse().map_err(|_| INVALID)?;
        let (hour, zone) = match (hour, suffix.trim().split_at_checked(2)) {
            (1..=12, Some(("AM", zone))) => (hour % 12, zone),
            (1..=12, Some(("PM", zone))) => (hour % 12 + 12, zone),
            _ => (hour, suffix),
        };
        let (rest, finer) = rest.split_at(rest.len().min("mm:ss.fff".len()));
        if !self.truncates && finer.bytes().any(|digit| digit != b'0') {
            return Err("is more precise than a millisecond; add --truncate-times");
        }
        let offset = match zone.trim() {
            "Z" | "UTC" | "GMT" => "Z",
            offset if offset.is_empty() || offset.starts_with(['+', '-']) => offset,
            _ => return Err(INVALID),
        };
        Ok((format!("{hour:02}:{}", rest.replace(',', ".")), offset))
    }
}

/// Splits a string into its date and time parts. The time starts at the digits just before the first colon.
fn split(text: &str) -> (&str, &str) {
    let Some((before, _)) = text.split_once(':') else { return (text, "00:00") };
    let date = before.trim_end_matches(|it: char| it.is_ascii_digit());
    (date.trim_end_matches(['T', 't']), &text[date.len()..])
}

fn month_number(month: &str) -> Option<usize> {
    if month.len() < 3 {
        return month.parse().ok();
    }
    let month = month.to_ascii_lowercase();
    MONTHS.split(' ').position(|name| name.starts_with(&month)).map(|index| index + 1)
}

impl LocalZone {
    fn offset_ms(&self, local: &str) -> Result<i64, &'static str> {
        match self.0.to_ambiguous_timestamp(local.parse().map_err(|_| INVALID)?).offset() {
            AmbiguousOffset::Unambiguous { offset } => Ok(i64::from(offset.seconds()) * 1000),
            AmbiguousOffset::Gap { .. } => {
                Err("does not exist in this time zone, because the clocks went forward")
            }
            AmbiguousOffset::Fold { .. } => {
                Err("occurs twice in this time zone; append its offset, such as +01:00")
            }
        }
    }
}

impl FromStr for LocalZone {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let zone = match text.starts_with(['+', '-']) {
            true => jiff::fmt::temporal::DateTimeParser::new().parse_time_zone(text),
            false => TimeZone::get(text),
        };
        zone.map(Self).map_err(|_| "expected a name such as Europe/Berlin, or an offset such as +01:00")
    }
}

impl FromStr for DateOrder {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        match text.to_ascii_lowercase().as_str() {
            "dmy" => Ok(Self::Dmy),
            "mdy" => Ok(Self::Mdy),
            "ymd" => Ok(Self::Ymd),
            _ => Err("expected dmy, mdy or ymd"),
        }
    }
}
