//! Parses dates and times in common formats. The text is first converted to ISO 8601, the format that the container
//! family parses.

use std::borrow::Cow;
use std::str::FromStr;

use jiff::tz::{AmbiguousOffset, Offset, TimeZone};
use txfamilies::container::timestamp;

use crate::number::{is_digits, narrowed};

const INVALID: &str = "is not a TIMESTAMP such as 2024-12-31 14:05";
const NUMBER: &str = "is not a TIMESTAMP, but a number; add --dates ymd for 20241231, --dates epoch-s or epoch-ms for \
    seconds or milliseconds since 1970, or --dates excel for a spreadsheet's count of days";
pub(crate) const TWICE: &str =
    "occurs twice in this time zone; add --times-in-order, or append its offset, such as +01:00";
const TOO_PRECISE: &str = "is more precise than a millisecond; add --truncate-times";
/// In English, German, French, Spanish, Italian, Dutch and Portuguese, without accents.
const MONTHS: [&str; 12] = [
    "january januar janner janvier enero gennaio januari janeiro",
    "february februar fevrier febrero febbraio februari fevereiro",
    "march marz maerz mrz mars marzo maart mrt marco",
    "april avril abril aprile",
    "may mai mayo maggio mei maio",
    "june juni juin junio giugno junho",
    "july juli juillet julio luglio julho",
    "august aout agosto augustus",
    "september septembre septiembre settembre setembro",
    "october oktober octobre octubre ottobre outubro",
    "november novembre noviembre novembro",
    "december dezember decembre diciembre dicembre dezembro",
];
const WEEKDAYS: &str = "monday tuesday wednesday thursday friday saturday sunday \
    montag dienstag mittwoch donnerstag freitag samstag sonntag";
pub(crate) const DAY_MS: i64 = 86_400_000;
/// 1970-01-01 in a spreadsheet's count of days.
const EXCEL_1970: f64 = 25_569.0;

/// The order of day, month and year, or the unit of times that are written as one number.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DateOrder {
    Dmy,
    Mdy,
    Ymd,
    EpochSeconds,
    EpochMilliseconds,
    ExcelDays,
}

#[derive(Clone, Debug)]
pub struct LocalZone(TimeZone);

#[derive(Clone, Debug, Default)]
pub struct TimeOptions {
    /// Times that are one number, and dates such as `10/11/12`, any part of which could be the year, are accepted only
    /// if this is set.
    pub order: Option<DateOrder>,
    /// The time zone for times that do not specify one. The default is UTC.
    pub zone: Option<LocalZone>,
    /// Whether times that are more precise than a millisecond are truncated instead of refused.
    pub truncates: bool,
}

