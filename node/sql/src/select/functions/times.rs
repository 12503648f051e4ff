//! GridDB's time functions. They work in UTC, unless their last argument is a time zone.

use jiff::{Span, Unit};
use rusqlite::Connection;
use rusqlite::functions::Context;
use txfamilies::container::timestamp;

use super::{Computed, define, integer, shown};
use crate::time::{EPOCH, PreciseTime, SqlZone, civil};

const OUT_OF_RANGE: &str = "the time is outside the years 1 to 9999";
const DAY_MS: i64 = 86_400_000;

#[derive(Clone, Copy)]
enum TimeUnit {
    Months(i8),
    Millis(i64),
}

const UNITS: [(&str, TimeUnit); 7] = [
    ("YEAR", TimeUnit::Months(12)),
    ("MONTH", TimeUnit::Months(1)),
    ("DAY", TimeUnit::Millis(DAY_MS)),
    ("HOUR", TimeUnit::Millis(3_600_000)),
    ("MINUTE", TimeUnit::Millis(60_000)),
    ("SECOND", TimeUnit::Millis(1000)),
    ("MILLISECOND", TimeUnit::Millis(1)),
];

impl TimeUnit {
    /// Whether the unit is longer or shorter when the clocks change.
    fn follows_clocks(self) -> bool {
        matches!(self, Self::Months(_) | Self::Millis(DAY_MS))
    }

    fn add(self, local: i64, count: i64) -> Computed<i64> {
        match self {
            Self::Millis(ms) => Ok(local.saturating_add(count.saturating_mul(ms))),
            Self::Months(months) => {
                let span = Span::new().try_months(count.saturating_mul(months.into()));
                let sum = span.and_then(|span| civil(local).checked_add(span)).map_err(|_| OUT_OF_RANGE)?;
                Ok(sum.duration_since(EPOCH).as_millis().try_into()?)
            }
        }
    }
}

pub(super) fn register(db: &Connection, block_time_ms: u64) -> rusqlite::Result<()> {
    define(db, "NOW", 0..=0, move |_| text(block_time_ms.cast_signed()))?;
    for name in ["TIMESTAMP", "_time"] {
        define(db, name, 1..=1, |call| Ok(time(call, 0, None)?.to_string()))?;
    }
    define(db, "TIMESTAMP", 2..=2, |call| Ok(time(call, 0, zone(call, 1)?.as_ref())?.to_string()))?;
    define(db, "_clock", 1..=1, clock)?;
    define(db, "TO_EPOCH_MS", 1..=1, |call| Ok(time(call, 0, None)?.ms))?;
    define(db, "TO_TIMESTAMP_MS", 1..=1, |call| text(integer(call, 0)?))?;
    define(db, "TIMESTAMP_ADD", 3..=4, add)?;
    define(db, "TIMESTAMP_DIFF", 3..=4, difference)?;
    define(db, "TIMESTAMP_TRUNC", 2..=3, |call| {
        let zone = zone(call, 2)?;
        range_start(time(call, 1, zone.as_ref())?.ms, 1, unit(call, 0)?, 0, zone)
    })?;
    define(db, "range_start", 4..=5, |call| {
        let zone = zone(call, 4)?;
        range_start(
            time(call, 0, zone.as_ref())?.ms,
            integer(call, 1)?,
            unit(call, 2)?,
            integer(call, 3)?,
            zone,
        )
    })
}

/// A time of day in a notation that sorts as text.
fn clock(call: &Context<'_>) -> Computed<String> {
    let invalid = || format!("{} is not a time of day such as '14:05'", shown(call.get_raw(0)));
    let text = call.get_raw(0).as_str().map_err(|_| invalid())?;
    if matches!(text, "24:00" | "24:00:00") {
        return Ok("24:00:00".to_owned());
    }
    let time = format!("1970-01-01 {text}{}", if text.contains(':') { "" } else { ":00" });
    match PreciseTime::parse(&time, None) {
        Ok(parsed) if !PreciseTime::names_zone(&time) => Ok(parsed.to_string()["1970-01-01T".len()..]
            .trim_end_matches('Z')
            .trim_end_matches('0')
            .trim_end_matches('.')
            .to_owned()),
        _ => Err(invalid().into()),
    }
}

fn add(call: &Context<'_>) -> Computed<String> {
    let (unit, zone) = (unit(call, 0)?, zone(call, 3)?);
    let (time, count) = (time(call, 1, zone.as_ref())?, integer(call, 2)?);
    let zone = zone.filter(|_| unit.follows_clocks() && count != 0).unwrap_or(SqlZone::UTC);
    let ms = in_range(zone.first_instant(unit.add(zone.local(time.ms), count)?))?;
    Ok(PreciseTime { ms, ..time }.to_string())
}

/// The number of whole units from the second time to the first.
fn difference(call: &Context<'_>) -> Computed<i64> {
    let (unit, zone) = (unit(call, 0)?, zone(call, 3)?);
    let (later, earlier) = (time(call, 1, zone.as_ref())?, time(call, 2, zone.as_ref())?);
    let zone = zone.filter(|_| unit.follows_clocks()).unwrap_or(SqlZone::UTC);
    let (from, mut to) = (zone.local(earlier.ms), zone.local(later.ms));
    // The finer digits decide whether the last millisecond is complete.
    if later.finer.cmp(&earlier.finer) == from.cmp(&to) {
        to += (from - to).signum();
    }
    Ok(match unit {
        TimeUnit::Millis(ms) => (to - from) / ms,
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
        TimeUnit::Millis(ms) => local.div_euclid(ms),
        TimeUnit::Months(months) => {
            let local = civil(local);
            (i64::from(local.year() - EPOCH.year()) * 12 + i64::from(local.month() - 1))
                .div_euclid(months.into())
        }
    };
    let start = unit.add(0, units.saturating_sub(units.saturating_sub(offset).rem_euclid(count)))?;
    // The hour that is repeated in autumn is an interval of its own.
    let unchanged = start.saturating_sub(local - time);
    match !unit.follows_clocks() && zone.offset(unchanged) == local - time {
        true => text(unchanged),
        false => text(zone.first_instant(start)),
    }
}

fn in_range(ms: i64) -> Computed<i64> {
    Ok(Some(ms).filter(|ms| timestamp::RANGE.contains(ms)).ok_or(OUT_OF_RANGE)?)
}

fn text(ms: i64) -> Computed<String> {
    in_range(ms).map(timestamp::format)
}

fn time(call: &Context<'_>, index: usize, zone: Option<&SqlZone>) -> Computed<PreciseTime> {
    let value = call.get_raw(index);
    let text = value.as_str().map_err(|_| "is not a time; TO_TIMESTAMP_MS converts milliseconds since 1970");
    Ok(text
        .and_then(|text| PreciseTime::parse(text, zone))
        .map_err(|reason| format!("{} {reason}", shown(value)))?)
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
