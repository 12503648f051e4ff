//! The payload: a CBOR map with `Verb` and `Key`. The verb `record` also takes `Digest`, and optionally `Private`.

use std::fmt;
use std::str::FromStr;

use ledger_types::{Hash, Protocol, PublicKey};

use super::{DecodeError, Digests, FAMILY, Key, VERSION, address};
use crate::cbor_writer::{encode, map};
use crate::client::UnsignedTransaction;
use crate::container::codec::TypedReader;

const RECORD: &str = "record";
const CANCEL: &str = "cancel";
pub(super) const VERBS: [&str; 2] = [RECORD, CANCEL];

/// Uses an idempotency key for the rest of its batch, or cancels the key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Payload {
    pub key: Key,
    /// `None` cancels the key.
    pub request: Option<Digests>,
}

impl Payload {
    /// `signer` is the key that families see, which for a role is not the key that signs.
    pub fn transaction(&self, signer: &PublicKey) -> UnsignedTransaction {
        UnsignedTransaction::new(FAMILY, VERSION, &[address(signer, &self.key)], self.encode())
    }

    pub fn encode(&self) -> Vec<u8> {
        encode(&map! {
            "Verb" => if self.request.is_some() { RECORD } else { CANCEL },
            "Key" => self.key.as_str(),
            "Digest" => self.request.map(|digests| digests.public.to_string()),
            "Private" => self.request.and_then(|digests| digests.private).map(|hash| hash.to_string()),
        })
    }

    pub fn decode(bytes: &[u8]) -> Result<Self, DecodeError> {
        Self::decode_under(Protocol::NEWEST, bytes)
    }

    pub fn decode_under(protocol: Protocol, bytes: &[u8]) -> Result<Self, DecodeError> {
        let (mut verb, mut key, mut public, mut private) = (None, None, None, None);
        let read = |reader: &mut TypedReader<'_>, field: &str| {
            match field {
                "Verb" => verb = Some(reader.text()?),
                "Key" => key = Some(read_key(reader, protocol)?),
                "Digest" => public = Some(read_hash(reader)?),
                "Private" => private = Some(read_hash(reader)?),
                _ => return Err("unknown key".to_owned()),
            }
            Ok(())
        };
        TypedReader::whole(bytes, |reader| reader.map(read)).map_err(DecodeError)?;
        match (verb.as_deref(), key, public, private) {
            (Some(RECORD), Some(key), Some(public), _) => {
                Ok(Self { key, request: Some(Digests { public, private }) })
            }
            (Some(CANCEL), Some(key), None, None) => Ok(Self { key, request: None }),
            _ => Err(DecodeError("expected record with Key and Digest, or cancel with Key alone".to_owned())),
        }
    }
}

impl fmt::Display for Payload {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let verb = if self.request.is_some() { "use" } else { "cancel" };
        write!(f, "{verb} the idempotency key {}", self.key)
    }
}

pub(super) fn read_key(reader: &mut TypedReader<'_>, protocol: Protocol) -> Result<Key, String> {
    Key::parse_under(protocol, &reader.text()?).map_err(|error| error.to_string())
}

fn read_hash(reader: &mut TypedReader<'_>) -> Result<Hash, String> {
    read_text(reader, "a SHA-256 in hex")
}

pub(super) fn read_text<T: FromStr>(reader: &mut TypedReader<'_>, expected: &str) -> Result<T, String> {
    reader.text()?.parse().map_err(|_| format!("expected {expected}"))
}