impl TimeOptions {
    /// Returns the earliest and the latest instant that the text can mean, in milliseconds since 1970. They differ in
    /// the hour that is repeated when the clocks go back. An error is a phrase such as "has a two-digit year", which
    /// the caller prints after the invalid text.
    pub(crate) fn instants(&self, text: &str, detected: DateOrder) -> Result<[i64; 2], &'static str> {
        if text.ends_with('Z')
            && let Some(ms) = timestamp::parse(text)
        {
            return Ok([ms; 2]);
        }
        let text = narrowed(text);
        let (whole, fraction) = text.split_once(['.', ',']).unwrap_or((&text, ""));
        let digits = whole.strip_prefix('-').unwrap_or(whole);
        let is_number = !digits.is_empty() && is_digits(digits) && is_digits(fraction);
        let text = match self.order {
            Some(DateOrder::EpochSeconds) if is_number => return self.since_1970(whole, fraction, 3),
            Some(DateOrder::EpochMilliseconds) if is_number => return self.since_1970(whole, fraction, 0),
            Some(DateOrder::ExcelDays) if is_number => excel_time(whole, fraction).ok_or(INVALID)?.into(),
            _ => with_separators(&text, self.given_order()),
        };
        let (date, time) = split(&text);
        let date = self.iso_date(date, self.given_order().unwrap_or(detected));
        let date = date.map_err(|problem| if is_number { NUMBER } else { problem })?;
        let time = time.to_ascii_uppercase().replace(".M.", "M");
        let (clock, offset) = self.iso_clock(&time)?;
        let iso = format!("{date}T{clock}{offset}");
        let ms = timestamp::parse(&iso).ok_or(INVALID)?;
        if is_number && !is_of_our_times(ms) {
            return Err(
                "is not between 1800 and 2200 in this format; check --dates, or add --notation COLUMN=FORMAT",
            );
        }
        match &self.zone {
            Some(zone) if offset.is_empty() => Ok(zone.offsets_ms(&iso)?.map(|offset| ms - offset)),
            _ => Ok([ms; 2]),
        }
    }

    /// The order of day, month and year, if the user has given one.
    pub(crate) fn given_order(&self) -> Option<DateOrder> {
        self.order.filter(|order| matches!(order, DateOrder::Dmy | DateOrder::Mdy | DateOrder::Ymd))
    }

    /// Parses the date part of `text` and ignores the time. `order` gives the order of day, month and year.
    pub(crate) fn day(&self, text: &str, order: DateOrder) -> Option<i64> {
        let text = narrowed(text);
        timestamp::parse(&self.iso_date(split(&with_separators(&text, None)).0, order).ok()?)
    }

    /// `places` is the number of decimals that make a millisecond.
    fn since_1970(&self, whole: &str, fraction: &str, places: usize) -> Result<[i64; 2], &'static str> {
        let (kept, finer) = fraction.split_at(fraction.len().min(places));
        self.check_finer(finer)?;
        let ms = format!("{whole}{kept:0<places$}").parse().ok().filter(|ms| timestamp::RANGE.contains(ms));
        ms.map(|ms| [ms; 2]).ok_or("is not within the years 1 to 9999; check the unit in --dates")
    }

    fn check_finer(&self, digits: &str) -> Result<(), &'static str> {
        if self.truncates || digits.bytes().all(|digit| digit == b'0') { Ok(()) } else { Err(TOO_PRECISE) }
    }

    fn iso_date(&self, date: &str, order: DateOrder) -> Result<String, &'static str> {
        let parts = date.split(|it: char| "-/.,年月日".contains(it) || it.is_whitespace());
        let parts: Vec<&str> =
            parts.filter(|part| !["", "de", "of", "at", "um"].contains(part)).map(without_ordinal).collect();
        let (first, second, third) = match parts[..] {
            [first, second, third] => (first, second, third),
            [weekday, first, second, third] if weekday.len() > 1 && abbreviates(weekday, WEEKDAYS) => {
                (first, second, third)
            }
            _ => return Err(INVALID),
        };
        let (year, month, day) = match order {
            _ if !is_digits(first) => (third, first, second),
            _ if first.len() == 4 => (first, second, third),
            DateOrder::Ymd => (first, second, third),
            DateOrder::Mdy if is_digits(second) => (third, first, second),
            _ => (third, second, first),
        };
        let has_month_name = !is_digits(month);
        let month = month_number(month).ok_or(INVALID)?;
        let century = match year.len() {
            2 if self.given_order().is_none() && !has_month_name => {
                return Err("has a two-digit year; add --dates dmy, mdy or ymd");
            }
            // Spreadsheets write `26-May-11`. They and POSIX disagree about the century of these years.
            2 if self.given_order().is_none() && ("30".."69").contains(&year) => {
                return Err(
                    "may be in either century; write its year in full, or add --dates dmy for a year after 2000",
                );
            }
            // Choose the century as POSIX does: two-digit years stand for 1969 to 2068.
            2 if year < "69" => "20",
            2 => "19",
            _ => "",
        };
        Ok(format!("{century}{year}-{month:02}-{day:0>2}"))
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
        self.check_finer(finer)?;
        let zone = zone.trim();
        let offset = match (zone, zone.strip_prefix("UTC").or(zone.strip_prefix("GMT")).unwrap_or(zone)) {
            ("" | "UHR", _) => "",
            (_, "" | "Z") => "Z",
            (_, offset) if offset.starts_with(['+', '-']) => offset,
            _ if zone.len() > 2 && zone.bytes().all(|letter| letter.is_ascii_uppercase()) => {
                return Err(
                    "is not a TIMESTAMP, because names of zones are ambiguous; write an offset such as +01:00",
                );
            }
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

/// Whether the text begins with a date of our times, in any order of day, month and year.
pub(crate) fn looks_like_time(text: &str) -> bool {
    let lenient = TimeOptions { order: Some(DateOrder::Dmy), ..TimeOptions::default() };
    let mut days =
        [DateOrder::Dmy, DateOrder::Mdy, DateOrder::Ymd].into_iter().filter_map(|it| lenient.day(text, it));
    text.len() < 100 && text.contains(char::is_numeric) && days.any(is_of_our_times)
}

/// Whether the time is between 1800 and 2200, or in the year 9999, which stands for "never".
fn is_of_our_times(ms: i64) -> bool {
    matches!(ms.div_euclid(DAY_MS), -62_091..84_006 | 2_932_532..)
}

/// Inserts the separators into `20241231` and `20241231T140500Z`. Without the `T`, the text could be any number, so the
/// user must give the order.
fn with_separators(text: &str, order: Option<DateOrder>) -> Cow<'_, str> {
    let leading_digits = |text: &str| text.bytes().take_while(u8::is_ascii_digit).count();
    let (first, second) = match (leading_digits(text), order) {
        (8 | 14, Some(DateOrder::Ymd)) => (4, 6),
        (8, _) if text[8..].starts_with('T') => (4, 6),
        (8 | 14, Some(_)) => (2, 4),
        _ => return text.into(),
    };
    let date = [&text[..first], &text[first..second], &text[second..8]].join("-");
    let time = text[8..].trim_start_matches(['T', ' ', '_', '-']);
    match leading_digits(time) {
        4 => format!("{date} {}:{}", &time[..2], &time[2..]),
        6 => format!("{date} {}:{}:{}", &time[..2], &time[2..4], &time[4..]),
        _ => format!("{date} {time}"),
    }
    .into()
}

