//! GridDB's time functions. They work in UTC, unless their last argument is a time zone. A time that is given as text
//! without an offset is read in that zone, and so is a date or a time without a zone, which arrive as such text.

use jiff::Unit;
use rusqlite::Connection;
use rusqlite::functions::Context;

use super::input::parse_instant;
use super::unit::{TimeUnit, YEAR};
use super::{OUT_OF_RANGE, time_text};
use crate::select::functions::signature::{Signature, function};
use crate::select::functions::{Computed, define, integer, shown};
use crate::select::types::SqlType::{Date, Long, PlainTime, Text, Time, Total};
use crate::time::{DAY, HOUR, MILLISECOND, MINUTE, SECOND, SqlZone, add_months, civil};

/// The rows for text come first, so that a literal or a date is not taken for a time in UTC.
pub(super) const SIGNATURES: &[Signature] = &[
    function("timestamp", &[Text], Time, "timestamp($*)").extension(),
    function("timestamp", &[Time], Time, "$1").extension(),
    function("timestamp", &[Text, Text], Time, "timestamp($*)").extension(),
    function("timestamp", &[Date, Text], Time, "timestamp($*)").extension(),
    function("timestamp", &[PlainTime, Text], Time, "timestamp(_plain_text($1), $2)").extension(),
    function("timestamp", &[Time, Text], Time, "timestamp($*)").extension(),
    function("timestamp_add", &[Text, Text, Long], Time, "timestamp_add($*)").extension(),
    function("timestamp_add", &[Text, Time, Long], Time, "timestamp_add($*)").extension(),
    function("timestamp_add", &[Text, Text, Long, Text], Time, "timestamp_add($*)").extension(),
    function("timestamp_add", &[Text, Time, Long, Text], Time, "timestamp_add($*)").extension(),
    function("timestamp_trunc", &[Text, Text], Time, "timestamp_trunc($*)").extension(),
    function("timestamp_trunc", &[Text, Time], Time, "timestamp_trunc($*)").extension(),
    function("timestamp_trunc", &[Text, Text, Text], Time, "timestamp_trunc($*)").extension(),
    function("timestamp_trunc", &[Text, Time, Text], Time, "timestamp_trunc($*)").extension(),
    function("timestamp_diff", &[Text, Text, Text], Long, "timestamp_diff($*)").extension(),
    function("timestamp_diff", &[Text, Time, Time], Long, "timestamp_diff($*)").extension(),
    function("timestamp_diff", &[Text, Text, Text, Text], Long, "timestamp_diff($*)").extension(),
    function("timestamp_diff", &[Text, Text, Time, Text], Long, "timestamp_diff($*)").extension(),
    function("timestamp_diff", &[Text, Time, Text, Text], Long, "timestamp_diff($*)").extension(),
    function("timestamp_diff", &[Text, Time, Time, Text], Long, "timestamp_diff($*)").extension(),
    function("to_epoch_ms", &[Text], Long, "to_epoch_ms($1)").extension(),
    function("to_epoch_ms", &[Time], Long, "to_epoch_ms($1)").extension(),
    function("to_timestamp_ms", &[Total], Time, "to_timestamp_ms($1)").extension(),
];

const UNITS: [(&str, TimeUnit); 7] = [
    ("YEAR", YEAR),
    ("MONTH", TimeUnit::Months(1)),
    ("DAY", TimeUnit::Fixed(DAY)),
    ("HOUR", TimeUnit::Fixed(HOUR)),
    ("MINUTE", TimeUnit::Fixed(MINUTE)),
    ("SECOND", TimeUnit::Fixed(SECOND)),
    ("MILLISECOND", TimeUnit::Fixed(MILLISECOND)),
];

pub(super) fn register(db: &Connection) -> rusqlite::Result<()> {
    define(db, "TIMESTAMP", 1..=2, |call| time_text(time(call, 0, zone(call, 1)?.as_ref())?))?;
    define(db, "TO_EPOCH_MS", 1..=1, |call| Ok(time(call, 0, None)?.div_euclid(MILLISECOND)))?;
    define(db, "TO_TIMESTAMP_MS", 1..=1, |call| time_text(integer(call, 0)?.saturating_mul(MILLISECOND)))?;
    define(db, "TIMESTAMP_ADD", 3..=4, add)?;
    define(db, "TIMESTAMP_DIFF", 3..=4, difference)?;
    define(db, "TIMESTAMP_TRUNC", 2..=3, |call| {
        let zone = zone(call, 2)?;
        range_start(time(call, 1, zone.as_ref())?, 1, unit(call, 0)?, 0, zone)
    })?;
    define(db, "range_start", 4..=5, |call| {
        let zone = zone(call, 4)?;
        range_start(time(call, 0, zone.as_ref())?, integer(call, 1)?, unit(call, 2)?, integer(call, 3)?, zone)
    })
}

