//! SQLite's date functions. [`super::modifiers`] reads their arguments.

use std::fmt::Write as _;

use rusqlite::Connection;

use super::input::refusal;
use super::modifiers::{JULIAN_EPOCH, ModifiedTime, written_time};
use super::{clock_text, date_text, time_text};
use crate::select::functions::signature::{Signature, function};
use crate::select::functions::{Computed, check_size, define, string};
use crate::select::types::SqlType::{Clock, Date, Double, Long, PlainTime, Text, Time};
use crate::time::{DAY, MILLISECOND, MINUTE, SECOND, civil};

/// `date` with one argument is PostgreSQL's cast. A number needs a modifier that says what it counts.
pub(super) const SIGNATURES: &[Signature] = &[
    function("date", &[], Date, "date()").extension(),
    function("date", &[Text, Text, Text], Date, "date($*)").variadic().extension(),
    function("date", &[Time, Text, Text], Date, "date($*)").variadic().extension(),
    function("date", &[Double, Text, Text], Date, "date($*)").variadic().extension(),
    function("time", &[], Clock, "time()").extension(),
    function("time", &[Text, Text], Clock, "time($*)").variadic().extension(),
    function("time", &[Time, Text], Clock, "time($*)").variadic().extension(),
    function("time", &[Double, Text, Text], Clock, "time($*)").variadic().extension(),
    function("datetime", &[], PlainTime, "datetime()").extension(),
    function("datetime", &[Text, Text], PlainTime, "datetime($*)").variadic().extension(),
    function("datetime", &[Time, Text], PlainTime, "datetime($*)").variadic().extension(),
    function("datetime", &[Double, Text, Text], PlainTime, "datetime($*)").variadic().extension(),
    function("julianday", &[], Double, "julianday()").extension(),
    function("julianday", &[Text, Text], Double, "julianday($*)").variadic().extension(),
    function("julianday", &[Time, Text], Double, "julianday($*)").variadic().extension(),
    function("julianday", &[Double, Text, Text], Double, "julianday($*)").variadic().extension(),
    function("unixepoch", &[], Long, "unixepoch()").extension(),
    function("unixepoch", &[Text, Text], Long, "unixepoch($*)").variadic().extension(),
    function("unixepoch", &[Time, Text], Long, "unixepoch($*)").variadic().extension(),
    function("unixepoch", &[Double, Text, Text], Long, "unixepoch($*)").variadic().extension(),
    function("strftime", &[Text], Text, "strftime($1)").extension(),
    function("strftime", &[Text, Text, Text], Text, "strftime($*)").variadic().extension(),
    function("strftime", &[Text, Time, Text], Text, "strftime($*)").variadic().extension(),
    function("strftime", &[Text, Double, Text, Text], Text, "strftime($*)").variadic().extension(),
    function("timediff", &[Text, Text], Text, "timediff(_sqlite_time($1), _sqlite_time($2))").extension(),
    function("timediff", &[Time, Time], Text, "timediff(_sqlite_time($1), _sqlite_time($2))").extension(),
];

pub(super) fn register(db: &Connection, now: i64, max_bytes: usize) -> rusqlite::Result<()> {
    define(db, "date", -1..=-1, move |call| date_text(ModifiedTime::read(call, 0, now)?.time))?;
    define(db, "time", -1..=-1, move |call| {
        Ok(clock_text(printed(&ModifiedTime::read(call, 0, now)?).rem_euclid(DAY)))
    })?;
    define(db, "datetime", -1..=-1, move |call| time_text(printed(&ModifiedTime::read(call, 0, now)?)))?;
    define(db, "julianday", -1..=-1, move |call| Ok(julian_day(ModifiedTime::read(call, 0, now)?.time)))?;
    define(db, "unixepoch", -1..=-1, move |call| {
        let modified = ModifiedTime::read(call, 0, now)?;
        if modified.has_subseconds {
            return Err("the result is in whole seconds; for decimals, use extract(epoch FROM time)".into());
        }
        Ok(modified.time.div_euclid(SECOND))
    })?;
    define(db, "strftime", -1..=-1, move |call| {
        strftime(string(call, 0)?, &ModifiedTime::read(call, 1, now)?, max_bytes)
    })?;
    define(db, "_sqlite_time", 1..=1, move |call| time_text(written_time(call, 0, now)?))
}

