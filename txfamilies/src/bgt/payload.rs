//! The payload: a CBOR map with the keys `Name`, `To`, `Value` and `Verb`. Only the verb `trans` uses `To`.

use ledger_types::Protocol;
use ledger_types::family::ApplyError;
use minicbor::Encoder;

use super::address::address;
use crate::cbor::read_payload;
use crate::client::UnsignedTransaction;
use crate::named_value;

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Verb {
    /// Create a wallet with a balance. The signer becomes its owner.
    Set,
    Inc,
    Dec,
    /// Move an amount to the wallet `to`.
    Trans {
        to: String,
    },
}

impl Verb {
    pub fn as_str(&self) -> &'static str {
        match self {
            Self::Set => "set",
            Self::Inc => "inc",
            Self::Dec => "dec",
            Self::Trans { .. } => "trans",
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Payload {
    pub verb: Verb,
    /// The wallet's name, at most 20 characters.
    pub name: String,
    /// The initial balance for `Set`; the amount to add, subtract or move for the other verbs.
    pub value: u32,
}

impl Payload {
    /// Encodes the payload, with its keys in alphabetical order.
    pub fn encode(&self) -> Vec<u8> {
        let mut encoder = Encoder::new(Vec::new());
        let to = match &self.verb {
            Verb::Trans { to } => Some(to),
            _ => None,
        };
        encoder
            .map(if to.is_some() { 4 } else { 3 })
            .and_then(|encoder| encoder.str("Name")?.str(&self.name))
            .and_then(|encoder| match to {
                Some(to) => encoder.str("To")?.str(to),
                None => Ok(encoder),
            })
            .and_then(|encoder| encoder.str("Value")?.u32(self.value))
            .and_then(|encoder| encoder.str("Verb")?.str(self.verb.as_str()))
            .expect("invariant: writing to a vector does not fail");
        encoder.into_writer()
    }

    /// Decodes a payload. `To` is ignored unless the verb is `trans`.
    pub fn decode(bytes: &[u8], protocol: Protocol) -> Result<Self, ApplyError> {
        let fields = read_payload(bytes, protocol)
            .map_err(|_| ApplyError::invalid("Invalid payload serialization"))?;
        let verb = named_value::required(&fields, "Verb")?;
        let name = named_value::required(&fields, "Name")?;
        let value = named_value::required(&fields, "Value")?;
        let verb = match verb.as_text() {
            Some("set") => Verb::Set,
            Some("inc") => Verb::Inc,
            Some("dec") => Verb::Dec,
            Some("trans") => Verb::Trans { to: named_value::name(named_value::required(&fields, "To")?)? },
            _ => return Err(ApplyError::invalid("Verb must be \"set\", \"inc\", \"dec\" or \"trans\"")),
        };
        Ok(Self { verb, name: named_value::name(name)?, value: named_value::value(value)? })
    }

    /// Builds a transaction with this payload. Its inputs and outputs are the wallets' addresses.
    pub fn transaction(&self) -> UnsignedTransaction {
        let mut addresses = vec![address(&self.name)];
        if let Verb::Trans { to } = &self.verb {
            addresses.push(address(to));
        }
        UnsignedTransaction::new("bgt", "1.0", &addresses, self.encode())
    }
}
