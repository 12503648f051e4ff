//! Rounding, and the conversions that let SQLite compare exact numbers of different types.

use rusqlite::Connection;
use rusqlite::types::{Value, ValueRef};

use super::values::{exact, finite, fitting, quotient, real, rounded};
use crate::decimal::{ExactNumber, RoundingMode};
use crate::select::functions::signature::function;
use crate::select::functions::{Computed, Signature, define, integer, shown};
use crate::select::types::SqlType::{Decimal, Double, Long, Quotient, Rounded, Total};

pub(super) const SIGNATURES: &[Signature] = &[
    function("round", &[Long], Double, "CAST($1 AS REAL)"),
    function("round", &[Total], Total, "$1"),
    function("round", &[Decimal], Decimal, "_round($1, 0)"),
    function("round", &[Quotient], Rounded, "_round($1, 0)"),
    function("round", &[Double], Double, "_double_round($1)"),
    function("round", &[Total, Long], Rounded, "_round($1, $2)"),
    function("round", &[Decimal, Long], Decimal, "_round($1, $2)"),
    function("round", &[Quotient, Long], Rounded, "_round($1, $2)"),
    function("round", &[Double, Long], Double, "_double_round($1, $2)").extension(),
    function("trunc", &[Long], Double, "CAST($1 AS REAL)"),
    function("trunc", &[Total], Total, "$1"),
    function("trunc", &[Decimal], Decimal, "_trunc($1, 0)"),
    function("trunc", &[Quotient], Rounded, "_trunc($1, 0)"),
    function("trunc", &[Double], Double, "_double_trunc($1)"),
    function("trunc", &[Total, Long], Rounded, "_trunc($1, $2)"),
    function("trunc", &[Decimal, Long], Decimal, "_trunc($1, $2)"),
    function("trunc", &[Quotient, Long], Rounded, "_trunc($1, $2)"),
    function("trunc", &[Double, Long], Double, "_double_trunc($1, $2)").extension(),
    function("floor", &[Long], Double, "CAST($1 AS REAL)"),
    function("floor", &[Total], Total, "$1"),
    function("floor", &[Decimal], Decimal, "_floor($1, 0)"),
    function("floor", &[Quotient], Rounded, "_floor($1, 0)"),
    function("floor", &[Double], Double, "_double_floor($1)"),
    function("ceil", &[Long], Double, "CAST($1 AS REAL)"),
    function("ceil", &[Total], Total, "$1"),
    function("ceil", &[Decimal], Decimal, "_ceil($1, 0)"),
    function("ceil", &[Quotient], Rounded, "_ceil($1, 0)"),
    function("ceil", &[Double], Double, "_double_ceil($1)"),
    function("ceiling", &[Long], Double, "CAST($1 AS REAL)"),
    function("ceiling", &[Total], Total, "$1"),
    function("ceiling", &[Decimal], Decimal, "_ceil($1, 0)"),
    function("ceiling", &[Quotient], Rounded, "_ceil($1, 0)"),
    function("ceiling", &[Double], Double, "_double_ceil($1)"),
];

const OF_EXACT_NUMBERS: [(&str, RoundingMode); 4] = [
    ("_round", RoundingMode::HalfAwayFromZero),
    ("_trunc", RoundingMode::TowardsZero),
    ("_floor", RoundingMode::Down),
    ("_ceil", RoundingMode::Up),
];

pub(super) fn register(db: &Connection) -> rusqlite::Result<()> {
    for (name, mode) in OF_EXACT_NUMBERS {
        define(db, name, 2..=2, move |call| fitting(rounded(call.get_raw(0), integer(call, 1)?, mode)?))?;
    }
    define(db, "_double_round", 1..=1, |call| Ok(real(call.get_raw(0))?.round_ties_even()))?;
    define(db, "_double_trunc", 1..=1, |call| Ok(real(call.get_raw(0))?.trunc()))?;
    define(db, "_double_floor", 1..=1, |call| Ok(real(call.get_raw(0))?.floor()))?;
    define(db, "_double_ceil", 1..=1, |call| Ok(real(call.get_raw(0))?.ceil()))?;
    for (name, mode) in
        [("_double_round", RoundingMode::HalfAwayFromZero), ("_double_trunc", RoundingMode::TowardsZero)]
    {
        define(db, name, 2..=2, move |call| round_double(real(call.get_raw(0))?, integer(call, 1)?, mode))?;
    }
    define(db, "_quotient_settled", 1..=1, |call| Ok(quotient(call.get_raw(0))?.settled().to_string()))?;
    define(db, "_beside_integers", 1..=1, |call| beside_integers(call.get_raw(0)))?;
    define(db, "_millionths", 1..=1, |call| millionths(call.get_raw(0)))
}

/// Rounds the shortest decimal that identifies the number, which is what a result shows.
fn round_double(number: f64, places: i64, mode: RoundingMode) -> Computed<f64> {
    let shortest = format!("{number:e}");
    let text = match ExactNumber::parse(&shortest).and_then(|decimal| decimal.round(places, mode)) {
        Some(decimal) => decimal.to_string(),
        None => quotient(shortest.as_str().into())?.round(places, mode).to_string(),
    };
    finite(text.parse()?)
}

/// An integer or a REAL that compares with every integer of 64 bits as the decimal or the quotient does.
fn beside_integers(value: ValueRef<'_>) -> Computed<Value> {
    const BEYOND_INTEGERS: f64 = 1e19;
    /// A REAL holds the halves up to here.
    const HALVES: i64 = 1 << 52;
    let nearest = |mode| Computed::Ok(rounded(value, 0, mode)?.and_then(ExactNumber::whole));
    let (Some(floor), Some(ceiling)) = (nearest(RoundingMode::Down)?, nearest(RoundingMode::Up)?) else {
        let is_negative = value.as_bytes()?.starts_with(b"-");
        return Ok(Value::Real(if is_negative { -BEYOND_INTEGERS } else { BEYOND_INTEGERS }));
    };
    if floor == ceiling {
        return Ok(Value::Integer(floor));
    }
    if !(-HALVES..HALVES).contains(&floor) {
        let value = shown(value);
        return Err(
            format!("to compare an integer with {value}, use CAST(x AS DECIMAL) on the integer").into()
        );
    }
    Ok(Value::Real(floor as f64 + 0.5))
}

/// SQLite computes the bounds of a window's RANGE only with its own numbers.
fn millionths(value: ValueRef<'_>) -> Computed<i64> {
    let number = exact(value)?;
    if let Some(kept) = number.round(6, RoundingMode::TowardsZero)
        && kept.compare(number).is_eq()
        && let Ok(millionths) = i64::try_from(kept.units())
    {
        return Ok(millionths);
    }
    Err(format!(
        "a window's RANGE takes a DECIMAL with at most 12 digits before the point and 6 after it, not {}; \
         use round() or CAST(x AS DOUBLE)",
        shown(value)
    )
    .into())
}
