//! Decides which numbers may be rounded to a float when they are read from text. Only clients do that: the family
//! itself never rounds.
#![allow(clippy::disallowed_types, reason = "no result of a block depends on this module")]

use super::value::Value;

/// A number with at most this many decimals may be an amount, so all of them count.
const DECIMALS_OF_AN_AMOUNT: usize = 4;

/// Whether `value`, the float that is nearest to `text`, lacks digits that count. A measurement with a long fraction or
/// an exponent may be rounded, as long as something of it is left.
pub(super) fn loses_digits(text: &str, value: &Value) -> bool {
    let (float, shortest, mantissa_bits) = match *value {
        Value::Float(float) => (f64::from(float).abs(), float.abs().to_string(), f32::MANTISSA_DIGITS),
        Value::Double(double) => (double.abs(), double.abs().to_string(), f64::MANTISSA_DIGITS),
        _ => return false,
    };
    let mantissa = text.split(['e', 'E']).next().unwrap_or(text);
    if float == 0.0 || mantissa != text {
        return float == 0.0 && mantissa.contains(|digit| ('1'..='9').contains(&digit));
    }
    let written = significant(text.trim_start_matches(['-', '+']));
    let decimals = written.1.len();
    if decimals > DECIMALS_OF_AN_AMOUNT {
        let has_room_for_a_fraction = float < (1_u64 << (mantissa_bits - 1)) as f64;
        return !has_room_for_a_fraction;
    }
    significant(&shortest) != written && significant(&format!("{float:.decimals$}")) != written
}

/// The digits before and after the point, without the zeros around them.
fn significant(number: &str) -> (&str, &str) {
    let (whole, fraction) = number.split_once('.').unwrap_or((number, ""));
    (whole.trim_start_matches('0'), fraction.trim_end_matches('0'))
}
