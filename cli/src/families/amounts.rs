//! Amounts of coins and tokens as a user types them. Much of Europe writes 25000 as `25.000`, which dgt reads as 25.

use std::str::FromStr;

use anyhow::Result;
use txfamilies::dec::{DecRecord, Decimal, RecordName, TokenId, Violation};

use crate::ask::{NoDoubt, confirm, warn};
use crate::connection::client::Connection;

/// The digits between two thousands separators.
const GROUP_DIGITS: u8 = 3;

/// The type of every argument that is an amount. Its value is only available through the check against its unit.
#[derive(Clone, Copy, Debug)]
pub(crate) struct TypedAmount {
    value: Decimal,
    may_be_thousands: bool,
}

impl FromStr for TypedAmount {
    type Err = Violation;

    fn from_str(text: &str) -> Result<Self, Violation> {
        let may_be_thousands = text.split_once('.').is_some_and(|(whole, fraction)| {
            fraction.len() == usize::from(GROUP_DIGITS) && whole.bytes().any(|digit| digit != b'0')
        });
        Ok(Self { value: text.parse()?, may_be_thousands })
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
        if !self.may_be_thousands {
            return Ok(self.value);
        }
        match node.state(&unit.address())?.map(|value| DecRecord::decode(&value)).transpose()? {
            Some(DecRecord::Coin(coin)) => self.with_decimals(coin.charter.decimals),
            Some(DecRecord::Token(token)) => self.with_decimals(token.kind.decimals()),
            // The ledger rejects an amount of a unit that does not exist.
            _ => Ok(self.value),
        }
    }

    /// For a unit that the command itself defines.
    pub(crate) fn with_decimals(self, decimals: u8) -> Result<Decimal> {
        // An amount that the unit cannot express is rejected anyway.
        if self.may_be_thousands
            && decimals < GROUP_DIGITS
            && self.value.units(decimals).is_ok()
            && let Ok(thousands) = self.value.units(GROUP_DIGITS)
        {
            let (value, whole, fraction) = (self.value, thousands / 1_000, thousands % 1_000);
            warn(
                NoDoubt::Asked,
                format_args!(
                    "{whole}.{fraction:03} is read as {value}, not as {thousands}, because the dot is the decimal \
                     point. Write {value} or {thousands}, whichever you mean"
                ),
            );
            confirm(&format!("Do you mean {value}?"))?;
        }
        Ok(self.value)
    }
}
