//! Casts among text, dates, times, times of day and intervals.

use rusqlite::Connection;
use rusqlite::functions::Context;

use super::input::{WrittenTime, refusal, time_of_day};
use super::interval_input::parse_interval;
use super::{YEAR_2000, clock_text, date_text, interval, time, time_text};
use crate::select::functions::signature::{Signature, cast, function};
use crate::select::functions::{Computed, define, integer, string};
use crate::select::types::SqlType::{Clock, Date, Interval, Long, PlainTime, Text, Time};
use crate::time::{DAY, plain_text, start_of_day};

pub(super) const SIGNATURES: &[Signature] = &[
    cast("text", &[Date], Text, "$1"),
    cast("text", &[PlainTime], Text, "_plain_text($1)"),
    cast("text", &[Time], Text, "_plain_text($1) || '+00'"),
    cast("text", &[Clock], Text, "$1"),
    cast("text", &[Interval], Text, "$1"),
    cast("date", &[Text], Date, "_read_date($1)"),
    cast("date", &[Date], Date, "$1"),
    cast("date", &[PlainTime], Date, "substr($1, 1, 10)"),
    cast("date", &[Time], Date, "substr($1, 1, 10)"),
    function("date", &[Text], Date, "_read_date($1)"),
    function("date", &[Date], Date, "$1"),
    function("date", &[PlainTime], Date, "substr($1, 1, 10)"),
    function("date", &[Time], Date, "substr($1, 1, 10)"),
    cast("timestamp", &[Text], PlainTime, "_read_plain_time($1)"),
    cast("timestamp", &[Date], PlainTime, "$1 || 'T00:00:00.000Z'"),
    cast("timestamp", &[PlainTime], PlainTime, "$1"),
    cast("timestamp", &[Time], PlainTime, "$1"),
    cast("timestamp", &[Text, Long], PlainTime, "_round_time(_read_plain_time($1), $2)"),
    cast("timestamp", &[Date, Long], PlainTime, "_round_time($1, $2)"),
    cast("timestamp", &[PlainTime, Long], PlainTime, "_round_time($1, $2)"),
    cast("timestamp", &[Time, Long], PlainTime, "_round_time($1, $2)"),
    cast("timestamptz", &[Text], Time, "_read_time($1)"),
    cast("timestamptz", &[Date], Time, "$1 || 'T00:00:00.000Z'"),
    cast("timestamptz", &[PlainTime], Time, "$1"),
    cast("timestamptz", &[Time], Time, "$1"),
    cast("timestamptz", &[Text, Long], Time, "_round_time(_read_time($1), $2)"),
    cast("timestamptz", &[Date, Long], Time, "_round_time($1, $2)"),
    cast("timestamptz", &[PlainTime, Long], Time, "_round_time($1, $2)"),
    cast("timestamptz", &[Time, Long], Time, "_round_time($1, $2)"),
    cast("time", &[Text], Clock, "_read_clock($1)"),
    cast("time", &[PlainTime], Clock, "substr(_plain_text($1), 12)"),
    cast("time", &[Time], Clock, "substr(_plain_text($1), 12)"),
    cast("time", &[Clock], Clock, "$1"),
    cast("time", &[Interval], Clock, "_clock_plus('00:00:00', $1)"),
    cast("time", &[Text, Long], Clock, "_round_clock(_read_clock($1), $2)"),
    cast("time", &[PlainTime, Long], Clock, "_round_clock(substr(_plain_text($1), 12), $2)"),
    cast("time", &[Time, Long], Clock, "_round_clock(substr(_plain_text($1), 12), $2)"),
    cast("time", &[Clock, Long], Clock, "_round_clock($1, $2)"),
    cast("interval", &[Text], Interval, "_read_interval($1)"),
    cast("interval", &[Clock], Interval, "$1"),
    cast("interval", &[Interval], Interval, "$1"),
];

pub(super) fn register(db: &Connection, now: i64) -> rusqlite::Result<()> {
    define(db, "_plain_text", 1..=1, |call| Ok(plain_text(string(call, 0)?)))?;
    define(db, "_time_json", 2..=2, |call| {
        let offset = if integer(call, 1)? == 0 { "" } else { "+00:00" };
        Ok(format!("\"{}{offset}\"", plain_text(string(call, 0)?).replace(' ', "T")))
    })?;
    define(db, "_read_time", 1..=1, move |call| time_text(written(string(call, 0)?, now)?.instant(None)?))?;
    define(db, "_read_plain_time", 1..=1, move |call| {
        time_text(without_offset(string(call, 0)?, now)?.local())
    })?;
    define(db, "_read_date", 1..=1, move |call| read_date(string(call, 0)?, now))?;
    define(db, "_read_clock", 1..=1, move |call| Ok(clock_text(read_clock(string(call, 0)?, now)?)))?;
    define(db, "_read_interval", 1..=1, |call| Ok(parse_interval(string(call, 0)?)?.to_string()))?;
    define(db, "_round_time", 2..=2, |call| time_text(YEAR_2000 + round(time(call, 0)? - YEAR_2000, call)?))?;
    define(db, "_round_clock", 2..=2, |call| Ok(clock_text(round(interval(call, 0)?.micros, call)?)))
}

/// Also takes PostgreSQL's words for the current time and for the start of 1970.
fn written(text: &str, now: i64) -> Computed<WrittenTime<'_>> {
    for (word, time) in [("now", now), ("epoch", 0)] {
        if text.eq_ignore_ascii_case(word) {
            return Ok(WrittenTime::at(text, time));
        }
    }
    WrittenTime::parse(text)
}

/// PostgreSQL would drop the offset, and so give another time than the writer meant.
fn without_offset(text: &str, now: i64) -> Computed<WrittenTime<'_>> {
    let time = written(text, now)?;
    if time.instant(None)? != time.local() {
        return refusal(
            text,
            "has an offset, which a time without a zone would lose; cast it to TIMESTAMPTZ",
        );
    }
    Ok(time)
}

/// PostgreSQL takes the date as it is written, and SQLite the date in UTC.
fn read_date(text: &str, now: i64) -> Computed<String> {
    let time = written(text, now)?;
    if start_of_day(time.instant(None)?) != start_of_day(time.local()) {
        return refusal(
            text,
            "is on another day in UTC; cast it to TIMESTAMPTZ first, or give only the date",
        );
    }
    date_text(time.day)
}

fn read_clock(text: &str, now: i64) -> Computed<i64> {
    if let Some(clock) = time_of_day(text) {
        return Ok(clock);
    }
    if text.eq_ignore_ascii_case("now") {
        return Ok(now.rem_euclid(DAY));
    }
    if !text.contains(':') || WrittenTime::parse(text).is_err() {
        return refusal(text, "is not a time of day such as '14:05'");
    }
    Ok(without_offset(text, now)?.clock)
}

/// Rounds half away from zero, to as many decimals of a second as the second argument says.
fn round(micros: i64, call: &Context<'_>) -> Computed<i64> {
    let decimals @ 0..=6 = integer(call, 1)? else { return Err("a time has 0 to 6 decimals".into()) };
    let step = 10_i64.pow(6 - decimals as u32);
    Ok((micros.abs() + step / 2) / step * step * micros.signum())
}
