//! Arithmetic. An operand of a decimal or a quotient may also be a whole number as SQLite holds it.

use rusqlite::types::ValueRef;
use rusqlite::{Connection, ToSql};

use super::values::{
    bounded, check_divisor, divided, exact, finite, fitting, in_64_bits, quotient, real, whole,
    without_underflow,
};
use crate::select::functions::signature::{function, operator};
use crate::select::functions::{Computed, FLAGS, Signature, attributed, define, string};
use crate::select::types::SqlType::{Decimal, Double, Integer, Long, Quotient, Rounded, Total};

pub(super) const SIGNATURES: &[Signature] = &[
    operator("+", &[Integer, Integer], Integer, "_integer_add($1, $2)"),
    operator("+", &[Long, Long], Long, "_integer_add($1, $2)"),
    operator("+", &[Total, Total], Total, "_integer_add($1, $2)"),
    operator("+", &[Decimal, Decimal], Decimal, "_decimal_add($1, $2)"),
    operator("+", &[Rounded, Rounded], Rounded, "_decimal_add($1, $2)"),
    operator("+", &[Quotient, Quotient], Quotient, "_quotient_add($1, $2)"),
    operator("+", &[Double, Double], Double, "_double_add($1, $2)"),
    operator("-", &[Integer, Integer], Integer, "_integer_subtract($1, $2)"),
    operator("-", &[Long, Long], Long, "_integer_subtract($1, $2)"),
    operator("-", &[Total, Total], Total, "_integer_subtract($1, $2)"),
    operator("-", &[Decimal, Decimal], Decimal, "_decimal_subtract($1, $2)"),
    operator("-", &[Rounded, Rounded], Rounded, "_decimal_subtract($1, $2)"),
    operator("-", &[Quotient, Quotient], Quotient, "_quotient_subtract($1, $2)"),
    operator("-", &[Double, Double], Double, "_double_subtract($1, $2)"),
    operator("*", &[Integer, Integer], Integer, "_integer_multiply($1, $2)"),
    operator("*", &[Long, Long], Long, "_integer_multiply($1, $2)"),
    operator("*", &[Total, Total], Total, "_integer_multiply($1, $2)"),
    operator("*", &[Decimal, Decimal], Decimal, "_decimal_multiply($1, $2)"),
    operator("*", &[Rounded, Rounded], Rounded, "_decimal_multiply($1, $2)"),
    operator("*", &[Quotient, Quotient], Quotient, "_quotient_multiply($1, $2)"),
    operator("*", &[Double, Double], Double, "_double_multiply($1, $2)"),
    operator("/", &[Integer, Integer], Integer, "_integer_divide($1, $2)"),
    operator("/", &[Long, Long], Long, "_integer_divide($1, $2)"),
    operator("/", &[Quotient, Quotient], Quotient, "_quotient_divide($1, $2)"),
    operator("/", &[Double, Double], Double, "_double_divide($1, $2)"),
    operator("%", &[Integer, Integer], Integer, "_integer_remainder($1, $2)"),
    operator("%", &[Long, Long], Long, "_integer_remainder($1, $2)"),
    operator("%", &[Total, Total], Total, "_integer_remainder($1, $2)"),
    operator("%", &[Decimal, Decimal], Decimal, "_decimal_remainder($1, $2)"),
    operator("%", &[Rounded, Rounded], Rounded, "_decimal_remainder($1, $2)"),
    operator("%", &[Quotient, Quotient], Quotient, "_quotient_remainder($1, $2)"),
    function("mod", &[Integer, Integer], Integer, "_integer_remainder($1, $2)"),
    function("mod", &[Long, Long], Long, "_integer_remainder($1, $2)"),
    function("mod", &[Total, Total], Total, "_integer_remainder($1, $2)"),
    function("mod", &[Decimal, Decimal], Decimal, "_decimal_remainder($1, $2)"),
    function("mod", &[Rounded, Rounded], Rounded, "_decimal_remainder($1, $2)"),
    function("mod", &[Quotient, Quotient], Quotient, "_quotient_remainder($1, $2)"),
    function("mod", &[Double, Double], Double, "_double_remainder($1, $2)").extension(),
    operator("+", &[Integer], Integer, "$1"),
    operator("+", &[Long], Long, "$1"),
    operator("+", &[Total], Total, "$1"),
    operator("+", &[Decimal], Decimal, "$1"),
    operator("+", &[Rounded], Rounded, "$1"),
    operator("+", &[Quotient], Quotient, "$1"),
    operator("+", &[Double], Double, "$1"),
    operator("-", &[Integer], Integer, "_integer_subtract(0, $1)"),
    operator("-", &[Long], Long, "_integer_subtract(0, $1)"),
    operator("-", &[Total], Total, "_integer_subtract(0, $1)"),
    operator("-", &[Decimal], Decimal, "_decimal_subtract(0, $1)"),
    operator("-", &[Rounded], Rounded, "_decimal_subtract(0, $1)"),
    operator("-", &[Quotient], Quotient, "_quotient_subtract(0, $1)"),
    // SQLite's own `-` gives 0 the wrong sign.
    operator("-", &[Double], Double, "$1 * -1.0"),
    function("abs", &[Integer], Integer, "_integer_abs($1)"),
    function("abs", &[Long], Long, "_integer_abs($1)"),
    function("abs", &[Total], Total, "_integer_abs($1)"),
    function("abs", &[Decimal], Decimal, "ltrim($1, '-')"),
    function("abs", &[Rounded], Rounded, "ltrim($1, '-')"),
    function("abs", &[Quotient], Quotient, "ltrim($1, '-')"),
    // The addition turns -0 into 0.
    function("abs", &[Double], Double, "abs($1) + 0.0"),
    function("sign", &[Long], Double, "CAST(sign($1) AS REAL)"),
    function("sign", &[Quotient], Total, "_quotient_sign($1)"),
    function("sign", &[Double], Double, "CAST(sign($1) AS REAL)"),
];

