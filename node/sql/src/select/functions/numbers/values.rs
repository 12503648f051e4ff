//! Reads numbers from SQLite's values, and checks the results of arithmetic.

use rusqlite::types::ValueRef;

use crate::decimal::{DIGITS, ExactNumber, NumberText, RoundingMode};
use crate::quotient::{Quotient, short_division};
use crate::select::functions::{Computed, shown};

#[derive(Debug, thiserror::Error)]
pub(in crate::select::functions) enum ArithmeticError {
    #[error("division by zero; to get NULL instead, divide by nullif(x, 0)")]
    DivisionByZero,
    #[error("integer overflow: a result does not fit in 64 bits; use CAST(x AS DECIMAL) on an operand")]
    IntegerOverflow,
    #[error("a DECIMAL result has more than {DIGITS} digits; use round() to reduce the number of decimals")]
    DecimalOverflow,
    #[error("overflow: there is no finite result, because a number is too large")]
    Overflow,
    #[error("underflow: a result is too close to zero for a DOUBLE")]
    Underflow,
}

/// Takes a decimal or a whole number.
#[inline]
pub(in crate::select::functions) fn exact(value: ValueRef<'_>) -> Computed<ExactNumber> {
    as_exact(value).ok_or_else(|| not_exact(value).into())
}

/// `None` for a quotient that has more digits than a decimal.
#[inline]
pub(in crate::select::functions) fn as_exact(value: ValueRef<'_>) -> Option<ExactNumber> {
    match value {
        ValueRef::Integer(number) => Some(number.into()),
        ValueRef::Text(text) => ExactNumber::from_bytes(text),
        _ => None,
    }
}

#[cold]
fn not_exact(value: ValueRef<'_>) -> String {
    match value {
        ValueRef::Text(text) if NumberText::split(text).is_some() => {
            format!("{} has more than {DIGITS} digits", shown(value))
        }
        _ => format!("{} is not a number", shown(value)),
    }
}

/// Takes a quotient, a decimal or a whole number.
pub(in crate::select::functions) fn quotient(value: ValueRef<'_>) -> Computed<Quotient> {
    match value {
        ValueRef::Integer(number) => Ok(number.into()),
        _ => bounded(Quotient::parse(value.as_str()?)),
    }
}

/// Takes a double or a whole number.
#[inline]
pub(in crate::select::functions) fn real(value: ValueRef<'_>) -> Computed<f64> {
    match value {
        ValueRef::Integer(number) => Ok(number as f64),
        _ => finite(value.as_f64()?),
    }
}

/// Takes the result of SQLite's arithmetic on integers, which goes on in floating point after an overflow.
#[inline]
pub(in crate::select::functions) fn whole(value: ValueRef<'_>) -> Computed<i64> {
    match value {
        ValueRef::Integer(number) => Ok(number),
        _ => Err(ArithmeticError::IntegerOverflow.into()),
    }
}

#[inline]
pub(in crate::select::functions) fn in_64_bits(result: Option<i64>) -> Computed<i64> {
    Ok(result.ok_or(ArithmeticError::IntegerOverflow)?)
}

#[inline]
pub(in crate::select::functions) fn fitting(result: Option<ExactNumber>) -> Computed<ExactNumber> {
    Ok(result.ok_or(ArithmeticError::DecimalOverflow)?)
}

pub(in crate::select::functions) fn bounded(result: Option<Quotient>) -> Computed<Quotient> {
    Ok(result.ok_or(ArithmeticError::Overflow)?)
}

#[inline]
pub(in crate::select::functions) fn finite(result: f64) -> Computed<f64> {
    if result.is_finite() { Ok(result) } else { Err(ArithmeticError::Overflow.into()) }
}

/// Like [`finite`], but as in PostgreSQL it also refuses a zero that stands for a tiny number.
pub(super) fn without_underflow(result: f64, may_be_zero: bool) -> Computed<f64> {
    if result == 0.0 && !may_be_zero { Err(ArithmeticError::Underflow.into()) } else { finite(result) }
}

pub(super) fn check_divisor(is_zero: bool) -> Computed<()> {
    if is_zero { Err(ArithmeticError::DivisionByZero.into()) } else { Ok(()) }
}

/// The text of the quotient of two quotients, decimals or whole numbers.
pub(in crate::select::functions) fn divided(
    dividend: ValueRef<'_>,
    divisor: ValueRef<'_>,
) -> Computed<String> {
    if let Some(divisor) = as_exact(divisor)
        && let Some(dividend) = as_exact(dividend)
        && let Some(text) = short_division(dividend, divisor)
    {
        return Ok(text);
    }
    let divisor = quotient(divisor)?;
    check_divisor(divisor.is_zero())?;
    Ok(bounded(quotient(dividend)?.divide(&divisor))?.to_string())
}

/// A quotient, a decimal or a whole number with exactly `places` decimals. `None` if it then has too many digits.
pub(super) fn rounded(value: ValueRef<'_>, places: i64, mode: RoundingMode) -> Computed<Option<ExactNumber>> {
    let number = match as_exact(value) {
        Some(number) => Some(number),
        None => quotient(value)?.round(places, mode).to_exact(),
    };
    Ok(number.and_then(|number| number.round(places, mode)))
}
