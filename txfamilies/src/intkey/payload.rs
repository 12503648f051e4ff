//! The payload: a CBOR map {Name, Value, Verb}.

use ledger_types::Protocol;
use ledger_types::family::ApplyError;
use minicbor::Encoder;

use super::address::address;
use crate::cbor::read_payload;
use crate::client::UnsignedTransaction;
use crate::named_value;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Verb {
    /// Store the initial value for a new name.
    Set,
    Inc,
    Dec,
}

impl Verb {
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Set => "set",
            Self::Inc => "inc",
            Self::Dec => "dec",
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Payload {
    pub verb: Verb,
    /// At most 20 characters.
    pub name: String,
    /// The initial value for `Set`; the amount to add or subtract for the other verbs.
    pub value: u32,
}

impl Payload {
    /// Encodes the payload, with its keys in alphabetical order.
    pub fn encode(&self) -> Vec<u8> {
        let mut encoder = Encoder::new(Vec::new());
        encoder
            .map(3)
            .and_then(|encoder| encoder.str("Name")?.str(&self.name)?.str("Value")?.u32(self.value))
            .and_then(|encoder| encoder.str("Verb")?.str(self.verb.as_str()))
            .expect("invariant: writing to a vector does not fail");
        encoder.into_writer()
    }

    /// Decodes a payload. The error messages match Sawtooth's.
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
            _ => return Err(ApplyError::invalid("Verb must be \"set\", \"inc\", or \"dec\"")),
        };
        Ok(Self { verb, name: named_value::name(name)?, value: named_value::value(value)? })
    }

    /// Builds a transaction with this payload. It declares the name's address as both input and output.
    pub fn transaction(&self) -> UnsignedTransaction {
        UnsignedTransaction::new("intkey", "1.0", &[address(&self.name)], self.encode())
    }
}