/// The time without its decimals, unless a modifier asked for them.
fn printed(modified: &ModifiedTime) -> i64 {
    if modified.has_subseconds { modified.time } else { modified.time - modified.time.rem_euclid(SECOND) }
}

fn julian_day(time: i64) -> f64 {
    ((time + JULIAN_EPOCH) / MILLISECOND) as f64 / (DAY / MILLISECOND) as f64
}

fn strftime(format: &str, modified: &ModifiedTime, max_bytes: usize) -> Computed<String> {
    const INVALID: &str = "is not a format such as '%Y-%m-%d'";
    if !format.contains('%') {
        return refusal(format, INVALID);
    }
    let time = modified.time;
    let date = civil(time);
    let (year, month, day) = (date.year(), date.month(), date.day());
    let (hour, minute, second) = (date.hour(), date.minute(), date.second());
    let hour_of_12 = (hour + 11) % 12 + 1;
    // The days before the year's first Sunday or Monday are week 0.
    let week = |weekday: i8| (date.day_of_year() + 6 - i16::from(weekday)) / 7;
    let mut text = String::new();
    let mut characters = format.chars();
    while let Some(character) = characters.next() {
        if character != '%' {
            text.push(character);
            continue;
        }
        match characters.next() {
            Some('Y') => write!(text, "{year:04}"),
            Some('m') => write!(text, "{month:02}"),
            Some('d') => write!(text, "{day:02}"),
            Some('e') => write!(text, "{day:2}"),
            Some('F') => write!(text, "{year:04}-{month:02}-{day:02}"),
            Some('H') => write!(text, "{hour:02}"),
            Some('k') => write!(text, "{hour:2}"),
            Some('I') => write!(text, "{hour_of_12:02}"),
            Some('l') => write!(text, "{hour_of_12:2}"),
            Some('p') => text.write_str(if hour < 12 { "AM" } else { "PM" }),
            Some('P') => text.write_str(if hour < 12 { "am" } else { "pm" }),
            Some('M') => write!(text, "{minute:02}"),
            Some('S') => write!(text, "{second:02}"),
            Some('f') => write!(text, "{:06.3}", time.rem_euclid(MINUTE) as f64 / 1e6),
            Some('R') => write!(text, "{hour:02}:{minute:02}"),
            Some('T') => write!(text, "{hour:02}:{minute:02}:{second:02}"),
            Some('j') => write!(text, "{:03}", date.day_of_year()),
            Some('w') => write!(text, "{}", date.weekday().to_sunday_zero_offset()),
            Some('u') => write!(text, "{}", date.weekday().to_monday_one_offset()),
            Some('U') => write!(text, "{:02}", week(date.weekday().to_sunday_zero_offset())),
            Some('W') => write!(text, "{:02}", week(date.weekday().to_monday_zero_offset())),
            Some('V') => write!(text, "{:02}", date.iso_week_date().week()),
            Some('G') => write!(text, "{:04}", date.iso_week_date().year()),
            Some('g') => write!(text, "{:02}", date.iso_week_date().year() % 100),
            Some('s') if modified.has_subseconds => write!(text, "{:.3}", time as f64 / 1e6),
            Some('s') => write!(text, "{}", time.div_euclid(SECOND)),
            Some('J') => {
                text.write_str(format!("{:.9}", julian_day(time)).trim_end_matches('0').trim_end_matches('.'))
            }
            Some('%') => text.write_char('%'),
            _ => return refusal(format, INVALID),
        }?;
        check_size(text.len(), max_bytes)?;
    }
    Ok(text)
}
