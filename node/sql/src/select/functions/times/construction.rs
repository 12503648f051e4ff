//! The current time, times that are made from numbers, and series.

use std::fmt::{Display, Write as _};

use rusqlite::Connection;
use rusqlite::functions::Context;

use super::zones::postgres_zone;
use super::{OUT_OF_RANGE, YEAR_2000, clock_text, date_text, interval, real, time, time_text};
use crate::interval::whole_part;
use crate::select::functions::signature::{Signature, function, table};
use crate::select::functions::{Computed, check_size, define, integer, string};
use crate::select::types::SqlType::{Clock, Date, Double, Integer, Interval, Long, PlainTime, Text, Time};
use crate::time::{HOUR, MILLISECOND, MINUTE, SECOND, midnight};

pub(super) const SIGNATURES: &[Signature] = &[
    function("now", &[], Time, "now()"),
    function("current_timestamp", &[], Time, "now()"),
    function("transaction_timestamp", &[], Time, "now()"),
    function("statement_timestamp", &[], Time, "now()"),
    function("localtimestamp", &[], PlainTime, "now()"),
    function("current_date", &[], Date, "substr(now(), 1, 10)"),
    function("localtime", &[], Clock, "_read_clock('now')"),
    function("current_time", &[], Clock, "_read_clock('now')").extension(),
    function("block_time", &[], Time, "block_time()").extension(),
    function("to_timestamp", &[Double], Time, "to_timestamp($1)"),
    function("make_date", &[Long, Long, Long], Date, "make_date($*)"),
    function("make_time", &[Long, Long, Double], Clock, "make_time($*)"),
    function("make_timestamp", &[Long, Long, Long, Long, Long, Double], PlainTime, "make_timestamp($*)"),
    function("make_timestamptz", &[Long, Long, Long, Long, Long, Double], Time, "make_timestamptz($*)"),
    function("make_timestamptz", &[Long, Long, Long, Long, Long, Double, Text], Time, "make_timestamptz($*)"),
    table("generate_series", &[Integer, Integer], None, Integer, "_number_series($1, $2, 1)"),
    table("generate_series", &[Long, Long], None, Long, "_number_series($1, $2, 1)"),
    table("generate_series", &[Integer, Integer, Integer], None, Integer, "_number_series($*)"),
    table("generate_series", &[Long, Long, Long], None, Long, "_number_series($*)"),
    table("generate_series", &[Time, Time, Interval], None, Time, "_time_series($*)"),
    table("generate_series", &[PlainTime, PlainTime, Interval], None, PlainTime, "_time_series($*)"),
    table("generate_series", &[Date, Date, Interval], None, Time, "_time_series($*)"),
];

const ZERO_STEP: &str = "generate_series: the step cannot be zero";

pub(super) fn register(
    db: &Connection,
    now: i64,
    block_time_ms: u64,
    max_bytes: usize,
) -> rusqlite::Result<()> {
    let block_time = block_time_ms.cast_signed().saturating_mul(MILLISECOND);
    define(db, "now", 0..=0, move |_| time_text(now))?;
    define(db, "block_time", 0..=0, move |_| time_text(block_time))?;
    define(db, "to_timestamp", 1..=1, |call| {
        let since_2000 = (real(call, 0)? - (YEAR_2000 / SECOND) as f64) * 1e6;
        time_text(whole_part(since_2000.round_ties_even()).ok_or(OUT_OF_RANGE)?.saturating_add(YEAR_2000))
    })?;
    define(db, "make_date", 3..=3, |call| date_text(make_date(call)?))?;
    define(db, "make_time", 3..=3, |call| Ok(clock_text(make_clock(call, 0)?)))?;
    for name in ["make_timestamp", "make_timestamptz"] {
        define(db, name, 6..=6, |call| time_text(make_date(call)? + make_clock(call, 3)?))?;
    }
    define(db, "make_timestamptz", 7..=7, |call| {
        time_text(postgres_zone(string(call, 6)?)?.last_instant(make_date(call)? + make_clock(call, 3)?))
    })?;
    define(db, "_number_series", 3..=3, move |call| number_series(call, max_bytes))?;
    define(db, "_time_series", 3..=3, move |call| time_series(call, max_bytes))
}

fn make_date(call: &Context<'_>) -> Computed<i64> {
    let (year, month, day) = (integer(call, 0)?, integer(call, 1)?, integer(call, 2)?);
    midnight(year, month, day)
        .ok_or_else(|| format!("{year}-{month:02}-{day:02} is not a date of the years 1 to 9999").into())
}

/// Takes the hour, the minute and the seconds, from the argument at `first` on.
fn make_clock(call: &Context<'_>, first: usize) -> Computed<i64> {
    let (hour, minute, seconds) = (integer(call, first)?, integer(call, first + 1)?, real(call, first + 2)?);
    if !(0..24).contains(&hour) || !(0..60).contains(&minute) || !(0.0..60.0).contains(&seconds) {
        return Err(format!("{hour}:{minute:02}:{seconds:02} is not a time of day").into());
    }
    Ok(hour * HOUR + minute * MINUTE + (seconds * 1e6).round_ties_even() as i64)
}

fn number_series(call: &Context<'_>, max_bytes: usize) -> Computed<String> {
    let (mut number, end, step) = (integer(call, 0)?, integer(call, 1)?, integer(call, 2)?);
    if step == 0 {
        return Err(ZERO_STEP.into());
    }
    // Each step takes at least a digit and a comma.
    let steps = (i128::from(end) - i128::from(number)) / i128::from(step);
    check_size(usize::try_from(steps.max(0) * 2).unwrap_or(usize::MAX), max_bytes)?;
    let mut series = JsonSeries::new(max_bytes);
    while number.cmp(&end) != step.cmp(&0) {
        series.push(number)?;
        let Some(next) = number.checked_add(step) else { break };
        number = next;
    }
    Ok(series.finish())
}

/// As in PostgreSQL, each time is computed from the one before, so a monthly series stays on the 29th after February.
fn time_series(call: &Context<'_>, max_bytes: usize) -> Computed<String> {
    let (mut current, end, step) = (time(call, 0)?, time(call, 1)?, interval(call, 2)?);
    if step.length() == 0 {
        return Err(ZERO_STEP.into());
    }
    let mut series = JsonSeries::new(max_bytes);
    while current.cmp(&end) != step.length().cmp(&0) {
        series.push(format_args!("\"{}\"", time_text(current)?))?;
        current = step.after(current).ok_or(OUT_OF_RANGE)?;
    }
    Ok(series.finish())
}

/// A JSON array that fails as soon as it outgrows the limit.
struct JsonSeries {
    text: String,
    max_bytes: usize,
}

impl JsonSeries {
    fn new(max_bytes: usize) -> Self {
        Self { text: "[".to_owned(), max_bytes }
    }

    fn push(&mut self, member: impl Display) -> Computed<()> {
        let separator = if self.text.len() > 1 { "," } else { "" };
        write!(self.text, "{separator}{member}")?;
        check_size(self.text.len() + 1, self.max_bytes)
    }

    fn finish(self) -> String {
        self.text + "]"
    }
}
