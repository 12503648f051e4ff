//! Whole divisions, common divisors and multiples, and the division of a range into buckets.

use rusqlite::Connection;
use rusqlite::functions::Context;

use super::values::{bounded, check_divisor, exact, finite, fitting, in_64_bits, quotient, real};
use crate::decimal::{ExactNumber, RoundingMode};
use crate::select::functions::signature::function;
use crate::select::functions::{Computed, Signature, define, integer};
use crate::select::types::SqlType::{Decimal, Double, Integer, Long, Quotient, Rounded, Total};

pub(super) const SIGNATURES: &[Signature] = &[
    function("div", &[Total, Total], Total, "_integer_divide($1, $2)"),
    function("div", &[Decimal, Decimal], Decimal, "_decimal_div($1, $2)"),
    function("div", &[Quotient, Quotient], Rounded, "_trunc(_quotient_divide($1, $2), 0)"),
    function("gcd", &[Integer, Integer], Integer, "_integer_gcd($1, $2)"),
    function("gcd", &[Long, Long], Long, "_integer_gcd($1, $2)"),
    function("gcd", &[Total, Total], Total, "_integer_gcd($1, $2)"),
    function("gcd", &[Decimal, Decimal], Decimal, "_decimal_gcd($1, $2)"),
    function("gcd", &[Rounded, Rounded], Rounded, "_decimal_gcd($1, $2)"),
    function("lcm", &[Integer, Integer], Integer, "_integer_lcm($1, $2)"),
    function("lcm", &[Long, Long], Long, "_integer_lcm($1, $2)"),
    function("lcm", &[Total, Total], Total, "_integer_lcm($1, $2)"),
    function("lcm", &[Decimal, Decimal], Decimal, "_decimal_lcm($1, $2)"),
    function("lcm", &[Rounded, Rounded], Rounded, "_decimal_lcm($1, $2)"),
    function("width_bucket", &[Long, Long, Long, Long], Integer, "_double_bucket($*)"),
    function("width_bucket", &[Quotient, Quotient, Quotient, Long], Integer, "_quotient_bucket($*)"),
    function("width_bucket", &[Double, Double, Double, Long], Integer, "_double_bucket($*)"),
];

type Operation = fn(i128, i128) -> Option<i128>;

const COMMON: [(&str, &str, Operation); 2] =
    [("_integer_gcd", "_decimal_gcd", gcd), ("_integer_lcm", "_decimal_lcm", lcm)];

pub(super) fn register(db: &Connection) -> rusqlite::Result<()> {
    define(db, "_decimal_div", 2..=2, |call| {
        let (dividend, divisor) = (exact(call.get_raw(0))?, exact(call.get_raw(1))?);
        check_divisor(divisor.units() == 0)?;
        fitting(dividend.aligned(divisor).and_then(|(left, right)| ExactNumber::new(left / right, 0)))
    })?;
    for (of_integers, of_decimals, operation) in COMMON {
        define(db, of_integers, 2..=2, move |call| {
            let result = operation(integer(call, 0)?.into(), integer(call, 1)?.into());
            in_64_bits(result.and_then(|result| result.try_into().ok()))
        })?;
        define(db, of_decimals, 2..=2, move |call| {
            fitting(exact(call.get_raw(0))?.combine(exact(call.get_raw(1))?, operation))
        })?;
    }
    define(db, "_double_bucket", 4..=4, double_bucket)?;
    define(db, "_quotient_bucket", 4..=4, quotient_bucket)
}

fn gcd(mut left: i128, mut right: i128) -> Option<i128> {
    while right != 0 {
        (left, right) = (right, left.checked_rem(right)?);
    }
    left.checked_abs()
}

fn lcm(left: i128, right: i128) -> Option<i128> {
    match gcd(left, right)? {
        0 => Some(0),
        divisor => (left / divisor).checked_mul(right)?.checked_abs(),
    }
}

/// Of `width_bucket(value, start, end, count)`.
fn bucket_count(call: &Context<'_>, is_range_empty: bool) -> Computed<i64> {
    if is_range_empty {
        return Err("width_bucket: the bounds must differ".into());
    }
    let count = integer(call, 3)?;
    if !(1..i64::from(i32::MAX)).contains(&count) {
        return Err(format!("width_bucket: there cannot be {count} buckets").into());
    }
    Ok(count)
}

fn double_bucket(call: &Context<'_>) -> Computed<i64> {
    let (value, start, end) = (real(call.get_raw(0))?, real(call.get_raw(1))?, real(call.get_raw(2))?);
    let count = bucket_count(call, start == end)?;
    let (value, start, end) = if start < end { (value, start, end) } else { (-value, -start, -end) };
    if value < start {
        return Ok(0);
    }
    if value >= end {
        return Ok(count + 1);
    }
    let position = finite(count as f64 * (value - start))? / finite(end - start)?;
    Ok(count.min((position + 1.0) as i64))
}

fn quotient_bucket(call: &Context<'_>) -> Computed<i64> {
    let start = quotient(call.get_raw(1))?;
    let offset = bounded(quotient(call.get_raw(0))?.subtract(&start))?;
    let width = bounded(quotient(call.get_raw(2))?.subtract(&start))?;
    let count = bucket_count(call, width.is_zero())?;
    let position = bounded(bounded(offset.multiply(&count.into()))?.divide(&width))?;
    if position.is_negative() {
        return Ok(0);
    }
    let buckets_before = position.round(0, RoundingMode::Down).to_exact().and_then(ExactNumber::whole);
    Ok(buckets_before.unwrap_or(count).min(count) + 1)
}
