use std::fmt;
use std::str::FromStr;

use serde::{Deserialize, Serialize};

use crate::cbor::Item;
use crate::{Error, Result, ensure};

/// The most that a coin can have.
const DECIMALS: u8 = 9;

/// An exact number of coins. In JSON it is a text such as `"10.25"`, because many programs round JSON's numbers.
///
/// It is never negative; a [`Decimal`](crate::Decimal) can be. In a row it is a `DECIMAL(18,2)`, unless the field names
/// another type. To calculate, convert it to [units](Self::to_units).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct Amount {
    whole: u64,
    billionths: u64,
}

impl Amount {
    /// `from_units(1025, 2)` is 10.25. Panics if there are more than 9 decimals.
    pub fn from_units(units: u64, decimals: u8) -> Self {
        let (per_coin, billionths) = scale(decimals);
        Self { whole: units / per_coin, billionths: units % per_coin * billionths }
    }

    /// The inverse of [`from_units`](Self::from_units). `None` if the amount has more decimals, or is too large.
    pub fn to_units(self, decimals: u8) -> Option<u64> {
        let (per_coin, billionths) = scale(decimals);
        let units = self.whole.checked_mul(per_coin)?.checked_add(self.billionths / billionths);
        units.filter(|_| self.billionths.is_multiple_of(billionths))
    }

    /// The form that numbers have in dec's payloads.
    pub(crate) fn item(self) -> Item {
        match i64::try_from(self.whole) {
            Ok(whole) if self.billionths == 0 => Item::Integer(whole),
            _ => Item::Text(self.to_string()),
        }
    }
}

/// The units in a coin, and the billionths in a unit.
fn scale(decimals: u8) -> (u64, u64) {
    assert!(decimals <= DECIMALS, "an amount has at most 9 decimals");
    (10_u64.pow(decimals.into()), 10_u64.pow((DECIMALS - decimals).into()))
}

/// Whole coins.
impl From<u64> for Amount {
    fn from(whole: u64) -> Self {
        Self { whole, billionths: 0 }
    }
}

impl FromStr for Amount {
    type Err = Error;

    fn from_str(text: &str) -> Result<Self> {
        // Searching and trimming bytes costs a fraction of the fuel that characters do.
        let (whole, mut fraction) = match text.bytes().position(|byte| byte == b'.') {
            Some(point) => (&text.as_bytes()[..point], &text.as_bytes()[point + 1..]),
            None => (text.as_bytes(), &b"0"[..]),
        };
        let is_digits = |part: &[u8]| !part.is_empty() && part.iter().all(u8::is_ascii_digit);
        ensure!(is_digits(whole) && is_digits(fraction), "an amount is a text such as \"10.25\"");
        while let [rest @ .., b'0'] = fraction {
            fraction = rest;
        }
        ensure!(fraction.len() <= DECIMALS.into(), "an amount has at most 9 decimals");
        let number = |digits: &[u8]| {
            digits
                .iter()
                .try_fold(0_u64, |all, digit| all.checked_mul(10)?.checked_add((digit - b'0').into()))
        };
        let billionths = number(fraction).unwrap_or(0) * scale(fraction.len() as u8).1;
        Ok(Self { whole: number(whole).ok_or("the amount is too large")?, billionths })
    }
}

impl TryFrom<String> for Amount {
    type Error = Error;

    fn try_from(text: String) -> Result<Self> {
        text.parse()
    }
}

impl From<Amount> for String {
    /// Rust's formatting would cost several times the fuel.
    fn from(Amount { whole, billionths }: Amount) -> Self {
        let mut text = Self::with_capacity(32);
        push_digits(&mut text, whole);
        if billionths > 0 {
            text.push('.');
        }
        let mut rest = billionths;
        while rest > 0 {
            push_digits(&mut text, rest / 100_000_000);
            rest = rest % 100_000_000 * 10;
        }
        text
    }
}

impl fmt::Display for Amount {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&String::from(*self))
    }
}

fn push_digits(text: &mut String, number: u64) {
    if number >= 10 {
        push_digits(text, number / 10);
    }
    text.push(char::from(b'0' + (number % 10) as u8));
}

#[cfg(not(target_arch = "wasm32"))]
impl schemars::JsonSchema for Amount {
    fn schema_name() -> std::borrow::Cow<'static, str> {
        "Amount".into()
    }

    fn json_schema(_: &mut schemars::SchemaGenerator) -> schemars::Schema {
        schemars::json_schema!({"description": "A number of coins.", "type": "string", "pattern": "^[0-9]+(\\.[0-9]+)?$"})
    }
}
