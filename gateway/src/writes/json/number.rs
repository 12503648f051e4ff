//! Numbers as encoders write them. `1.25E7`, `1.25e+07` and `12500000.0` all become `12500000`, without passing through
//! a float, so a retry has the same content in any of these forms.

use std::fmt;
use std::str::FromStr;

/// The most digits on either side of the point. No exact type has that many, and it bounds the work for `1e999999999`.
const DIGITS: i64 = 64;

/// A number without an exponent, and without zeros that do not count.
pub(crate) struct PlainNumber {
    pub(crate) is_negative: bool,
    pub(crate) whole: String,
    /// Empty for a whole number.
    pub(crate) fraction: String,
}

#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum NumberError {
    #[error("is not a number such as 1234.5")]
    NotANumber,
    #[error("has more than {DIGITS} digits before or after the point")]
    TooManyDigits,
}

impl FromStr for PlainNumber {
    type Err = NumberError;

    fn from_str(text: &str) -> Result<Self, NumberError> {
        let number = unsigned(text);
        let (mantissa, exponent) = number.split_once(['e', 'E']).unwrap_or((number, "0"));
        let (whole, fraction) = mantissa.split_once('.').unwrap_or((mantissa, ""));
        let digits = [whole, fraction].concat();
        if !is_digits(&digits) || !is_digits(unsigned(exponent)) {
            return Err(NumberError::NotANumber);
        }
        let digits = digits.trim_start_matches('0');
        let significant = digits.trim_end_matches('0');
        if significant.is_empty() {
            return Ok(Self { is_negative: false, whole: "0".to_owned(), fraction: String::new() });
        }

        // Either count is negative if zeros lie between the point and the significant digits.
        let exponent: i32 = exponent.parse().map_err(|_| NumberError::TooManyDigits)?;
        let before_point = digits.len() as i64 - fraction.len() as i64 + i64::from(exponent);
        let after_point = significant.len() as i64 - before_point;
        if before_point > DIGITS || after_point > DIGITS {
            return Err(NumberError::TooManyDigits);
        }
        let zeros = |count: i64| "0".repeat(count.max(0) as usize);
        let padded = format!("{}{significant}{}", zeros(1 - before_point), zeros(-after_point));
        let (whole, fraction) = padded.split_at(before_point.max(1) as usize);
        Ok(Self {
            is_negative: text.starts_with('-'),
            whole: whole.to_owned(),
            fraction: fraction.to_owned(),
        })
    }
}

impl fmt::Display for PlainNumber {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let sign = if self.is_negative { "-" } else { "" };
        let point = if self.fraction.is_empty() { "" } else { "." };
        write!(f, "{sign}{}{point}{}", self.whole, self.fraction)
    }
}

fn unsigned(text: &str) -> &str {
    text.strip_prefix(['-', '+']).unwrap_or(text)
}

fn is_digits(text: &str) -> bool {
    !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit())
}

#[cfg(test)]
mod tests {
    use super::{NumberError, PlainNumber};

    fn plain(text: &str) -> Result<String, NumberError> {
        text.parse::<PlainNumber>().map(|number| number.to_string())
    }

    #[test]
    fn every_spelling_of_a_number_has_the_same_digits() {
        for (expected, spellings) in [
            ("12500000", ["1.25E7", "1.25e+07", "12500000.0", "+0125000000e-1"]),
            ("-0.005", ["-5e-3", "-0.0050", "-.005", "-0.00005E2"]),
            ("0.5", ["5E-1", ".5", "0.50", "500e-3"]),
            ("10.25", ["1.025e1", "1025e-2", "010.250", "0.1025E+2"]),
            ("0", ["-0.0", "0E-10", "0e99999999999", "0."]),
        ] {
            for text in spellings {
                assert_eq!(plain(text).as_deref(), Ok(expected), "{text}");
            }
        }
        assert_eq!(plain("9.007199254740993e15").unwrap(), "9007199254740993");
    }

    #[test]
    fn other_texts_and_huge_exponents_are_refused() {
        for text in ["", "-", ".", "e5", "1e", "1e1.5", "1.2.3", "1,5", " 1", "--1", "NaN", "0x10", "１"] {
            assert_eq!(plain(text), Err(NumberError::NotANumber), "{text}");
        }
        for text in ["1e64", "1e-65", "1e2147483647", "1e-2147483648", "1e99999999999"] {
            assert_eq!(plain(text), Err(NumberError::TooManyDigits), "{text}");
        }
    }
}
