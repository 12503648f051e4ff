//! Numbers with a decimal point or comma, and with thousands separators.

use std::str::FromStr;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DecimalSign {
    Point,
    Comma,
}

impl DecimalSign {
    /// Converts a number to Rust's syntax, without trailing zeros in the fraction: `1.234,50` becomes `1234.5`. Returns
    /// `None` if the text is not a number with this decimal sign.
    pub(crate) fn normalize(self, text: &str) -> Option<String> {
        let (decimal, thousands) = if self == Self::Point { ('.', ',') } else { (',', '.') };
        let (sign, text) = match text.strip_prefix(['-', '\u{2212}']) {
            Some(rest) => ("-", rest),
            None => ("", text.strip_prefix('+').unwrap_or(text)),
        };
        let (mantissa, exponent) = text.split_at(text.find(['e', 'E']).unwrap_or(text.len()));
        let (whole, fraction) = mantissa.split_once(decimal).unwrap_or((mantissa, ""));
        let is_valid = whole.len() + fraction.len() > 0
            && (is_digits(whole) || (exponent.is_empty() && is_grouped(whole, thousands)))
            && is_digits(fraction)
            && (exponent.is_empty() || exponent[1..].parse::<i32>().is_ok());
        is_valid.then(|| {
            let fraction = fraction.trim_end_matches('0');
            let mut number = [sign, if whole.is_empty() { "0" } else { "" }].concat();
            number.extend(whole.chars().filter(char::is_ascii_digit));
            number.extend([if fraction.is_empty() { "" } else { "." }, fraction, exponent]);
            number
        })
    }
}

fn is_grouped(whole: &str, thousands: char) -> bool {
    [thousands, ' ', '\u{a0}', '\u{202f}', '\'', '\u{2019}'].into_iter().any(|separator| {
        let mut groups = whole.split(separator);
        groups
            .next()
            .is_some_and(|first| matches!(first.len(), 1..=3) && is_digits(first) && !first.starts_with('0'))
            && groups.all(|group| group.len() == 3 && is_digits(group))
    })
}

pub(crate) fn is_digits(text: &str) -> bool {
    text.bytes().all(|byte| byte.is_ascii_digit())
}

impl FromStr for DecimalSign {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        match text {
            "." | "point" => Ok(Self::Point),
            "," | "comma" => Ok(Self::Comma),
            _ => Err("expected point or comma"),
        }
    }
}
