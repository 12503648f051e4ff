//! Numbers as people write them: with a decimal point or comma, thousands separators, a currency, and the minus of an
//! accountant.

use std::borrow::Cow;
use std::str::FromStr;

const MINUS: [char; 3] = ['-', '\u{2212}', '\u{2013}'];
const GROUPING: [char; 7] = [' ', '\u{a0}', '\u{2009}', '\u{202f}', '\'', '\u{2019}', '\u{2bc}'];
/// Only known currencies are accepted, so that a code such as `INV 100` is no amount.
const CURRENCIES: &str = "$ € £ ¥ ￥ ₹ ₩ ₽ ₺ ₪ ₫ ₴ ₦ ₱ ฿ 円 元 US$ A$ C$ R$ HK$ NZ$ S$ zł Kč kr kr. Ft Fr. SFr. Rs Rs. Rp lei руб. \
    AED AUD BGN BRL CAD CHF CNY CZK DKK EUR GBP HKD HUF IDR ILS INR JPY KRW MXN NOK NZD PLN RON RUB SAR SEK SGD THB TRY \
    UAH USD ZAR";
/// From this many digits on, a spreadsheet writes a number with an exponent and drops its last digits.
const ABBREVIATED_DIGITS: usize = 12;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DecimalSign {
    Point,
    Comma,
}

/// One reading of a number's text.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct WrittenNumber {
    is_negative: bool,
    whole: String,
    /// The digits after the decimal sign, including trailing zeros.
    pub(crate) fraction: String,
    pub(crate) exponent: Option<i32>,
    pub(crate) is_grouped: bool,
    /// The currency or, in a sheet, any unit.
    pub(crate) unit: Option<String>,
}

impl DecimalSign {
    /// Returns `None` if the text is not a number with this decimal sign.
    pub(crate) fn read(self, text: &str) -> Option<WrittenNumber> {
        let (decimal, thousands) = if self == Self::Point { ('.', ',') } else { (',', '.') };
        let (whole, fraction) = text.split_once(decimal).unwrap_or((text, ""));
        // Most numbers have nothing but digits around the sign.
        if !whole.is_empty() && is_digits(whole) && is_digits(fraction) {
            return Some(WrittenNumber {
                is_negative: false,
                whole: whole.to_owned(),
                fraction: fraction.to_owned(),
                exponent: None,
                is_grouped: false,
                unit: None,
            });
        }
        let text = narrowed(text);
        let start = text.find(|it: char| it.is_ascii_digit())?;
        let end = text.rfind(|it: char| it.is_ascii_digit())? + 1;
        // The point of `Fr.5` belongs to the currency.
        let before = text[..start].strip_suffix(decimal).filter(|it| !it.ends_with(char::is_alphabetic));
        let before = before.unwrap_or(&text[..start]);
        // The dash of `12,-` stands for no cents, not for a minus.
        let after = text[end..].strip_prefix(decimal).map(|rest| rest.trim_start_matches(MINUS));
        let digits = &text[before.len()..end + usize::from(after.is_some())];
        let (is_negative, currency) = surroundings(before, after.unwrap_or(&text[end..]))?;
        let (mantissa, exponent) = match digits.split_once(['e', 'E']) {
            Some((mantissa, exponent)) => (mantissa, Some(exponent.parse().ok()?)),
            None => (digits, None),
        };
        let (whole, fraction) = mantissa.split_once(decimal).unwrap_or((mantissa, ""));
        let is_grouped = !is_digits(whole);
        let is_valid =
            is_digits(fraction) && (!is_grouped || (exponent.is_none() && has_groups(whole, thousands)));
        is_valid.then(|| WrittenNumber {
            is_negative,
            whole: whole.chars().filter(char::is_ascii_digit).collect(),
            fraction: fraction.to_owned(),
            exponent,
            is_grouped,
            unit: currency.map(str::to_owned),
        })
    }
}

impl WrittenNumber {
    /// The number in Rust's syntax, without trailing zeros in the fraction: `1.234,50` becomes `1234.5`.
    pub(crate) fn plain(&self) -> String {
        let exponent = self.exponent.map(|exponent| format!("e{exponent}")).unwrap_or_default();
        self.join(&self.whole, &self.fraction) + &exponent
    }

    /// Like [`Self::plain`], but without an exponent. Returns `None` if no exact type could hold the result.
    pub(crate) fn exact(&self) -> Option<String> {
        const SHIFT: usize = 40;
        let Some(exponent) = self.exponent else { return Some(self.plain()) };
        let point =
            self.whole.len() + SHIFT.checked_add_signed(exponent as isize).filter(|it| *it <= 2 * SHIFT)?;
        let zeros = "0".repeat(SHIFT);
        let digits = format!("{zeros}{}{}{zeros}", self.whole, self.fraction);
        Some(self.join(&digits[..point], &digits[point..]))
    }

