//! Reads times from text. It takes only spellings that have one meaning, and where PostgreSQL takes them, too, that is
//! PostgreSQL's meaning.

use super::zones::written_zone;
use super::{in_range, split_while};
use crate::interval::parse_clock;
use crate::select::functions::Computed;
use crate::sqlite::excerpt;
use crate::time::{DAY, HOUR, LocalOffsets, SqlZone, digits, midnight, parse_stored};

pub(super) const MONTHS: [&str; 12] = [
    "January",
    "February",
    "March",
    "April",
    "May",
    "June",
    "July",
    "August",
    "September",
    "October",
    "November",
    "December",
];

const INVALID: &str = "is not a time such as '2024-12-31 14:05'";

/// No time is this long, so longer text is not copied or searched.
const MAX_LENGTH: usize = 200;

/// A time as its text states it.
pub(super) struct WrittenTime<'a> {
    text: &'a str,
    /// The start of the date.
    pub(super) day: i64,
    /// The time of day, which can be 24:00.
    pub(super) clock: i64,
    zone: Option<SqlZone>,
}

impl<'a> WrittenTime<'a> {
    pub(super) fn parse(text: &'a str) -> Computed<Self> {
        if text.len() > MAX_LENGTH {
            return refusal(text, INVALID);
        }
        let upper = text.trim().to_ascii_uppercase();
        // The time of day begins with the digits before the first colon.
        let (date, clock) = match upper.split_once(':') {
            Some((before, _)) => upper.split_at(before.trim_end_matches(is_digit).len()),
            None => (upper.as_str(), "0:00"),
        };
        let day =
            parse_date(date.strip_suffix('T').unwrap_or(date)).or_else(|reason| refusal(text, reason))?;
        let Some((clock, suffix)) = split_clock(clock) else { return refusal(text, INVALID) };
        if suffix.is_empty() {
            return Ok(Self { text, day, clock, zone: None });
        }
        let Some(zone) = written_zone(suffix)? else { return refusal(text, INVALID) };
        Ok(Self { text, day, clock, zone: Some(zone) })
    }

    pub(super) fn at(text: &'a str, local: i64) -> Self {
        let clock = local.rem_euclid(DAY);
        Self { text, day: local - clock, clock, zone: None }
    }

    pub(super) fn local(&self) -> i64 {
        self.day + self.clock
    }

    /// A time that names no zone is in `default`, or else in UTC.
    pub(super) fn instant(&self, default: Option<&SqlZone>) -> Computed<i64> {
        let Some(zone) = self.zone.as_ref().or(default) else { return in_range(self.local()) };
        match zone.offsets(self.local()) {
            LocalOffsets::One(offset) => in_range(self.local() - offset),
            LocalOffsets::Skipped(_) => {
                refusal(self.text, "does not exist in this time zone, because the clocks went forward")
            }
            LocalOffsets::Repeated { .. } => {
                refusal(self.text, "occurs twice in this time zone; give its offset, such as +01:00")
            }
        }
    }
}

/// Reads a time, and is fast for a value of a column. A time that names no zone is in `zone`, or else in UTC.
pub(super) fn parse_instant(text: &str, zone: Option<&SqlZone>) -> Computed<i64> {
    if let Some(time) = parse_stored(text)
        && (zone.is_none() || text.ends_with('Z'))
    {
        return Ok(time);
    }
    WrittenTime::parse(text)?.instant(zone)
}

pub(super) fn refusal<T>(text: &str, reason: &str) -> Computed<T> {
    Err(format!("{} {reason}", excerpt(text)).into())
}

/// Reads a time of day without a date or a zone, such as `14:05`, `2:05 pm` or `14`.
pub(super) fn time_of_day(text: &str) -> Option<i64> {
    if text.len() > MAX_LENGTH {
        return None;
    }
    match split_clock(&text.trim().to_ascii_uppercase())? {
        (clock, "" | "Z") => Some(clock),
        _ => None,
    }
}

pub(super) fn is_digit(character: char) -> bool {
    character.is_ascii_digit()
}

/// Splits text in upper case into the time of day at its start, and the rest.
fn split_clock(text: &str) -> Option<(i64, &str)> {
    let (clock, rest) = split_while(text, |character| is_digit(character) || ":.,".contains(character));
    let clock = match clock.split_once(':') {
        Some((hour, _)) if hour.len() <= 2 => parse_clock(&clock.replace(',', "."))?,
        None if clock.len() <= 2 => digits(clock)? * HOUR,
        _ => return None,
    };
    // Without a space after it, PostgreSQL takes the `PM` of `PM-05` for the name of a zone.
    let (half, after_half) = split_while(rest.trim(), |character| character != ' ');
    match (clock / HOUR, half) {
        (1..=12, "AM") => Some((clock % (12 * HOUR), after_half.trim())),
        (1..=12, "PM") => Some((clock % (12 * HOUR) + 12 * HOUR, after_half.trim())),
        _ if clock <= DAY => Some((clock, rest.trim())),
        _ => None,
    }
}

/// An error is a phrase to be printed after the text.
fn parse_date(date: &str) -> Result<i64, &'static str> {
    let parts: Vec<&str> = date.split(['-', '/', '.', ',', ' ']).filter(|part| !part.is_empty()).collect();
    let (year, month, day) = match parts[..] {
        [compact] if compact.len() == 8 && compact.is_ascii() => {
            (&compact[..4], &compact[4..6], &compact[6..])
        }
        [first, second, third] => match (digits(first), digits(second)) {
            (Some(_), _) if first.len() == 4 => (first, second, third),
            (None, _) | (_, Some(13..)) => (third, first, second),
            (Some(one @ 1..=12), Some(other @ 1..)) if one != other => {
                return Err("can be read in two ways; write the year first, as in '2024-12-31'");
            }
            _ => (third, second, first),
        },
        _ => return Err(INVALID),
    };
    match (digits(year), parse_month(month), digits(day)) {
        (Some(year_number), Some(month), Some(day_number)) if year.len() == 4 && day.len() <= 2 => {
            midnight(year_number, month, day_number).ok_or(INVALID)
        }
        _ => Err(INVALID),
    }
}

/// Reads a month's number, or at least three letters of its name.
pub(super) fn parse_month(text: &str) -> Option<i64> {
    if text.len() <= 2 {
        return digits(text);
    }
    for (number, name) in (1..).zip(MONTHS) {
        if let Some(start) = name.get(..text.len())
            && start.eq_ignore_ascii_case(text)
        {
            return Some(number);
        }
    }
    None
}
