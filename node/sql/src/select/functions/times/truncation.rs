//! `date_trunc` and `date_bin`.

use rusqlite::Connection;
use rusqlite::functions::Context;

use super::operators::fixed_length;
use super::unit::{CENTURY, DECADE, MILLENNIUM, TimeUnit, WEEK};
use super::zones::postgres_zone;
use super::{OUT_OF_RANGE, in_range, interval, time, time_text};
use crate::interval::SqlInterval;
use crate::select::functions::signature::{Signature, function};
use crate::select::functions::{Computed, define, string};
use crate::select::types::SqlType::{Date, Interval, PlainTime, Text, Time};
use crate::sqlite::excerpt;
use crate::time::{DAY, civil, midnight};

/// PostgreSQL reads a date as a time with a zone here.
pub(super) const SIGNATURES: &[Signature] = &[
    function("date_trunc", &[Text, Time], Time, "date_trunc($1, $2)"),
    function("date_trunc", &[Text, PlainTime], PlainTime, "date_trunc($1, $2)"),
    function("date_trunc", &[Text, Date], Time, "date_trunc($1, $2)"),
    function("date_trunc", &[Text, Interval], Interval, "_interval_trunc($1, $2)"),
    function("date_trunc", &[Text, Time, Text], Time, "date_trunc($1, $2, $3)"),
    function("date_bin", &[Interval, Time, Time], Time, "date_bin($1, $2, $3)"),
    function("date_bin", &[Interval, PlainTime, PlainTime], PlainTime, "date_bin($1, $2, $3)"),
    function("date_bin", &[Interval, Date, Date], Time, "date_bin($1, $2, $3)"),
];

/// January 5, 1970.
const A_MONDAY: i64 = 4 * DAY;

pub(super) fn register(db: &Connection) -> rusqlite::Result<()> {
    define(db, "date_trunc", 2..=2, |call| time_text(truncate(time(call, 1)?, unit(call)?)?))?;
    define(db, "date_trunc", 3..=3, truncate_in_zone)?;
    define(db, "_interval_trunc", 2..=2, |call| truncate_interval(interval(call, 1)?, unit(call)?))?;
    define(db, "date_bin", 3..=3, bin)
}

fn unit(call: &Context<'_>) -> Computed<TimeUnit> {
    let name = string(call, 0)?;
    TimeUnit::named(name)
        .ok_or_else(|| format!("{} is not a unit such as 'month', 'week' or 'hour'", excerpt(name)).into())
}

pub(super) fn truncate(time: i64, unit: TimeUnit) -> Computed<i64> {
    let months = match unit {
        TimeUnit::Fixed(length) => return Ok(time - (time - A_MONDAY).rem_euclid(length)),
        TimeUnit::Months(months) => i64::from(months),
    };
    let date = civil(time);
    let (year, month) = (i64::from(date.year()), i64::from(date.month()));
    let (year, month) = match unit {
        // The first century began with the year 1.
        CENTURY | MILLENNIUM => (year - (year - 1) % (months / 12), 1),
        DECADE => (year - year % 10, 1),
        _ => (year, month - (month - 1) % months),
    };
    Ok(midnight(year, month, 1).ok_or(OUT_OF_RANGE)?)
}

fn truncate_in_zone(call: &Context<'_>) -> Computed<String> {
    let (unit, time, zone) = (unit(call)?, time(call, 1)?, postgres_zone(string(call, 2)?)?);
    let offset = zone.offset(time);
    let start = truncate(in_range(time + offset)?, unit)?;
    time_text(if unit.follows_clocks() { zone.last_instant(start) } else { start - offset })
}

fn truncate_interval(interval: SqlInterval, unit: TimeUnit) -> Computed<String> {
    let SqlInterval { months, micros, .. } = interval;
    let truncated = match unit {
        TimeUnit::Months(length) => SqlInterval { months: months - months % length, days: 0, micros: 0 },
        TimeUnit::Fixed(WEEK) => return Err("date_trunc: an interval has no weeks".into()),
        TimeUnit::Fixed(DAY) => SqlInterval { micros: 0, ..interval },
        TimeUnit::Fixed(length) => SqlInterval { micros: micros - micros % length, ..interval },
    };
    Ok(truncated.to_string())
}

fn bin(call: &Context<'_>) -> Computed<String> {
    let (length, time, origin) = (fixed_length(interval(call, 0)?)?, time(call, 1)?, time(call, 2)?);
    if length <= 0 {
        return Err("the interval must be positive".into());
    }
    time_text(time.saturating_sub((time - origin).rem_euclid(length)))
}
