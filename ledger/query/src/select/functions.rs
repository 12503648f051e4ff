//! GridDB's time functions. They all work in UTC, and return NULL if any argument is NULL.

use jiff::civil::{DateTime, datetime};
use jiff::{SignedDuration, Span, Unit};
use rusqlite::functions::{Context, FunctionFlags};
use rusqlite::types::ValueRef;
use rusqlite::{Connection, ToSql};
use txfamilies::container::timestamp;

type Computed<T> = Result<T, Box<dyn std::error::Error + Send + Sync>>;

const EPOCH: DateTime = datetime(1970, 1, 1, 0, 0, 0, 0);
const OUT_OF_RANGE: &str = "the time is outside the years 1 to 9999";

#[derive(Clone, Copy)]
enum TimeUnit {
    Months(i8),
    Millis(i64),
}

const UNITS: [(&str, TimeUnit); 7] = [
    ("YEAR", TimeUnit::Months(12)),
    ("MONTH", TimeUnit::Months(1)),
    ("DAY", TimeUnit::Millis(86_400_000)),
    ("HOUR", TimeUnit::Millis(3_600_000)),
    ("MINUTE", TimeUnit::Millis(60_000)),
    ("SECOND", TimeUnit::Millis(1000)),
    ("MILLISECOND", TimeUnit::Millis(1)),
];

pub(super) fn register(db: &Connection, block_time_ms: u64) -> rusqlite::Result<()> {
    define(db, "NOW", 0, move |_| text(block_time_ms))?;
    define(db, "TIMESTAMP", 1, |call| text(time(call, 0)?))?;
    define(db, "TO_EPOCH_MS", 1, |call| time(call, 0))?;
    define(db, "TO_TIMESTAMP_MS", 1, |call| text(integer(call, 0)?))?;
    define(db, "TIMESTAMP_ADD", 3, |call| add(unit(call, 0)?, time(call, 1)?, integer(call, 2)?))?;
    define(db, "TIMESTAMP_DIFF", 3, |call| difference(unit(call, 0)?, time(call, 1)?, time(call, 2)?))?;
    define(db, "TIMESTAMP_TRUNC", 2, |call| range_start(time(call, 1)?, 1, unit(call, 0)?, 0))?;
    define(db, "range_start", 4, |call| {
        range_start(time(call, 0)?, integer(call, 1)?, unit(call, 2)?, integer(call, 3)?)
    })
}

fn define<T: ToSql>(
    db: &Connection,
    name: &'static str,
    arguments: i32,
    compute: impl Fn(&Context<'_>) -> Computed<T> + Send + 'static,
) -> rusqlite::Result<()> {
    let flags = FunctionFlags::SQLITE_UTF8 | FunctionFlags::SQLITE_DETERMINISTIC;
    db.create_scalar_function(name, arguments, flags, move |call| {
        if (0..call.len()).any(|index| call.get_raw(index) == ValueRef::Null) {
            return Ok(None);
        }
        compute(call)
            .map(Some)
            .map_err(|error| rusqlite::Error::UserFunctionError(format!("{name}: {error}").into()))
    })
}

fn add(unit: TimeUnit, time: i64, count: i64) -> Computed<String> {
    match unit {
        TimeUnit::Millis(ms) => text(time.saturating_add(count.saturating_mul(ms))),
        TimeUnit::Months(months) => {
            let span =
                Span::new().try_months(count.saturating_mul(months.into())).map_err(|_| OUT_OF_RANGE)?;
            text(civil(time)?.checked_add(span).map_err(|_| OUT_OF_RANGE)?.duration_since(EPOCH).as_millis())
        }
    }
}

/// The number of whole units from `earlier` to `later`.
fn difference(unit: TimeUnit, later: i64, earlier: i64) -> Computed<i64> {
    Ok(match unit {
        TimeUnit::Millis(ms) => (later - earlier) / ms,
        TimeUnit::Months(months) => {
            i64::from(civil(earlier)?.until((Unit::Month, civil(later)?))?.get_months()) / i64::from(months)
        }
    })
}

/// The start of the interval that contains `time`. Intervals are `count` units long, and are aligned so that one begins
/// `offset` units after the Unix epoch.
fn range_start(time: i64, count: i64, unit: TimeUnit, offset: i64) -> Computed<String> {
    if count <= 0 {
        return Err("the interval must be positive".into());
    }
    let units = match unit {
        TimeUnit::Millis(ms) => time.div_euclid(ms),
        TimeUnit::Months(months) => {
            let time = civil(time)?;
            (i64::from(time.year() - EPOCH.year()) * 12 + i64::from(time.month() - 1))
                .div_euclid(months.into())
        }
    };
    add(unit, 0, units.saturating_sub(units.saturating_sub(offset).rem_euclid(count)))
}

fn civil(ms: i64) -> Computed<DateTime> {
    Ok(EPOCH.checked_add(SignedDuration::from_millis(ms))?)
}

fn text(ms: impl TryInto<i64>) -> Computed<String> {
    let ms = ms.try_into().ok().filter(|ms| timestamp::RANGE.contains(ms));
    Ok(timestamp::format(ms.ok_or(OUT_OF_RANGE)?))
}

fn time(call: &Context<'_>, index: usize) -> Computed<i64> {
    let time = call.get_raw(index).as_str().ok().and_then(timestamp::parse);
    Ok(time.ok_or("expected a time such as '2024-01-01T00:00:00Z'")?)
}

fn integer(call: &Context<'_>, index: usize) -> Computed<i64> {
    Ok(call.get_raw(index).as_i64().map_err(|_| format!("argument {} must be an integer", index + 1))?)
}

fn unit(call: &Context<'_>, index: usize) -> Computed<TimeUnit> {
    let text = call.get_raw(index).as_str().unwrap_or_default();
    match UNITS.iter().find(|(name, _)| name.eq_ignore_ascii_case(text)) {
        Some((_, unit)) => Ok(*unit),
        None => Err(format!("the unit must be one of {}", UNITS.map(|(name, _)| name).join(", ")).into()),
    }
}