fn add_units(local: i64, count: i64, unit: TimeUnit) -> Computed<i64> {
    match unit {
        TimeUnit::Fixed(length) => Ok(local.saturating_add(count.saturating_mul(length))),
        TimeUnit::Months(months) => {
            Ok(add_months(local, count.saturating_mul(months.into())).ok_or(OUT_OF_RANGE)?)
        }
    }
}

fn add(call: &Context<'_>) -> Computed<String> {
    let (unit, zone) = (unit(call, 0)?, zone(call, 3)?);
    let (time, count) = (time(call, 1, zone.as_ref())?, integer(call, 2)?);
    match zone {
        Some(zone) if unit.follows_clocks() && count != 0 => {
            time_text(zone.first_instant(add_units(zone.local(time), count, unit)?))
        }
        _ => time_text(add_units(time, count, unit)?),
    }
}

/// The number of whole units from the second time to the first.
fn difference(call: &Context<'_>) -> Computed<i64> {
    let (unit, zone) = (unit(call, 0)?, zone(call, 3)?);
    let (later, earlier) = (time(call, 1, zone.as_ref())?, time(call, 2, zone.as_ref())?);
    let (from, to) = match zone {
        Some(zone) if unit.follows_clocks() => (zone.local(earlier), zone.local(later)),
        _ => (earlier, later),
    };
    Ok(match unit {
        TimeUnit::Fixed(length) => (to - from) / length,
        TimeUnit::Months(months) => {
            i64::from(civil(from).until((Unit::Month, civil(to)))?.get_months()) / i64::from(months)
        }
    })
}

/// The start of the interval that contains `time`. Intervals are `count` units long, and are aligned so that one begins
/// `offset` units after the zone's clocks showed 1970.
fn range_start(
    time: i64,
    count: i64,
    unit: TimeUnit,
    offset: i64,
    zone: Option<SqlZone>,
) -> Computed<String> {
    if count <= 0 {
        return Err("the interval must be positive".into());
    }
    let zone = zone.unwrap_or(SqlZone::UTC);
    let local = zone.local(time);
    let units = match unit {
        TimeUnit::Fixed(length) => local.div_euclid(length),
        TimeUnit::Months(months) => {
            let local = civil(local);
            (i64::from(local.year() - 1970) * 12 + i64::from(local.month() - 1)).div_euclid(months.into())
        }
    };
    let start = add_units(0, units.saturating_sub(units.saturating_sub(offset).rem_euclid(count)), unit)?;
    // The hour that is repeated in autumn is an interval of its own.
    let unchanged = start.saturating_sub(local - time);
    if !unit.follows_clocks() && zone.offset(unchanged) == local - time {
        return time_text(unchanged);
    }
    time_text(zone.first_instant(start))
}

fn time(call: &Context<'_>, index: usize, zone: Option<&SqlZone>) -> Computed<i64> {
    let value = call.get_raw(index);
    let Ok(text) = value.as_str() else {
        let value = shown(value);
        return Err(format!("{value} is not a time; TO_TIMESTAMP_MS converts milliseconds since 1970").into());
    };
    parse_instant(text, zone)
}

fn zone(call: &Context<'_>, index: usize) -> Computed<Option<SqlZone>> {
    if index >= call.len() {
        return Ok(None);
    }
    let value = call.get_raw(index);
    match value.as_str().ok().and_then(SqlZone::named) {
        None => {
            Err(format!("{} is not a time zone such as 'Europe/Berlin' or '+09:00'", shown(value)).into())
        }
        zone => Ok(zone),
    }
}

fn unit(call: &Context<'_>, index: usize) -> Computed<TimeUnit> {
    let text = call.get_raw(index).as_str().unwrap_or_default();
    match UNITS.iter().find(|(name, _)| name.eq_ignore_ascii_case(text)) {
        Some((_, unit)) => Ok(*unit),
        None => Err(format!("the unit must be one of {}", UNITS.map(|(name, _)| name).join(", ")).into()),
    }
}
