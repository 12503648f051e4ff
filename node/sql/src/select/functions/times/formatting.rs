//! `to_char`, `to_date` and `to_timestamp`, with PostgreSQL's patterns. PostgreSQL copies letters that are no pattern,
//! and skips over input that does not fit the format. Here both are errors.

use std::fmt::Write as _;

use rusqlite::Connection;
use rusqlite::functions::Context;

use super::input::{MONTHS, is_digit, parse_month, refusal};
use super::{date_text, interval, split_while, time, time_text};
use crate::interval::SqlInterval;
use crate::select::functions::signature::{Signature, function};
use crate::select::functions::{Computed, check_size, define, string};
use crate::select::types::SqlType::{self, Clock, Date, Interval, PlainTime, Text, Time};
use crate::sqlite::excerpt;
use crate::time::{DAY, HOUR, MILLISECOND, MINUTE, SECOND, civil, digits, midnight};

pub(super) const SIGNATURES: &[Signature] = &[
    function("to_char", &[Time, Text], Text, "_format_time($1, $2)"),
    function("to_char", &[PlainTime, Text], Text, "_format_plain($1, $2)"),
    function("to_char", &[Date, Text], Text, "_format_time($1, $2)"),
    function("to_char", &[Interval, Text], Text, "_format_interval($1, $2)"),
    function("to_char", &[Clock, Text], Text, "_format_interval($1, $2)"),
    function("to_date", &[Text, Text], Date, "to_date($1, $2)"),
    function("to_timestamp", &[Text, Text], Time, "to_timestamp($1, $2)"),
];

/// A pattern comes before those that it begins with. Each can also be written in lower case. `IDDD` and `Y,YYY` are only
/// here so that they are refused, and not read as two patterns.
const PATTERNS: [&str; 47] = [
    "YYYY", "YYY", "YY", "Y,YYY", "Y", "MM", "DDD", "DD", "HH24", "HH12", "HH", "MI", "SSSSS", "SSSS", "SS",
    "MS", "US", "MONTH", "Month", "MON", "Mon", "DAY", "Day", "DY", "Dy", "D", "IYYY", "IYY", "IY", "IW",
    "IDDD", "ID", "Q", "WW", "W", "AM", "PM", "FF1", "FF2", "FF3", "FF4", "FF5", "FF6", "TZH", "TZM", "TZ",
    "OF",
];

const WEEKDAYS: [&str; 7] = ["Sunday", "Monday", "Tuesday", "Wednesday", "Thursday", "Friday", "Saturday"];

pub(super) fn register(db: &Connection, max_bytes: usize) -> rusqlite::Result<()> {
    for (name, source) in
        [("_format_time", Time), ("_format_plain", PlainTime), ("_format_interval", Interval)]
    {
        define(db, name, 2..=2, move |call| to_char(call, source, max_bytes))?;
    }
    define(db, "to_date", 2..=2, |call| date_text(read(string(call, 0)?, string(call, 1)?)?))?;
    define(db, "to_timestamp", 2..=2, |call| time_text(read(string(call, 0)?, string(call, 1)?)?))
}

enum FormatPart<'a> {
    Literal(&'a str),
    Pattern(Pattern<'a>),
}

struct Pattern<'a> {
    /// As it is in [`PATTERNS`].
    name: &'static str,
    is_lower_case: bool,
    /// False after the prefix `FM`.
    is_padded: bool,
    /// `TH`, `th` or nothing.
    ordinal: &'a str,
}

/// Splits the first part off a format that is not empty.
fn split_part(format: &str) -> Computed<(FormatPart<'_>, &str)> {
    if let Some(quoted) = format.strip_prefix('"')
        && let Some((literal, rest)) = quoted.split_once('"')
        && !literal.contains('\\')
    {
        return Ok((FormatPart::Literal(literal), rest));
    }
    let is_literal = |character: char| !character.is_ascii_alphabetic() && !matches!(character, '"' | '\\');
    let (literal, rest) = split_while(format, is_literal);
    if !literal.is_empty() {
        return Ok((FormatPart::Literal(literal), rest));
    }
    let text = format.strip_prefix("FM").or(format.strip_prefix("fm")).unwrap_or(format);
    for name in PATTERNS {
        let Some((written, rest)) = text.split_at_checked(name.len()) else { continue };
        let is_lower_case = written.bytes().eq(name.bytes().map(|byte| byte.to_ascii_lowercase()));
        if written == name || is_lower_case {
            let (ordinal, rest) =
                rest.split_at(if matches!(rest.get(..2), Some("TH" | "th")) { 2 } else { 0 });
            let is_padded = text.len() == format.len();
            return Ok((FormatPart::Pattern(Pattern { name, is_lower_case, is_padded, ordinal }), rest));
        }
    }
    let rest = excerpt(format);
    Err(format!(
        "a format has no pattern such as YYYY, MM, DD, HH24 or MI at {rest}; put other text in double quotes"
    )
    .into())
}

