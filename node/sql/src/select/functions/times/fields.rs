//! `extract` and `date_part`, which give a field of a date, a time or an interval.

use rusqlite::Connection;
use rusqlite::functions::Context;

use super::unit::{CENTURY, DECADE, MILLENNIUM, QUARTER, TimeUnit, WEEK, YEAR};
use super::{interval, time};
use crate::interval::{DAYS_PER_MONTH, SqlInterval};
use crate::select::functions::signature::{Signature, function};
use crate::select::functions::{Computed, define, string};
use crate::select::types::SqlType::{self, Clock, Date, Double, Interval, PlainTime, Rounded, Text, Time};
use crate::sqlite::excerpt;
use crate::time::{DAY, HOUR, MILLISECOND, MINUTE, SECOND, civil};

pub(super) const SIGNATURES: &[Signature] = &[
    function("extract", &[Text, Time], Rounded, "_extract_time($1, $2)"),
    function("extract", &[Text, PlainTime], Rounded, "_extract_plain($1, $2)"),
    function("extract", &[Text, Date], Rounded, "_extract_date($1, $2)"),
    function("extract", &[Text, Clock], Rounded, "_extract_clock($1, $2)"),
    function("extract", &[Text, Interval], Rounded, "_extract_interval($1, $2)"),
    function("date_part", &[Text, Time], Double, "_part_time($1, $2)"),
    function("date_part", &[Text, PlainTime], Double, "_part_plain($1, $2)"),
    function("date_part", &[Text, Date], Double, "_part_plain($1, $2)"),
    function("date_part", &[Text, Clock], Double, "_part_clock($1, $2)"),
    function("date_part", &[Text, Interval], Double, "_part_interval($1, $2)"),
];

pub(super) fn register(db: &Connection) -> rusqlite::Result<()> {
    for (extract, part, source) in [
        ("_extract_time", "_part_time", Time),
        ("_extract_plain", "_part_plain", PlainTime),
        ("_extract_clock", "_part_clock", Clock),
        ("_extract_interval", "_part_interval", Interval),
    ] {
        define(db, extract, 2..=2, move |call| Ok(field(call, source)?.decimal()))?;
        define(db, part, 2..=2, move |call| Ok(field(call, source)?.float()))?;
    }
    define(db, "_extract_date", 2..=2, |call| Ok(field(call, Date)?.decimal()))
}

#[derive(Clone, Copy)]
enum Field {
    Unit(TimeUnit),
    Epoch,
    DayOfWeek,
    IsoDayOfWeek,
    DayOfYear,
    IsoYear,
    Offset,
}

const OTHER_FIELDS: [(&str, Field); 8] = [
    ("epoch", Field::Epoch),
    ("dow", Field::DayOfWeek),
    ("isodow", Field::IsoDayOfWeek),
    ("doy", Field::DayOfYear),
    ("isoyear", Field::IsoYear),
    ("timezone", Field::Offset),
    ("timezone_hour", Field::Offset),
    ("timezone_minute", Field::Offset),
];

/// A field's value. Each kind has its own scale as a decimal, and its own rounding errors as a float.
#[derive(Clone, Copy)]
enum FieldValue {
    Whole(i64),
    /// The microseconds since the start of the minute, in seconds.
    Seconds(i64),
    /// The same, in milliseconds.
    Milliseconds(i64),
    /// The total length, in seconds.
    Epoch(SqlInterval),
}

impl FieldValue {
    fn decimal(self) -> String {
        let (units, scale) = match self {
            Self::Whole(number) => return number.to_string(),
            Self::Seconds(micros) => (i128::from(micros), 6),
            Self::Milliseconds(micros) => (i128::from(micros), 3),
            // A year has 365.25 days here, which is 126 hours more than twelve months have.
            Self::Epoch(span) => (span.length() + i128::from(span.months / 12) * i128::from(126 * HOUR), 6),
        };
        let sign = if units < 0 { "-" } else { "" };
        let (units, divisor) = (units.unsigned_abs(), 10_u128.pow(scale));
        format!("{sign}{}.{:0width$}", units / divisor, units % divisor, width = scale as usize)
    }

