use std::fmt;
use std::str::FromStr;

use serde::{Deserialize, Serialize};

use crate::cbor::Item;
use crate::{Error, Result, ensure};

/// The most that a coin can have.
const DECIMALS: u8 = 9;

/// An exact number of coins. In JSON it is a text such as `"10.25"`, because many programs round JSON's numbers.
///
/// It also fits a DECIMAL column of a container. To calculate, convert it to [units](Self::to_units).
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
        let (whole, fraction) = text.split_once('.').unwrap_or((text, "0"));
        let is_digits = |part: &str| !part.is_empty() && part.bytes().all(|byte| byte.is_ascii_digit());
        ensure!(is_digits(whole) && is_digits(fraction), "an amount is a text such as \"10.25\"");
        let fraction = fraction.trim_end_matches('0');
        ensure!(fraction.len() <= DECIMALS.into(), "an amount has at most 9 decimals");
        let billionths = fraction.parse().unwrap_or(0) * scale(fraction.len() as u8).1;
        Ok(Self { whole: whole.parse().or(Err("the amount is too large"))?, billionths })
    }
}

impl TryFrom<String> for Amount {
    type Error = Error;

    fn try_from(text: String) -> Result<Self> {
        text.parse()
    }
}

impl From<Amount> for String {
    fn from(amount: Amount) -> Self {
        amount.to_string()
    }
}

impl fmt::Display for Amount {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let text = format!("{}.{:09}", self.whole, self.billionths);
        formatter.write_str(text.trim_end_matches('0').trim_end_matches('.'))
    }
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
