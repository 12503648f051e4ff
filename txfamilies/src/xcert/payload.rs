//! The payload: a CBOR map {Owner, Value, Verb}.

use data_encoding::HEXLOWER_PERMISSIVE;
use ledger_types::Protocol;
use ledger_types::family::ApplyError;
use minicbor::Encoder;

use super::state::address;
use crate::cbor::{Item, read_payload, read_tree};
use crate::client::UnsignedTransaction;
use crate::named_value::required;

/// The maximum size of the `Value` field. This bounds the memory that [`Payload::certificate`] needs to decode it.
const VALUE_BYTES: usize = 64 * 1024;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Verb {
    /// Store an owner's first certificate.
    Set,
    /// Replace a certificate.
    Upd,
    /// Store a certificate, whether or not the owner has one.
    Crt,
}

impl Verb {
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Set => "set",
            Self::Upd => "upd",
            Self::Crt => "crt",
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Payload {
    pub verb: Verb,
    /// Usually a public key in hex.
    pub owner: String,
    /// The certificate, possibly [in an envelope](Self::certificate).
    pub value: Vec<u8>,
}

impl Payload {
    /// Encodes the payload, with its keys in alphabetical order.
    pub fn encode(&self) -> Vec<u8> {
        let mut encoder = Encoder::new(Vec::new());
        encoder
            .map(3)
            .and_then(|encoder| encoder.str("Owner")?.str(&self.owner)?.str("Value")?.bytes(&self.value))
            .and_then(|encoder| encoder.str("Verb")?.str(self.verb.as_str()))
            .expect("invariant: writing to a vector does not fail");
        encoder.into_writer()
    }

    pub fn decode(bytes: &[u8], protocol: Protocol) -> Result<Self, ApplyError> {
        let fields = read_payload(bytes, protocol)
            .map_err(|_| ApplyError::invalid("Invalid payload serialization"))?;
        let verb = match required(&fields, "Verb")?.as_text() {
            Some("set") => Verb::Set,
            Some("upd") => Verb::Upd,
            Some("crt") => Verb::Crt,
            _ => return Err(ApplyError::invalid("Verb must be \"set\", \"upd\", or \"crt\"")),
        };
        let Some(owner) = required(&fields, "Owner")?.as_text() else {
            return Err(ApplyError::invalid("Owner must be a string"));
        };
        let Item::Bytes(value) = required(&fields, "Value")? else {
            return Err(ApplyError::invalid("Value must be a byte string"));
        };
        if value.len() > VALUE_BYTES {
            return Err(ApplyError::invalid(format!("Value must have at most {VALUE_BYTES} bytes")));
        }
        Ok(Self { verb, owner: owner.to_owned(), value: value.to_vec() })
    }

    /// The certificate to store. DGT's notaries send it in an envelope, the CBOR map `{payload: {xcert: HEX}}`. Any
    /// other value is the certificate itself.
    pub fn certificate(&self) -> Vec<u8> {
        open_envelope(&self.value).unwrap_or_else(|| self.value.clone())
    }

    /// Builds a transaction with this payload. It declares the owner's address as both input and output.
    pub fn transaction(&self) -> UnsignedTransaction {
        UnsignedTransaction::new("xcert", "1.0", &[address(&self.owner)], self.encode())
    }
}

fn open_envelope(value: &[u8]) -> Option<Vec<u8>> {
    let envelope = read_tree(value).ok()?;
    let Item::Map(payload) = envelope.get("payload")? else { return None };
    HEXLOWER_PERMISSIVE.decode(payload.get("xcert")?.as_text()?.as_bytes()).ok()
}