/// What a pattern stands for, and the width to which it is padded.
enum PatternValue {
    Number(i64, usize),
    /// The decimals of a second, which keep their zeros.
    Decimals(i64, usize),
    Word(&'static str, usize),
}

/// An empty format gives NULL, as in PostgreSQL.
fn to_char(call: &Context<'_>, source: SqlType, max_bytes: usize) -> Computed<Option<String>> {
    let mut format = string(call, 1)?;
    if format.is_empty() {
        return Ok(None);
    }
    let value =
        if source == Interval { interval(call, 0)? } else { SqlInterval::from_micros(time(call, 0)?) };
    let mut text = String::new();
    while !format.is_empty() {
        let (part, rest) = split_part(format)?;
        match part {
            FormatPart::Literal(literal) => text.push_str(literal),
            FormatPart::Pattern(pattern) => {
                let field = match source {
                    Interval => interval_value(pattern.name, value)?,
                    _ => time_value(pattern.name, value.micros, source == Time),
                };
                let Some(field) = field else {
                    return Err(format!("to_char cannot write {} for this {source}", pattern.name).into());
                };
                pattern.write(&field, &mut text)?;
            }
        }
        check_size(text.len(), max_bytes)?;
        format = rest;
    }
    Ok(Some(text))
}

impl Pattern<'_> {
    fn write(&self, value: &PatternValue, text: &mut String) -> Computed<()> {
        let start = text.len();
        let padding = |width: usize| if self.is_padded { width } else { 0 };
        match *value {
            PatternValue::Number(number, width) => {
                write!(text, "{number:0width$}", width = padding(width))?;
                let suffix = if self.ordinal.is_empty() { "" } else { ordinal_suffix(number) };
                text.push_str(suffix);
                if self.ordinal == "TH" {
                    text[start..].make_ascii_uppercase();
                }
            }
            _ if !self.ordinal.is_empty() => {
                return Err(format!("to_char: {} cannot follow {}", self.ordinal, self.name).into());
            }
            PatternValue::Word(..) if self.name == "OF" && !self.is_padded => text.push_str("+0"),
            PatternValue::Decimals(decimals, width) => write!(text, "{decimals:0width$}")?,
            PatternValue::Word(word, width) => {
                write!(text, "{word:width$}", width = padding(width))?;
                if self.is_lower_case {
                    text[start..].make_ascii_lowercase();
                } else if !self.name.ends_with(char::is_lowercase) {
                    text[start..].make_ascii_uppercase();
                }
            }
        }
        Ok(())
    }
}

fn ordinal_suffix(number: i64) -> &'static str {
    match (number % 100, number % 10) {
        (11..=13, _) => "th",
        (_, 1) => "st",
        (_, 2) => "nd",
        (_, 3) => "rd",
        _ => "th",
    }
}

fn time_value(pattern: &str, time: i64, has_zone: bool) -> Option<PatternValue> {
    use PatternValue::{Number, Word};
    let date = civil(time);
    let last_digits = |year: i16| Number(i64::from(year) % 10_i64.pow(pattern.len() as u32), pattern.len());
    let month = MONTHS[date.month() as usize - 1];
    let weekday = date.weekday().to_sunday_zero_offset();
    Some(match pattern {
        "YYYY" | "YYY" | "YY" | "Y" => last_digits(date.year()),
        "IYYY" | "IYY" | "IY" => last_digits(date.iso_week_date().year()),
        "Q" => Number((i64::from(date.month()) + 2) / 3, 1),
        "MM" => Number(date.month().into(), 2),
        "MONTH" | "Month" => Word(month, 9),
        "MON" | "Mon" => Word(&month[..3], 3),
        "IW" => Number(date.iso_week_date().week().into(), 2),
        "WW" => Number((i64::from(date.day_of_year()) + 6) / 7, 2),
        "W" => Number((i64::from(date.day()) + 6) / 7, 1),
        "DDD" => Number(date.day_of_year().into(), 3),
        "DD" => Number(date.day().into(), 2),
        "D" => Number(i64::from(weekday) + 1, 1),
        "ID" => Number(date.weekday().to_monday_one_offset().into(), 1),
        "DAY" | "Day" => Word(WEEKDAYS[weekday as usize], 9),
        "DY" | "Dy" => Word(&WEEKDAYS[weekday as usize][..3], 3),
        "TZ" if has_zone => Word("UTC", 3),
        "TZH" if has_zone => Word("+00", 3),
        "TZM" if has_zone => Word("00", 2),
        "OF" if has_zone => Word("+00", 3),
        _ => return clock_value(pattern, time.rem_euclid(DAY)),
    })
}

