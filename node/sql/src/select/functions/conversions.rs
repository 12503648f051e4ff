//! Conversions between types. Unlike SQLite's casts, they refuse a value that has no counterpart.

use rusqlite::Connection;
use rusqlite::functions::Context;
use rusqlite::types::{Value, ValueRef};

use super::{Computed, define, integer, shown};
use crate::decimal::{DIGITS, ExactNumber, RoundingMode};
use crate::sqlite::{parse_bool, parse_number};

pub(super) fn register(db: &Connection) -> rusqlite::Result<()> {
    define(db, "_number", 1..=1, |call| number(call.get_raw(0)))?;
    define(db, "_number_or_text", 1..=1, |call| {
        let value = call.get_raw(0);
        number(value).or_else(|_| Ok(Value::try_from(value)?))
    })?;
    define(db, "_real", 1..=1, |call| real(call.get_raw(0)))?;
    define(db, "_decimal", 1..=1, |call| Ok(exact(call.get_raw(0))?.to_string()))?;
    define(db, "_decimal", 3..=3, to_decimal)?;
    define(db, "_integer", 2..=2, to_integer)?;
    define(db, "_bool", 1..=1, |call| match call.get_raw(0) {
        value @ (ValueRef::Integer(_) | ValueRef::Real(_)) => Ok(real(value)? != 0.0),
        value => {
            let truth = value.as_str().ok().and_then(parse_bool);
            Ok(truth.ok_or_else(|| format!("{} is neither true nor false", shown(value)))?)
        }
    })
}

/// An integer or a floating-point number.
fn number(value: ValueRef<'_>) -> Computed<Value> {
    let number = match value {
        ValueRef::Integer(number) => Some(number.into()),
        ValueRef::Real(number) => Some(number.into()),
        _ => value.as_str().ok().and_then(parse_number),
    };
    Ok(number.ok_or_else(|| format!("{} is not a number", shown(value)))?)
}

pub(super) fn real(value: ValueRef<'_>) -> Computed<f64> {
    match number(value)? {
        Value::Integer(number) => Ok(number as f64),
        number => Ok(ValueRef::from(&number).as_f64()?),
    }
}

/// A floating-point number stands for the shortest decimal that identifies it, which is how it is printed.
pub(super) fn exact(value: ValueRef<'_>) -> Computed<ExactNumber> {
    let parsed = match value {
        ValueRef::Integer(number) => Some(number.into()),
        ValueRef::Real(number) => ExactNumber::parse(&format!("{number:e}")),
        _ => value.as_str().ok().and_then(|text| ExactNumber::parse(text.trim())),
    };
    match parsed {
        Some(number) => Ok(number),
        None => number(value).and(Err(format!("{} has more than {DIGITS} digits", shown(value)).into())),
    }
}

/// `_decimal(value, precision, scale)`.
fn to_decimal(call: &Context<'_>) -> Computed<String> {
    let (value, precision, scale) = (call.get_raw(0), integer(call, 1)?, integer(call, 2)?);
    let number = match value {
        ValueRef::Real(number) if number.abs() < 10f64.powf(-1.0 - scale as f64) => Some(0.into()),
        // Digits after the 15th are rounding errors, which must not decide a tie: 0.145 * 100 is 14.499999999999998.
        ValueRef::Real(number) if number.abs() < 10f64.powf(14.0 - scale as f64) => {
            ExactNumber::parse(&format!("{number:.14e}"))
        }
        _ => None,
    };
    let rounded = number.map_or_else(|| exact(value), Ok)?.round(scale, RoundingMode::HalfAwayFromZero);
    match rounded {
        Some(number) if number.fits(precision.try_into()?) => Ok(number.to_string()),
        _ => Err(format!("{} does not fit a DECIMAL({precision},{scale})", shown(value)).into()),
    }
}

/// `_integer(value, bits)` drops the decimals, as SQLite's cast does.
fn to_integer(call: &Context<'_>) -> Computed<i64> {
    let (value, bits) = (call.get_raw(0), integer(call, 1)?.clamp(1, 64));
    let whole = match value {
        ValueRef::Real(number) => i64::try_from(number as i128).ok(),
        _ => exact(value)?.whole(),
    };
    let fitting = whole.filter(|whole| matches!(whole >> (bits - 1), 0 | -1));
    Ok(fitting.ok_or_else(|| format!("{} does not fit an integer of {bits} bits", shown(value)))?)
}
