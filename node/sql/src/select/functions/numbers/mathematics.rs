//! Powers, logarithms and angles. As in PostgreSQL, they take an integer as a double, unless a decimal is beside it.

use std::f64::consts::PI;

use rusqlite::Connection;
use rusqlite::functions::Context;

use super::values::{quotient, real, without_underflow};
use crate::quotient::Quotient as Number;
use crate::select::functions::signature::{function, operator};
use crate::select::functions::{Computed, Signature, define, shown};
use crate::select::types::SqlType::{Double, Long, Quotient};

pub(super) const SIGNATURES: &[Signature] = &[
    operator("^", &[Long, Long], Double, "power($1, $2)"),
    operator("^", &[Quotient, Quotient], Quotient, "_quotient_power($1, $2)"),
    operator("^", &[Double, Double], Double, "power($1, $2)"),
    function("power", &[Long, Long], Double, "power($1, $2)"),
    function("power", &[Quotient, Quotient], Quotient, "_quotient_power($1, $2)"),
    function("power", &[Double, Double], Double, "power($1, $2)"),
    function("pow", &[Long, Long], Double, "power($1, $2)"),
    function("pow", &[Quotient, Quotient], Quotient, "_quotient_power($1, $2)"),
    function("pow", &[Double, Double], Double, "power($1, $2)"),
    function("sqrt", &[Long], Double, "sqrt($1)"),
    function("sqrt", &[Quotient], Quotient, "_quotient_sqrt($1)"),
    function("sqrt", &[Double], Double, "sqrt($1)"),
    function("exp", &[Long], Double, "exp($1)"),
    function("exp", &[Quotient], Quotient, "_quotient_exp($1)"),
    function("exp", &[Double], Double, "exp($1)"),
    function("ln", &[Long], Double, "ln($1)"),
    function("ln", &[Quotient], Quotient, "_quotient_ln($1)"),
    function("ln", &[Double], Double, "ln($1)"),
    function("log", &[Long], Double, "log($1)"),
    function("log", &[Quotient], Quotient, "_quotient_log10($1)"),
    function("log", &[Double], Double, "log($1)"),
    function("log10", &[Long], Double, "log10($1)"),
    function("log10", &[Quotient], Quotient, "_quotient_log10($1)"),
    function("log10", &[Double], Double, "log10($1)"),
    function("log", &[Quotient, Quotient], Quotient, "_quotient_log($1, $2)"),
    function("log", &[Double, Double], Double, "log($1, $2)").extension(),
    function("log2", &[Double], Double, "log2($1)").extension(),
    function("cbrt", &[Double], Double, "cbrt($1)"),
    function("degrees", &[Double], Double, "degrees($1)"),
    function("radians", &[Double], Double, "radians($1)"),
    function("sin", &[Double], Double, "sin($1)"),
    function("cos", &[Double], Double, "cos($1)"),
    function("tan", &[Double], Double, "tan($1)"),
    function("cot", &[Double], Double, "cot($1)"),
    function("asin", &[Double], Double, "asin($1)"),
    function("acos", &[Double], Double, "acos($1)"),
    function("atan", &[Double], Double, "atan($1)"),
    function("sinh", &[Double], Double, "sinh($1)"),
    function("cosh", &[Double], Double, "cosh($1)"),
    function("tanh", &[Double], Double, "tanh($1)"),
    function("asinh", &[Double], Double, "asinh($1)"),
    function("acosh", &[Double], Double, "acosh($1)"),
    function("atanh", &[Double], Double, "atanh($1)"),
    function("atan2", &[Double, Double], Double, "atan2($1, $2)"),
    function("pi", &[], Double, "pi()"),
    // 53 random bits, divided by 2^53.
    function("random", &[], Double, "(random() & 9007199254740991) / CAST(9007199254740992 AS REAL)"),
];

type OfDouble = fn(f64) -> f64;
type OfQuotient = fn(&Number) -> Option<Number>;