    /// Whether this is what a spreadsheet leaves of a long number, such as `1.23457E+15`.
    pub(crate) fn is_abbreviated(&self) -> bool {
        let shift = self.exponent.and_then(|exponent| usize::try_from(exponent).ok()).unwrap_or(0);
        shift > self.fraction.len() && self.whole.len() + shift >= ABBREVIATED_DIGITS
    }

    /// Close enough to compare sums and ranges. It is computed for every cell, so it builds no text.
    pub(crate) fn approximate(&self) -> f64 {
        let digits = self.digits().fold(0.0, |value, digit| value * 10.0 + f64::from(digit - b'0'));
        let shift = self.exponent.unwrap_or(0).saturating_sub(self.fraction.len() as i32);
        let size = digits * 10_f64.powi(shift);
        if self.is_negative { -size } else { size }
    }

    /// How many digits follow the leading zeros, and how many of these precede the trailing zeros.
    pub(crate) fn digit_counts(&self) -> (usize, usize) {
        let (mut all, mut significant) = (0, 0);
        for digit in self.digits().skip_while(|digit| *digit == b'0') {
            all += 1;
            if digit != b'0' {
                significant = all;
            }
        }
        (all, significant)
    }

    fn digits(&self) -> impl Iterator<Item = u8> {
        self.whole.bytes().chain(self.fraction.bytes())
    }

    fn join(&self, whole: &str, fraction: &str) -> String {
        let (whole, fraction) = (whole.trim_start_matches('0'), fraction.trim_end_matches('0'));
        let when = |condition, text| if condition { text } else { "" };
        [
            when(self.is_negative, "-"),
            when(whole.is_empty(), "0"),
            whole,
            when(!fraction.is_empty(), "."),
            fraction,
        ]
        .concat()
    }
}

/// Reads what stands before and after the digits: at most one sign or pair of parentheses, and at most one currency.
/// Returns whether the number is negative, and the currency.
fn surroundings(before: &str, after: &str) -> Option<(bool, Option<&'static str>)> {
    let is_sign = |it: char| MINUS.contains(&it) || "+()".contains(it);
    let signs = |text: &str| text.chars().filter(|it| is_sign(*it)).collect::<Vec<_>>();
    let is_negative = match (&signs(before)[..], &signs(after)[..]) {
        ([] | ['+'], []) => false,
        (['('], [')']) => true,
        ([sign], []) | ([], [sign]) if MINUS.contains(sign) => true,
        _ => return None,
    };
    // A letter, a hyphen and digits, as in `EUR-2024`, are a code rather than a negative amount.
    if before.strip_suffix('-').is_some_and(|rest| rest.ends_with(|it: char| it.is_ascii_uppercase())) {
        return None;
    }
    let currency =
        match [before, after].map(|text| text.trim_matches(|it: char| is_sign(it) || it.is_whitespace())) {
            ["", ""] => None,
            [name, ""] | ["", name] => Some(CURRENCIES.split(' ').find(|known| *known == name)?),
            _ => return None,
        };
    Some((is_negative, currency))
}

/// Whether the text is nothing but the sign or the code of a currency.
pub(crate) fn is_currency(text: &str) -> bool {
    CURRENCIES.split(' ').any(|known| known == text)
}

/// The currency among the words of a unit such as `Mio. EUR` or `k€`.
pub(crate) fn currency_in(unit: &str) -> Option<&'static str> {
    let known = || CURRENCIES.split(' ');
    let mut words = unit.split(|it: char| !it.is_alphabetic() && !"$.".contains(it));
    let word = words.find_map(|word| known().find(|name| *name == word));
    word.or_else(|| known().find(|name| !name.contains(char::is_alphabetic) && unit.contains(name)))
}

/// Whether the digits are in groups of three or, as in India, of two before the last three.
fn has_groups(whole: &str, thousands: char) -> bool {
    let Some(separator) = whole.chars().find(|it| *it == thousands || GROUPING.contains(it)) else {
        return false;
    };
    let groups: Vec<_> = whole.split(separator).collect();
    let [first, middle @ .., last] = &groups[..] else { return false };
    let fits = |size| (1..=size).contains(&first.len()) && middle.iter().all(|group| group.len() == size);
    groups.iter().all(|group| is_digits(group))
        && !first.starts_with('0')
        && last.len() == 3
        && (fits(3) || (separator == ',' && fits(2)))
}

/// Replaces the full-width digits and signs that East Asian keyboards type.
pub(crate) fn narrowed(text: &str) -> Cow<'_, str> {
    let narrow = |it: char| match it {
        '\u{ff01}'..='\u{ff5e}' => char::from_u32(u32::from(it) - 0xfee0).unwrap_or(it),
        _ => it,
    };
    if text.is_ascii() { text.into() } else { text.chars().map(narrow).collect() }
}

/// Whether the text is a number with either decimal sign.
pub(crate) fn is_number(text: &str) -> bool {
    DecimalSign::Point.read(text).is_some() || DecimalSign::Comma.read(text).is_some()
}

pub(crate) fn has_leading_zero(text: &str) -> bool {
    matches!(text.as_bytes(), [b'0', b'0'..=b'9', ..])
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