pub(super) fn register(db: &Connection) -> rusqlite::Result<()> {
    register_integers(db)?;
    register_decimals(db)?;
    register_quotients(db)?;
    register_doubles(db)?;
    // These check the result of SQLite's own arithmetic.
    unary(db, "_checked", whole)?;
    unary(db, "_finite", real)
}

fn register_integers(db: &Connection) -> rusqlite::Result<()> {
    binary(db, "_integer_add", |left, right| in_64_bits(whole(left)?.checked_add(whole(right)?)))?;
    binary(db, "_integer_subtract", |left, right| in_64_bits(whole(left)?.checked_sub(whole(right)?)))?;
    binary(db, "_integer_multiply", |left, right| in_64_bits(whole(left)?.checked_mul(whole(right)?)))?;
    binary(db, "_integer_divide", |left, right| {
        let divisor = whole(right)?;
        check_divisor(divisor == 0)?;
        in_64_bits(whole(left)?.checked_div(divisor))
    })?;
    binary(db, "_integer_remainder", |left, right| {
        let divisor = whole(right)?;
        check_divisor(divisor == 0)?;
        Ok(whole(left)?.wrapping_rem(divisor))
    })?;
    unary(db, "_integer_abs", |value| in_64_bits(whole(value)?.checked_abs()))
}

fn register_decimals(db: &Connection) -> rusqlite::Result<()> {
    binary(db, "_decimal_add", |left, right| fitting(exact(left)?.add(exact(right)?)))?;
    binary(db, "_decimal_subtract", |left, right| fitting(exact(left)?.subtract(exact(right)?)))?;
    binary(db, "_decimal_multiply", |left, right| fitting(exact(left)?.multiply(exact(right)?)))?;
    binary(db, "_decimal_remainder", |left, right| {
        let divisor = exact(right)?;
        check_divisor(divisor.units() == 0)?;
        fitting(exact(left)?.combine(divisor, i128::checked_rem))
    })
}

fn register_quotients(db: &Connection) -> rusqlite::Result<()> {
    binary(db, "_quotient_add", |left, right| {
        Ok(bounded(quotient(left)?.add(&quotient(right)?))?.to_string())
    })?;
    binary(db, "_quotient_subtract", |left, right| {
        Ok(bounded(quotient(left)?.subtract(&quotient(right)?))?.to_string())
    })?;
    binary(db, "_quotient_multiply", |left, right| {
        Ok(bounded(quotient(left)?.multiply(&quotient(right)?))?.to_string())
    })?;
    binary(db, "_quotient_divide", divided)?;
    binary(db, "_quotient_remainder", |left, right| {
        let divisor = quotient(right)?;
        check_divisor(divisor.is_zero())?;
        Ok(bounded(quotient(left)?.remainder(&divisor))?.to_string())
    })?;
    define(db, "_quotient_sign", 1..=1, |call| {
        let text = string(call, 0)?;
        let is_zero = text.bytes().all(|byte| matches!(byte, b'0' | b'.'));
        Ok(if text.starts_with('-') { -1 } else { i64::from(!is_zero) })
    })
}

fn register_doubles(db: &Connection) -> rusqlite::Result<()> {
    binary(db, "_double_add", |left, right| finite(real(left)? + real(right)?))?;
    binary(db, "_double_subtract", |left, right| finite(real(left)? - real(right)?))?;
    binary(db, "_double_multiply", |left, right| {
        let (left, right) = (real(left)?, real(right)?);
        without_underflow(left * right, left == 0.0 || right == 0.0)
    })?;
    binary(db, "_double_divide", |left, right| {
        let (dividend, divisor) = (real(left)?, real(right)?);
        check_divisor(divisor == 0.0)?;
        without_underflow(dividend / divisor, dividend == 0.0)
    })?;
    binary(db, "_double_remainder", |left, right| {
        let divisor = real(right)?;
        check_divisor(divisor == 0.0)?;
        Ok(real(left)? % divisor)
    })
}

/// Like [`define`], but it fetches the argument only once, which is much of the time that an operator takes.
fn unary<T: ToSql>(
    db: &Connection,
    name: &'static str,
    compute: impl Fn(ValueRef<'_>) -> Computed<T> + Send + 'static,
) -> rusqlite::Result<()> {
    db.create_scalar_function(name, 1, FLAGS, move |call| match call.get_raw(0) {
        ValueRef::Null => Ok(None),
        value => attributed(name, compute(value).map(Some)),
    })
}

/// Like [`unary`], for two arguments.
fn binary<T: ToSql>(
    db: &Connection,
    name: &'static str,
    compute: impl Fn(ValueRef<'_>, ValueRef<'_>) -> Computed<T> + Send + 'static,
) -> rusqlite::Result<()> {
    db.create_scalar_function(name, 2, FLAGS, move |call| match (call.get_raw(0), call.get_raw(1)) {
        (ValueRef::Null, _) | (_, ValueRef::Null) => Ok(None),
        (left, right) => attributed(name, compute(left, right).map(Some)),
    })
}