    fn float(self) -> f64 {
        match self {
            Self::Whole(number) => number as f64,
            Self::Seconds(micros) => (micros / SECOND) as f64 + (micros % SECOND) as f64 / 1e6,
            Self::Milliseconds(micros) => (micros / SECOND) as f64 * 1e3 + (micros % SECOND) as f64 / 1e3,
            Self::Epoch(span) => {
                span.micros as f64 / 1e6
                    + 365.25 * 86_400.0 * f64::from(span.months / 12)
                    + 86_400.0 * f64::from(span.months % 12 * DAYS_PER_MONTH)
                    + 86_400.0 * f64::from(span.days)
            }
        }
    }
}

fn field(call: &Context<'_>, source: SqlType) -> Computed<FieldValue> {
    let name = string(call, 0)?;
    let Some(field) = named(name) else {
        return Err(format!("{} is not a field such as year, week, dow, hour or epoch", excerpt(name)).into());
    };
    let value = match (source, field) {
        (Clock, Field::Unit(unit)) if unit.follows_clocks() => None,
        (Clock | Interval, _) => interval_field(interval(call, 1)?, field),
        (Date, Field::Unit(unit)) if !unit.follows_clocks() => None,
        (Date, Field::Epoch) => Some(FieldValue::Whole(time(call, 1)? / SECOND)),
        (Date | PlainTime, Field::Offset) => None,
        _ => Some(time_field(time(call, 1)?, field)),
    };
    value.ok_or_else(|| format!("this {source} has no field {}", excerpt(name)).into())
}

fn named(name: &str) -> Option<Field> {
    match OTHER_FIELDS.iter().find(|(known, _)| known.eq_ignore_ascii_case(name)) {
        Some((_, field)) => Some(*field),
        None => TimeUnit::named(name).map(Field::Unit),
    }
}

fn time_field(time: i64, field: Field) -> FieldValue {
    let date = civil(time);
    let (year, month) = (i64::from(date.year()), i64::from(date.month()));
    FieldValue::Whole(match field {
        Field::Unit(MILLENNIUM) => (year + 999) / 1000,
        Field::Unit(CENTURY) => (year + 99) / 100,
        Field::Unit(DECADE) => year / 10,
        Field::Unit(YEAR) => year,
        Field::Unit(QUARTER) => (month + 2) / 3,
        Field::Unit(TimeUnit::Months(_)) => month,
        Field::Unit(TimeUnit::Fixed(WEEK)) => date.iso_week_date().week().into(),
        Field::Unit(TimeUnit::Fixed(DAY)) => date.day().into(),
        Field::Unit(TimeUnit::Fixed(length)) => return clock_field(time.rem_euclid(DAY), length),
        Field::Epoch => return FieldValue::Epoch(SqlInterval::from_micros(time)),
        Field::DayOfWeek => date.weekday().to_sunday_zero_offset().into(),
        Field::IsoDayOfWeek => date.weekday().to_monday_one_offset().into(),
        Field::DayOfYear => date.day_of_year().into(),
        Field::IsoYear => date.iso_week_date().year().into(),
        Field::Offset => 0,
    })
}

fn interval_field(interval: SqlInterval, field: Field) -> Option<FieldValue> {
    let number = match field {
        // The releases of PostgreSQL disagree about these.
        Field::Unit(TimeUnit::Fixed(WEEK)) => return None,
        Field::Unit(QUARTER) if interval.months < 0 => return None,
        Field::Unit(QUARTER) => interval.months % 12 / 3 + 1,
        Field::Unit(TimeUnit::Months(1)) => interval.months % 12,
        Field::Unit(TimeUnit::Months(length)) => interval.months / length,
        Field::Unit(TimeUnit::Fixed(DAY)) => interval.days,
        Field::Unit(TimeUnit::Fixed(length)) => return Some(clock_field(interval.micros, length)),
        Field::Epoch => return Some(FieldValue::Epoch(interval)),
        _ => return None,
    };
    Some(FieldValue::Whole(number.into()))
}

/// The field whose unit has this length, which is less than a day.
fn clock_field(micros: i64, length: i64) -> FieldValue {
    match length {
        HOUR => FieldValue::Whole(micros / HOUR),
        MINUTE => FieldValue::Whole(micros % HOUR / MINUTE),
        SECOND => FieldValue::Seconds(micros % MINUTE),
        MILLISECOND => FieldValue::Milliseconds(micros % MINUTE),
        _ => FieldValue::Whole(micros % MINUTE),
    }
}
