//! Casts among numbers, truth values and text. Unlike SQLite's, they round, and refuse a value without a counterpart.

use rusqlite::Connection;
use rusqlite::functions::Context;
use rusqlite::types::ValueRef;

use super::double_text::{double_text, fifteen_digits};
use super::values::{exact, real, rounded};
use crate::decimal::RoundingMode::HalfAwayFromZero;
use crate::decimal::{DIGITS, ExactNumber, NumberText};
use crate::select::functions::signature::cast;
use crate::select::functions::{Computed, Signature, define, integer, shown, string};
use crate::select::types::SqlType::{Bool, Decimal, Double, Integer, Long, Quotient, Rounded, Text, Total};

pub(super) const SIGNATURES: &[Signature] = &[
    cast("bool", &[Bool], Bool, "$1"),
    cast("bool", &[Integer], Bool, "$1 <> 0"),
    cast("bool", &[Total], Bool, "$1 <> 0").extension(),
    cast("bool", &[Quotient], Bool, "_quotient_sign($1) <> 0").extension(),
    cast("bool", &[Double], Bool, "$1 <> 0").extension(),
    cast("bool", &[Text], Bool, "_bool_from_text($1)"),
    cast("byte", &[Bool], Integer, "$1").extension(),
    cast("byte", &[Total], Integer, "_integer($1, 8)").extension(),
    cast("byte", &[Quotient], Integer, "_integer($1, 8)").extension(),
    cast("byte", &[Double], Integer, "_integer($1, 8)").extension(),
    cast("byte", &[Text], Integer, "_integer_from_text($1, 8)").extension(),
    cast("short", &[Bool], Integer, "$1").extension(),
    cast("short", &[Total], Integer, "_integer($1, 16)"),
    cast("short", &[Quotient], Integer, "_integer($1, 16)"),
    cast("short", &[Double], Integer, "_integer($1, 16)"),
    cast("short", &[Text], Integer, "_integer_from_text($1, 16)"),
    cast("integer", &[Bool], Integer, "$1"),
    cast("integer", &[Total], Integer, "$1"),
    cast("integer", &[Quotient], Integer, "_integer($1, 64)"),
    cast("integer", &[Double], Integer, "_integer($1, 64)"),
    cast("integer", &[Text], Integer, "_integer_from_text($1, 64)"),
    cast("long", &[Bool], Long, "$1").extension(),
    cast("long", &[Total], Long, "$1"),
    cast("long", &[Quotient], Long, "_integer($1, 64)"),
    cast("long", &[Double], Long, "_integer($1, 64)"),
    cast("long", &[Text], Long, "_integer_from_text($1, 64)"),
    cast("decimal", &[Total], Decimal, "_decimal($1)"),
    cast("decimal", &[Decimal], Decimal, "$1"),
    cast("decimal", &[Rounded], Rounded, "$1"),
    cast("decimal", &[Quotient], Quotient, "$1"),
    cast("decimal", &[Double], Rounded, "_decimal($1)"),
    cast("decimal", &[Text], Decimal, "_decimal($1)"),
    cast("decimal", &[Total, Long, Long], Decimal, "_sized_decimal($1, $2, $3)"),
    cast("decimal", &[Quotient, Long, Long], Decimal, "_sized_decimal($1, $2, $3)"),
    cast("decimal", &[Double, Long, Long], Decimal, "_sized_decimal($1, $2, $3)"),
    cast("decimal", &[Text, Long, Long], Decimal, "_sized_decimal(_decimal($1), $2, $3)"),
    cast("double", &[Bool], Double, "CAST($1 AS REAL)").extension(),
    cast("double", &[Double], Double, "$1"),
    cast("double", &[Text], Double, "_real($1)"),
    cast("text", &[Bool], Text, "CASE $1 WHEN 1 THEN 'true' WHEN 0 THEN 'false' END"),
    cast("text", &[Total], Text, "CAST($1 AS TEXT)"),
    // A cast would keep the column's collation.
    cast("text", &[Decimal], Text, "$1 || ''"),
    cast("text", &[Rounded], Text, "$1 || ''"),
    cast("text", &[Double], Text, "_double_text($1)"),
];