/// Converts a spreadsheet's count of days to a local time. Its few decimals are rounded to a second. Spreadsheets
/// disagree about the first 60 days.
fn excel_time(whole: &str, fraction: &str) -> Option<String> {
    let days: f64 =
        format!("{whole}.{fraction}").parse().ok().filter(|days| (61.0..2_958_466.0).contains(days))?;
    let seconds = f64::round((days - EXCEL_1970) * 86_400.0) as i64;
    Some(timestamp::format(seconds * 1000).replace('Z', ""))
}

fn without_ordinal(part: &str) -> &str {
    let day = ["st", "nd", "rd", "th", "er"].iter().find_map(|suffix| part.strip_suffix(suffix));
    day.filter(|day| matches!(day.len(), 1..=2) && is_digits(day)).unwrap_or(part)
}

fn month_number(month: &str) -> Option<usize> {
    if month.len() < 3 {
        return month.parse().ok();
    }
    if month.starts_with(|letter: char| letter.is_ascii_digit()) {
        return None;
    }
    let mut numbers =
        (1..).zip(MONTHS).filter(|(_, names)| abbreviates(month, names)).map(|(number, _)| number);
    numbers.next().filter(|_| numbers.next().is_none())
}

fn abbreviates(word: &str, names: &str) -> bool {
    let word = deunicode::deunicode(word).to_ascii_lowercase();
    !word.is_empty() && names.split(' ').any(|name| name.starts_with(&word))
}

impl LocalZone {
    fn offsets_ms(&self, local: &str) -> Result<[i64; 2], &'static str> {
        let ms = |offset: Offset| i64::from(offset.seconds()) * 1000;
        match self.0.to_ambiguous_timestamp(local.parse().map_err(|_| INVALID)?).offset() {
            AmbiguousOffset::Unambiguous { offset } => Ok([ms(offset); 2]),
            AmbiguousOffset::Gap { .. } => {
                Err("does not exist in this time zone, because the clocks went forward")
            }
            AmbiguousOffset::Fold { before, after } => Ok([before, after].map(ms)),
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
            "epoch-s" => Ok(Self::EpochSeconds),
            "epoch-ms" => Ok(Self::EpochMilliseconds),
            "excel" => Ok(Self::ExcelDays),
            _ => Err("expected dmy, mdy, ymd, epoch-s, epoch-ms or excel"),
        }
    }
}
