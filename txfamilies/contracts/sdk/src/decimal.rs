use std::fmt;
use std::ops::{Add, Neg, Sub};
use std::str::FromStr;

use serde::{Deserialize, Serialize};

use crate::{Column, Error, Result, Value, ensure};

/// An exact number with a sign and `SCALE` decimals, from 0 to 9. It is a column of the type `DECIMAL(18,SCALE)`, and a
/// text such as `"-10.25"` in JSON. A sum that overflows panics.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct Decimal<const SCALE: u8> {
    /// The number in units of its last decimal.
    pub units: i64,
}

/// Converts a text such as `-12.5` to units of the last of `scale` decimals. Never rounds.
pub(crate) fn units(text: &str, scale: u8) -> Result<i64> {
    let unsigned = text.strip_prefix(['-', '+']).unwrap_or(text);
    let (whole, fraction) = unsigned.split_once('.').unwrap_or((unsigned, ""));
    let mut digits = whole.bytes().chain(fraction.bytes()).peekable();
    ensure!(
        digits.peek().is_some() && digits.all(|it| it.is_ascii_digit()),
        "a decimal is a text such as \"-10.25\""
    );
    let fraction = fraction.trim_end_matches('0');
    let zeros = usize::from(scale).checked_sub(fraction.len());
    let zeros = zeros.ok_or_else(|| format!("the number has more than {scale} decimals"))?;
    let mut digits = whole.bytes().chain(fraction.bytes()).chain(std::iter::repeat_n(b'0', zeros));
    let units =
        digits.try_fold(0_i64, |units, digit| units.checked_mul(10)?.checked_add((digit - b'0').into()));
    Ok(units.ok_or("the number is too large")? * if text.starts_with('-') { -1 } else { 1 })
}

/// The inverse of [`units`], with all `scale` decimals.
pub(crate) fn text(units: i64, scale: u8) -> String {
    let digits = format!("{:01$}", units.unsigned_abs(), usize::from(scale) + 1);
    let (whole, fraction) = digits.split_at(digits.len() - usize::from(scale));
    [if units < 0 { "-" } else { "" }, whole, if scale > 0 { "." } else { "" }, fraction].concat()
}

impl<const SCALE: u8> Column for Decimal<SCALE> {
    #[rustfmt::skip]
    const TYPE: &'static str = [
        "DECIMAL(18,0)", "DECIMAL(18,1)", "DECIMAL(18,2)", "DECIMAL(18,3)", "DECIMAL(18,4)",
        "DECIMAL(18,5)", "DECIMAL(18,6)", "DECIMAL(18,7)", "DECIMAL(18,8)", "DECIMAL(18,9)",
    ][SCALE as usize];

    fn to_value(&self) -> Result<Value<'_>> {
        Ok(Value::Text(text(self.units, SCALE).into()))
    }

    fn from_value(value: Value<'_>) -> Option<Self> {
        value.text()?.parse().ok()
    }
}

impl<const SCALE: u8> FromStr for Decimal<SCALE> {
    type Err = Error;

    fn from_str(text: &str) -> Result<Self> {
        units(text, SCALE).map(|units| Self { units })
    }
}

impl<const SCALE: u8> TryFrom<String> for Decimal<SCALE> {
    type Error = Error;

    fn try_from(text: String) -> Result<Self> {
        text.parse()
    }
}

impl<const SCALE: u8> From<Decimal<SCALE>> for String {
    fn from(number: Decimal<SCALE>) -> Self {
        text(number.units, SCALE)
    }
}

impl<const SCALE: u8> fmt::Display for Decimal<SCALE> {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&text(self.units, SCALE))
    }
}

impl<const SCALE: u8> Add for Decimal<SCALE> {
    type Output = Self;

    fn add(self, other: Self) -> Self {
        Self { units: self.units.strict_add(other.units) }
    }
}

impl<const SCALE: u8> Sub for Decimal<SCALE> {
    type Output = Self;

    fn sub(self, other: Self) -> Self {
        Self { units: self.units.strict_sub(other.units) }
    }
}

impl<const SCALE: u8> Neg for Decimal<SCALE> {
    type Output = Self;

    fn neg(self) -> Self {
        Self { units: self.units.strict_neg() }
    }
}

#[cfg(not(target_arch = "wasm32"))]
impl<const SCALE: u8> schemars::JsonSchema for Decimal<SCALE> {
    fn schema_name() -> std::borrow::Cow<'static, str> {
        "Decimal".into()
    }

    fn json_schema(_: &mut schemars::SchemaGenerator) -> schemars::Schema {
        schemars::json_schema!({"description": "An exact number.", "type": "string", "pattern": "^-?[0-9]+(\\.[0-9]+)?$"})
    }
}
