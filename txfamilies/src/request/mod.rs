//! dgt_request 1.0: idempotency keys, with which a client can retry any batch without risking a second effect.
//!
//! The client begins the batch with a [`Payload`], which records a key that the caller has chosen and the [`Digests`] of
//! the request. The transaction is rejected if the key already has a [`Record`]. Batches are atomic, so the request takes
//! effect exactly when the record is written. After a rejection, the client reads the record and compares the digests.
//!
//! A cancellation writes a record without a request. An earlier attempt that is still on its way can then never commit.
//!
//! A key belongs to the signer as families see it: a role, a member or a plain key. The ledger does not check the
//! digests, because a wrong one can mislead only that signer.
//!
//! # Invariants
//!
//! - **I1** A key takes effect at most once, unless a rollback undoes it. A record is never changed or deleted, and only
//!   a transaction of the key's signer writes it.

mod apply;
mod digest;
mod key;
mod payload;
mod record;

use ledger_types::hash::sha256;
use ledger_types::{Address, Protocol, PublicKey, Rule};

pub(crate) use self::apply::RequestFamily;
pub use self::digest::{Digests, RequestHasher, private_digest};
pub use self::key::{Key, KeyLengthError};
pub use self::payload::Payload;
pub use self::record::Record;

pub const FAMILY: &str = "dgt_request";
pub const VERSION: &str = "1.0";
/// No contract or external family can write below `00`.
pub const NAMESPACE: &str = "00d005";
/// The protocol that introduced the family.
pub const SINCE: Protocol = Rule::IdempotencyKeys.since();

/// Where the record of a signer's key is stored.
pub fn address(signer: &PublicKey, key: &Key) -> Address {
    let hash = sha256(&[format!("dgt.request.{signer}.{}", key.as_str()).as_bytes()]);
    Address::from_parts(NAMESPACE, &hash.to_string())
        .expect("invariant: a namespace and a hash fill an address")
}

/// Why bytes are not a [`Payload`] or a [`Record`]. The text becomes part of rejections, so it must not change.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DecodeError(String);

impl std::fmt::Display for DecodeError {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(&self.0)
    }
}

impl std::error::Error for DecodeError {}
