//! The state value of a key: a CBOR map, so that an auditor can read a proof of it in any language.

use std::fmt;

use ledger_types::{Hash, Protocol, PublicKey, TransactionId};

use super::payload::{read_key, read_text};
use super::{DecodeError, Digests, Key};
use crate::cbor::Item;
use crate::cbor_writer::{encode, map};
use crate::container::codec::TypedReader;

/// Shows that a signer has used or cancelled an idempotency key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Record {
    pub signer: PublicKey,
    pub key: Key,
    /// `None` if the key was cancelled.
    pub request: Option<Digests>,
    /// The transaction that wrote the record. The request is the rest of its batch.
    pub transaction: TransactionId,
    /// The time of that transaction's block.
    pub time_ms: u64,
}

impl Record {
    pub fn encode(&self) -> Vec<u8> {
        let bytes = |bytes: &[u8]| Item::Bytes(bytes.to_vec().into());
        encode(&map! {
            "Signer" => self.signer.to_string(),
            "Key" => self.key.as_str(),
            "Digest" => self.request.map(|digests| bytes(&digests.public.0)),
            "Private" => self.request.and_then(|digests| digests.private).map(|hash| bytes(&hash.0)),
            "Transaction" => bytes(&self.transaction.0),
            "Time" => self.time_ms,
        })
    }

    pub fn decode(value: &[u8]) -> Result<Self, DecodeError> {
        let (mut signer, mut key, mut transaction, mut time_ms) = (None, None, None, None);
        let (mut public, mut private) = (None, None);
        let read = |reader: &mut TypedReader<'_>, field: &str| {
            match field {
                "Signer" => signer = Some(read_text(reader, "a public key")?),
                "Key" => key = Some(read_key(reader, Protocol::NEWEST)?),
                "Digest" => public = Some(Hash(read_array(reader)?)),
                "Private" => private = Some(Hash(read_array(reader)?)),
                "Transaction" => transaction = Some(TransactionId(read_array(reader)?)),
                "Time" => time_ms = Some(reader.unsigned()?),
                _ => return Err("unknown key".to_owned()),
            }
            Ok(())
        };
        TypedReader::whole(value, |reader| reader.map(read)).map_err(DecodeError)?;
        let (Some(signer), Some(key), Some(transaction), Some(time_ms)) = (signer, key, transaction, time_ms)
        else {
            return Err(DecodeError("expected Signer, Key, Transaction and Time".to_owned()));
        };
        let request = public.map(|public| Digests { public, private });
        Ok(Self { signer, key, request, transaction, time_ms })
    }
}

impl fmt::Display for Record {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let verb = if self.request.is_some() { "used" } else { "cancelled" };
        let Self { signer, key, transaction, .. } = self;
        write!(f, "{signer} has {verb} the idempotency key {key} in the transaction {transaction}")
    }
}

fn read_array<const N: usize>(reader: &mut TypedReader<'_>) -> Result<[u8; N], String> {
    reader.bytes()?.try_into().map_err(|_| format!("expected {N} bytes"))
}
