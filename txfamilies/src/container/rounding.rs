//! Decides which numbers may be rounded to a float when they are read from text. Only clients do that: the family
//! itself never rounds.
#![allow(
    clippy::disallowed_types,
    clippy::float_arithmetic,
    reason = "no result of a block depends on this module"
)]

use super::value::Value;

/// A number with at most this many decimals may be an amount, so all of them count.
const DECIMALS_OF_AN_AMOUNT: usize = 4;
/// A number with an exponent is no amount if it has more whole digits than a DECIMAL can.
const LARGEST_AMOUNT: f64 = 1e18;
const HALF_A_CENT: f64 = 0.005;

/// Whether `value`, the float that is nearest to `text`, lacks digits that count. A measurement with a long fraction may
/// be rounded, as long as something of it is left.
pub(super) fn loses_digits(text: &str, value: &Value) -> bool {
    let (float, shortest) = match *value {
        Value::Float(float) => (f64::from(float).abs(), float.abs().to_string()),
        Value::Double(double) => (double.abs(), double.abs().to_string()),
        _ => return false,
    };
    let text = text.trim_start_matches(['-', '+']);
    let (mantissa, exponent) = text.split_once(['e', 'E']).unwrap_or((text, ""));
    if float == 0.0 {
        return mantissa.contains(|digit| ('1'..='9').contains(&digit));
    }
    if !exponent.is_empty() && float >= LARGEST_AMOUNT {
        return false;
    }
    let (whole, fraction) = mantissa.split_once('.').unwrap_or((mantissa, ""));
    let digits = [whole, fraction].concat();
    let zeros = digits.len() - digits.trim_end_matches('0').len();
    let decimals = (fraction.len() as i64 - zeros as i64).saturating_sub(exponent.parse().unwrap_or(0));
    let decimals = usize::try_from(decimals).unwrap_or(0);
    // The text is read as a double, whose own error is up to half of its last place.
    let error =
        text.parse().map_or(0.0, |double: f64| (double - float).abs().max((double.next_up() - double) / 2.0));
    if decimals > DECIMALS_OF_AN_AMOUNT && error < HALF_A_CENT {
        return false;
    }
    let rounded = format!("{float:.*}", decimals.min(f64::MANTISSA_DIGITS as usize));
    ![shortest, rounded]
        .iter()
        .any(|kept| kept.replace('.', "").trim_matches('0') == digits.trim_matches('0'))
}
