//! Creates signed batches of intkey transactions. Both signature curves are supported.

use std::ops::Range;
use std::path::Path;

use ledger_types::PrivateKey;
use ledger_types::hash::sha256;
use ledger_types::proto::client as proto;
use ledger_types::signature::Curve;
use txfamilies::intkey::{Payload, Verb};
use txfamilies::{UnsignedTransaction, sign_batch};

use crate::random::Random;

/// Derives a key from a name.
pub fn key(curve: Curve, name: &str) -> PrivateKey {
    PrivateKey::from_bytes(curve, sha256(&[name.as_bytes()]).0)
        .expect("the hash of the name should be a valid key")
}

/// Reads a `.priv` file that has only hex digits.
pub fn key_in(curve: Curve, file: &Path) -> PrivateKey {
    let hex = std::fs::read_to_string(file).unwrap_or_else(|error| panic!("{}: {error}", file.display()));
    let secret = data_encoding::HEXLOWER.decode(hex.trim().as_bytes()).expect("the key should be valid hex");
    PrivateKey::from_bytes(curve, secret.try_into().expect("the key should have 32 bytes"))
        .expect("the key file should contain a valid key")
}

/// The key that signs wherever the signer does not matter.
pub fn alice() -> PrivateKey {
    key(Curve::Ed25519, "alice")
}

/// Alice's batch that creates the entry `name`.
pub fn batch(name: &str) -> proto::Batch {
    signed(&[set(name, 1)])
}

/// Alice's batch of these transactions. The same ones give the same batch.
pub fn signed(transactions: &[UnsignedTransaction]) -> proto::Batch {
    signed_by("alice", transactions)
}

/// Like [`signed`], with the ed25519 [`key`] of this name.
pub fn signed_by(signer: &str, transactions: &[UnsignedTransaction]) -> proto::Batch {
    sign_batch(&key(Curve::Ed25519, signer), transactions)
}

/// A batch whose transactions differ from all earlier ones.
pub fn fresh(key: &PrivateKey, transactions: impl IntoIterator<Item = UnsignedTransaction>) -> proto::Batch {
    dgt_client::sign(key, transactions).expect("signing with a key in memory")
}

/// An intkey transaction that creates the entry `name` with a value.
pub fn set(name: &str, value: u32) -> UnsignedTransaction {
    intkey(Verb::Set, name, value)
}

/// An intkey transaction that increases the entry `name`.
pub fn inc(name: &str, value: u32) -> UnsignedTransaction {
    intkey(Verb::Inc, name, value)
}

/// An intkey transaction that decreases the entry `name`.
pub fn dec(name: &str, value: u32) -> UnsignedTransaction {
    intkey(Verb::Dec, name, value)
}

/// A transaction that has an arbitrary payload and may read and write every address.
pub fn raw(family: &str, version: &str, payload: impl Into<bytes::Bytes>) -> UnsignedTransaction {
    UnsignedTransaction {
        family_name: family.to_owned(),
        family_version: version.to_owned(),
        inputs: vec![String::new()],
        outputs: vec![String::new()],
        payload: payload.into(),
        ..UnsignedTransaction::default()
    }
}

fn intkey(verb: Verb, name: &str, value: u32) -> UnsignedTransaction {
    Payload { verb, name: name.to_owned(), value }.transaction()
}

/// An endless stream of batches from one signer. The batches create intkey entries and then update them. About one
/// batch in eight is invalid.
#[derive(Debug)]
pub struct Load {
    key: PrivateKey,
    prefix: String,
    /// The numeric suffixes of the intkey names that have been set.
    names: Range<u64>,
    batches: u64,
    random: Random,
}

impl Load {
    /// Creates a load whose intkey names all begin with `prefix`, so that loads with different prefixes are
    /// independent.
    pub fn new(curve: Curve, prefix: &str, random: Random) -> Self {
        Self { key: key(curve, prefix), prefix: prefix.to_owned(), names: 1..1, batches: 0, random }
    }

    /// Stops updating the names that earlier batches set, because some of those batches may have been lost.
    pub fn renew(&mut self) {
        self.names.start = self.names.end;
    }

    /// Creates the next batch, with 1 to 6 transactions.
    pub fn next_batch(&mut self) -> proto::Batch {
        self.batches += 1;
        let names = self.names.clone();
        let count = self.random.below(1..6);
        let mut transactions: Vec<UnsignedTransaction> =
            (0..count).map(|_| self.next_transaction()).collect();
        if self.random.once_in(8) {
            transactions.push(dec(&format!("{}-never", self.prefix), 1));
            // The batch will be rejected, so forget the names that it would have set.
            self.names = names;
        }
        sign_batch(&self.key, &transactions)
    }

    fn next_transaction(&mut self) -> UnsignedTransaction {
        let transaction = if self.names.is_empty() || self.random.once_in(3) {
            self.names.end += 1;
            set(&format!("{}-{}", self.prefix, self.names.end - 1), 1_000_000)
        } else {
            let name = format!("{}-{}", self.prefix, self.random.below(self.names.clone()));
            let value = u32::try_from(self.random.below(1..10)).expect("invariant: the value is below 10");
            if self.random.once_in(2) { inc(&name, value) } else { dec(&name, value) }
        };
        transaction.with_nonce(format!("{}-{}", self.batches, self.random.draw()))
    }
}
