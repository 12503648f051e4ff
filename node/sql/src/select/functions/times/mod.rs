//! Dates, times, times of day and intervals. Functions count in microseconds, as [`crate::time`] does. A date is its
//! midnight, and a time of day is the interval since midnight.

mod casts;
mod construction;
mod fields;
mod formatting;
mod griddb;
mod input;
mod interval_input;
mod modifiers;
mod operators;
mod sqlite_dates;
mod sums;
mod truncation;
mod unit;
mod zones;

use jiff::Timestamp;
use rusqlite::Connection;
use rusqlite::functions::Context;

use super::{Computed, Signature, shown, string};
use crate::interval::SqlInterval;
use crate::time::{MILLISECOND, RANGE, SECOND, parse_stored, stored_text};

pub(super) const SIGNATURES: &[&[Signature]] = &[
    casts::SIGNATURES,
    construction::SIGNATURES,
    fields::SIGNATURES,
    formatting::SIGNATURES,
    griddb::SIGNATURES,
    operators::SIGNATURES,
    sqlite_dates::SIGNATURES,
    sums::SIGNATURES,
    truncation::SIGNATURES,
    zones::SIGNATURES,
];

const OUT_OF_RANGE: &str = "the time is outside the years 1 to 9999";
const INTERVAL_OVERFLOW: &str = "the interval is too long";

/// PostgreSQL counts from the start of 2000, which shows in how it rounds.
const YEAR_2000: i64 = 946_684_800 * SECOND;

pub(super) fn register(db: &Connection, block_time_ms: u64, max_bytes: usize) -> rusqlite::Result<()> {
    // Each query has a connection of its own, so all its calls see the same time.
    let now = Timestamp::now().as_millisecond() * MILLISECOND;
    casts::register(db, now)?;
    construction::register(db, now, block_time_ms, max_bytes)?;
    fields::register(db)?;
    formatting::register(db, max_bytes)?;
    griddb::register(db)?;
    operators::register(db)?;
    sqlite_dates::register(db, now, max_bytes)?;
    sums::register(db)?;
    truncation::register(db)?;
    zones::register(db)
}

/// An argument that is a `Date`, a `PlainTime` or a `Time`.
fn time(call: &Context<'_>, index: usize) -> Computed<i64> {
    let time = parse_stored(string(call, index)?);
    time.ok_or_else(|| format!("{} is not a time", shown(call.get_raw(index))).into())
}

/// An argument that is an `Interval` or a `Clock`.
fn interval(call: &Context<'_>, index: usize) -> Computed<SqlInterval> {
    SqlInterval::parse_stored(string(call, index)?).ok_or_else(|| INTERVAL_OVERFLOW.into())
}

fn real(call: &Context<'_>, index: usize) -> Computed<f64> {
    Ok(call.get(index)?)
}

fn in_range(time: i64) -> Computed<i64> {
    if RANGE.contains(&time) { Ok(time) } else { Err(OUT_OF_RANGE.into()) }
}

fn time_text(time: i64) -> Computed<String> {
    stored_text(time).ok_or_else(|| OUT_OF_RANGE.into())
}

fn date_text(time: i64) -> Computed<String> {
    let mut text = time_text(time)?;
    text.truncate("2024-12-31".len());
    Ok(text)
}

fn clock_text(since_midnight: i64) -> String {
    SqlInterval::from_micros(since_midnight).to_string()
}

fn interval_text(interval: Option<SqlInterval>) -> Computed<String> {
    Ok(interval.ok_or(INTERVAL_OVERFLOW)?.to_string())
}

/// Splits the text before the first character that does not belong to its start.
fn split_while(text: &str, belongs: impl Fn(char) -> bool) -> (&str, &str) {
    text.split_at(text.find(|character: char| !belongs(character)).unwrap_or(text.len()))
}