fn interval_value(pattern: &str, interval: SqlInterval) -> Computed<Option<PatternValue>> {
    if interval.days < 0 || interval.micros < 0 {
        return Err("to_char cannot write a negative interval; cast it to TEXT".into());
    }
    if pattern == "DD" {
        return Ok(Some(PatternValue::Number(interval.days.into(), 2)));
    }
    Ok(clock_value(pattern, interval.micros))
}

fn clock_value(pattern: &str, micros: i64) -> Option<PatternValue> {
    use PatternValue::{Decimals, Number, Word};
    let hour = micros / HOUR;
    Some(match pattern {
        "HH24" => Number(hour, 2),
        "HH12" | "HH" => Number((hour + 11) % 12 + 1, 2),
        "AM" | "PM" => Word(if hour % 24 < 12 { "AM" } else { "PM" }, 2),
        "MI" => Number(micros % HOUR / MINUTE, 2),
        "SS" => Number(micros % MINUTE / SECOND, 2),
        "SSSS" | "SSSSS" => Number(micros / SECOND, 1),
        "MS" => Decimals(micros % SECOND / MILLISECOND, 3),
        "US" => Decimals(micros % SECOND, 6),
        _ => {
            let width: u32 = pattern.strip_prefix("FF")?.parse().ok()?;
            Decimals(micros % SECOND / 10_i64.pow(6 - width), width as usize)
        }
    })
}

/// Reads a time that has exactly the format.
fn read(text: &str, format: &str) -> Computed<i64> {
    let mismatch = || refusal(text, &format!("is not a time in the format {}", excerpt(format)));
    // From the year down to the second.
    let mut fields: [Option<i64>; 6] = [None; 6];
    let (mut rest, mut parts) = (text, format);
    while !parts.is_empty() {
        let (part, later_parts) = split_part(parts)?;
        parts = later_parts;
        let pattern = match part {
            FormatPart::Pattern(pattern) => pattern,
            FormatPart::Literal(literal) => {
                // PostgreSQL would take a digit for a part of the number before it.
                if literal.contains(is_digit) {
                    return Err("a format for reading cannot contain digits".into());
                }
                let Some(after) = rest.strip_prefix(literal) else { return mismatch() };
                rest = after;
                continue;
            }
        };
        let Some((index, length)) = field_at(&pattern, rest) else {
            return Err("a format for reading can have YYYY, MM, Mon, Month, DD, HH24, MI and SS".into());
        };
        let Some((written, after)) = rest.split_at_checked(length) else { return mismatch() };
        let is_name = pattern.name.starts_with("MO") || pattern.name.starts_with("Mo");
        let value = if is_name { month_named(written, pattern.name.len() == 3) } else { digits(written) };
        if value.is_none() || fields[index].is_some() {
            return mismatch();
        }
        fields[index] = value;
        rest = after;
    }
    let [year, month, day, clock @ ..] = fields;
    let date = midnight(year.unwrap_or(0), month.unwrap_or(1), day.unwrap_or(1));
    match (date, clock.map(Option::unwrap_or_default), rest) {
        (Some(date), [hour @ ..24, minute @ ..60, second @ ..60], "") => {
            Ok(date + hour * HOUR + minute * MINUTE + second * SECOND)
        }
        _ => mismatch(),
    }
}

/// Which field of a time the pattern reads, and how many bytes of the text that has.
fn field_at(pattern: &Pattern<'_>, text: &str) -> Option<(usize, usize)> {
    if !pattern.is_padded || !pattern.ordinal.is_empty() {
        return None;
    }
    let (number, after) = split_while(text, is_digit);
    // A leading zero can be left out where no other field follows directly.
    let is_short = number.len() == 1 && !after.starts_with(char::is_alphabetic);
    let length = if is_short { 1 } else { 2 };
    Some(match pattern.name {
        "YYYY" => (0, 4),
        "MM" => (1, length),
        "MON" | "Mon" => (1, 3),
        "MONTH" | "Month" => (1, split_while(text, |character| character.is_ascii_alphabetic()).0.len()),
        "DD" => (2, length),
        "HH24" => (3, length),
        "MI" => (4, length),
        "SS" => (5, length),
        _ => return None,
    })
}

fn month_named(text: &str, is_abbreviated: bool) -> Option<i64> {
    let month = parse_month(text)?;
    let is_whole = MONTHS.iter().any(|name| name.eq_ignore_ascii_case(text));
    if is_abbreviated || is_whole { Some(month) } else { None }
}