const RADIANS_PER_DEGREE: f64 = PI / 180.0;

const OF_DOUBLES: [(&str, OfDouble); 21] = [
    ("acos", f64::acos),
    ("acosh", f64::acosh),
    ("asin", f64::asin),
    ("asinh", f64::asinh),
    ("atan", f64::atan),
    ("atanh", f64::atanh),
    ("cbrt", f64::cbrt),
    ("cos", f64::cos),
    ("cosh", f64::cosh),
    ("cot", |angle| 1.0 / angle.tan()),
    // `f64::to_degrees` multiplies, and so differs from PostgreSQL in the last digit.
    ("degrees", |angle| angle / RADIANS_PER_DEGREE),
    ("ln", f64::ln),
    ("log", f64::log10),
    ("log10", f64::log10),
    ("log2", f64::log2),
    ("radians", |angle| angle * RADIANS_PER_DEGREE),
    ("sin", f64::sin),
    ("sinh", f64::sinh),
    ("sqrt", f64::sqrt),
    ("tan", f64::tan),
    ("tanh", f64::tanh),
];

/// Each with its name in SQLite, and in messages.
const OF_QUOTIENTS: [(&str, &str, OfQuotient); 4] = [
    ("_quotient_sqrt", "sqrt", Number::sqrt),
    ("_quotient_exp", "exp", Number::exp),
    ("_quotient_ln", "ln", Number::ln),
    ("_quotient_log10", "log", Number::log10),
];

pub(super) fn register(db: &Connection) -> rusqlite::Result<()> {
    for (name, compute) in OF_DOUBLES {
        define(db, name, 1..=1, move |call| double_result(call, compute(real(call.get_raw(0))?)))?;
    }
    define(db, "exp", 1..=1, |call| {
        without_underflow(double_result(call, real(call.get_raw(0))?.exp())?, false)
    })?;
    define(db, "power", 2..=2, |call| {
        let base = real(call.get_raw(0))?;
        without_underflow(double_result(call, base.powf(real(call.get_raw(1))?))?, base == 0.0)
    })?;
    define(db, "log", 2..=2, |call| {
        let (base, number) = (real(call.get_raw(0))?, real(call.get_raw(1))?);
        double_result(call, if base > 0.0 { number.log10() / base.log10() } else { f64::NAN })
    })?;
    define(db, "atan2", 2..=2, |call| Ok(real(call.get_raw(0))?.atan2(real(call.get_raw(1))?)))?;
    define(db, "pi", 0..=0, |_| Ok(PI))?;

    for (name, shown_name, compute) in OF_QUOTIENTS {
        define(db, name, 1..=1, move |call| {
            quotient_result(shown_name, call, compute(&quotient(call.get_raw(0))?))
        })?;
    }
    define(db, "_quotient_power", 2..=2, |call| {
        quotient_result("power", call, quotient(call.get_raw(0))?.power(&quotient(call.get_raw(1))?))
    })?;
    define(db, "_quotient_log", 2..=2, |call| {
        let logarithms = quotient(call.get_raw(0))?.ln().zip(quotient(call.get_raw(1))?.ln());
        quotient_result("log", call, logarithms.and_then(|(base, number)| number.divide(&base)))
    })
}

fn double_result(call: &Context<'_>, result: f64) -> Computed<f64> {
    if result.is_finite() { Ok(result) } else { Err(no_result(call).into()) }
}

fn quotient_result(name: &str, call: &Context<'_>, result: Option<Number>) -> Computed<String> {
    Ok(result.ok_or_else(|| format!("{name}: {}", no_result(call)))?.to_string())
}

fn no_result(call: &Context<'_>) -> String {
    // A decimal is text only to SQLite.
    let argument = |index| shown(call.get_raw(index)).replace('\'', "");
    let arguments: Vec<String> = (0..call.len()).map(argument).collect();
    format!("there is no finite result for {}", arguments.join(" and "))
}
