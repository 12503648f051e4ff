//! Amounts of coins and tokens as a user types them. Much of Europe writes 25000 as `25.000`, which must not pay 25.
//!
//! An [`AmbiguousAmount`] is accepted only with a dot, and only in the forms in which programs print amounts: without a
//! final zero, like dgt, or with exactly the decimals of its unit.

use std::str::FromStr;

use anyhow::Result;
use import::AmbiguousAmount;
use txfamilies::dec::{DecRecord, Decimal, RecordName, TokenId, Violation};

use crate::connection::client::Connection;

/// The digits between two thousands separators.
const GROUP_DIGITS: u8 = 3;

/// The type of every argument that is an amount. Its value is only available through the check against its unit.
#[derive(Clone, Copy, Debug)]
pub(crate) struct TypedAmount {
    value: Decimal,
    /// Whether the amount is ambiguous unless its unit has three decimals.
    is_padded_group: bool,
}

#[derive(Debug, thiserror::Error)]
pub(crate) enum AmountError {
    #[error(
        "the amount {text} can be read in two ways; write {} or {}, whichever you mean",
        .readings.smaller,
        .readings.larger
    )]
    Ambiguous { text: String, readings: AmbiguousAmount },
    #[error("{0}")]
    Invalid(Violation),
}

fn refuse_ambiguous(text: &str) -> Result<(), AmountError> {
    match AmbiguousAmount::of(text) {
        Some(readings) => Err(AmountError::Ambiguous { text: text.to_owned(), readings }),
        None => Ok(()),
    }
}

impl FromStr for TypedAmount {
    type Err = AmountError;

    fn from_str(text: &str) -> Result<Self, AmountError> {
        if text.contains(',') {
            refuse_ambiguous(text)?;
        }
        let value: Decimal = text.parse().map_err(AmountError::Invalid)?;
        Ok(Self { value, is_padded_group: text.ends_with('0') && AmbiguousAmount::of(text).is_some() })
    }
}

impl TypedAmount {
    pub(crate) fn coins(self, node: &Connection) -> Result<Decimal> {
        self.in_unit(node, &RecordName::Coin)
    }

    pub(crate) fn tokens(self, node: &Connection, token: &TokenId) -> Result<Decimal> {
        self.in_unit(node, &RecordName::Token(token.clone()))
    }

    fn in_unit(self, node: &Connection, unit: &RecordName) -> Result<Decimal> {
        if !self.is_padded_group {
            return Ok(self.value);
        }
        let decimals =
            match node.state(&unit.address())?.map(|value| DecRecord::decode(&value)).transpose()? {
                Some(DecRecord::Coin(coin)) => coin.charter.decimals,
                Some(DecRecord::Token(token)) => token.kind.decimals(),
                // The unit may exist all the same, if the node is behind.
                _ => 0,
            };
        self.with_decimals(decimals)
    }

    /// For a unit that the command itself defines.
    pub(crate) fn with_decimals(self, decimals: u8) -> Result<Decimal> {
        if self.is_padded_group && decimals != GROUP_DIGITS {
            let thousandths = self.value.units(GROUP_DIGITS)?;
            refuse_ambiguous(&format!("{}.{:03}", thousandths / 1_000, thousandths % 1_000))?;
        }
        Ok(self.value)
    }
}

#[cfg(test)]
mod tests {
    use txfamilies::dec::Decimal;

    use super::TypedAmount;

    fn read(text: &str, decimals: u8) -> Result<Decimal, String> {
        let typed = text.parse::<TypedAmount>().map_err(|error| error.to_string())?;
        typed.with_decimals(decimals).map_err(|error| error.to_string())
    }

    #[test]
    fn an_ambiguous_amount_is_refused_with_both_readings() {
        for (text, readings) in [
            ("25.000", "25 or 25000"),
            ("1.500", "1.5 or 1500"),
            ("999.990", "999.99 or 999990"),
            ("1,000", "1 or 1000"),
            ("1,234", "1.2340 or 1234"),
        ] {
            let refusal =
                format!("the amount {text} can be read in two ways; write {readings}, whichever you mean");
            for decimals in [0, 2, 6, 9] {
                assert_eq!(read(text, decimals), Err(refusal.clone()));
            }
            assert_eq!(read(text, 3).is_ok(), text.contains('.'), "{text}");
        }
    }

    #[test]
    fn ordinary_amounts_and_those_that_dgt_prints_are_accepted() {
        for decimals in [0, 2, 3, 6, 9] {
            for text in ["25", "25000", "25.00", "25.0000", "0.500", "1234.000", "1.2340"] {
                assert_eq!(read(text, decimals), Ok(text.parse().unwrap()));
            }
            for units in [1_000, 1_234, 1_500, 25_000, 1_234_000, 25_000_000, 1_234_000_000] {
                let amount = Decimal::of(units, decimals);
                assert_eq!(read(&amount.to_string(), decimals), Ok(amount));
            }
        }
    }
}