pub(super) fn register(db: &Connection) -> rusqlite::Result<()> {
    define(db, "_bool_from_text", 1..=1, bool_from_text)?;
    define(db, "_integer", 2..=2, to_integer)?;
    define(db, "_integer_from_text", 2..=2, integer_from_text)?;
    define(db, "_decimal", 1..=1, |call| match call.get_raw(0) {
        ValueRef::Real(number) => exact(fifteen_digits(number).as_str().into()),
        ValueRef::Text(text) => exact(ValueRef::Text(text.trim_ascii())),
        whole => exact(whole),
    })?;
    define(db, "_sized_decimal", 3..=3, to_sized_decimal)?;
    define(db, "_real", 1..=1, to_double)?;
    define(db, "_double_text", 1..=1, |call| Ok(double_text(real(call.get_raw(0))?)))
}

fn bool_from_text(call: &Context<'_>) -> Computed<bool> {
    let text = string(call, 0)?.trim_ascii();
    let is_among = |words: [&str; 6]| words.iter().any(|word| text.eq_ignore_ascii_case(word));
    if is_among(["true", "t", "yes", "y", "on", "1"]) {
        return Ok(true);
    }
    if is_among(["false", "f", "no", "n", "off", "0"]) {
        return Ok(false);
    }
    Err(format!("{} is neither true nor false", shown(call.get_raw(0))).into())
}

/// `_integer(number, bits)`.
fn to_integer(call: &Context<'_>) -> Computed<i64> {
    let whole = match call.get_raw(0) {
        ValueRef::Real(number) => i64::try_from(number.round_ties_even() as i128).ok(),
        number => rounded(number, 0, HalfAwayFromZero)?.and_then(ExactNumber::whole),
    };
    within_bits(call, whole)
}

/// `_integer_from_text(text, bits)`.
fn integer_from_text(call: &Context<'_>) -> Computed<i64> {
    let text = string(call, 0)?.trim_ascii();
    if let Ok(whole) = text.parse() {
        return within_bits(call, Some(whole));
    }
    let problem = if NumberText::split(text.as_bytes()).is_none() {
        "is not a number"
    } else if text.contains(['.', 'e', 'E']) {
        "is not written as an integer; to round it, cast it to DECIMAL first"
    } else {
        return within_bits(call, None);
    };
    Err(format!("{} {problem}", shown(call.get_raw(0))).into())
}

fn within_bits(call: &Context<'_>, whole: Option<i64>) -> Computed<i64> {
    let bits = integer(call, 1)?;
    match whole {
        Some(whole) if matches!(whole >> (bits - 1), 0 | -1) => Ok(whole),
        _ => Err(format!("{} does not fit an integer of {bits} bits", shown(call.get_raw(0))).into()),
    }
}

/// `_sized_decimal(number, precision, scale)`.
fn to_sized_decimal(call: &Context<'_>) -> Computed<ExactNumber> {
    let (value, precision, scale) = (call.get_raw(0), integer(call, 1)?, integer(call, 2)?);
    if !(1..=DIGITS.into()).contains(&precision) || !(0..=precision).contains(&scale) {
        return Err(format!(
            "invalid size in DECIMAL({precision},{scale}). The total number of digits must be from 1 to \
             {DIGITS}, and the number of decimals must not exceed it"
        )
        .into());
    }
    let number = match value {
        ValueRef::Real(number) => rounded(fifteen_digits(number).as_str().into(), scale, HalfAwayFromZero)?,
        _ => rounded(value, scale, HalfAwayFromZero)?,
    };
    match number {
        Some(number) if number.fits(precision as u32) => Ok(number),
        _ => Err(format!("{} does not fit a DECIMAL({precision},{scale})", shown(value)).into()),
    }
}

fn to_double(call: &Context<'_>) -> Computed<f64> {
    let value = call.get_raw(0);
    let ValueRef::Text(text) = value else { return real(value) };
    let text = text.trim_ascii();
    if let Ok(number) = str::from_utf8(text)?.parse::<f64>()
        && number.is_finite()
        && number != 0.0
    {
        return Ok(number);
    }
    // Rust also reads `inf` and `nan`, and takes a tiny number for zero.
    match NumberText::split(text) {
        Some(zero) if zero.groups().all(|(digits, _)| digits == 0) => {
            Ok(if zero.is_negative { -0.0 } else { 0.0 })
        }
        Some(_) => Err(format!("{} is out of range for a DOUBLE", shown(value)).into()),
        None => Err(format!("{} is not a number", shown(value)).into()),
    }
}
