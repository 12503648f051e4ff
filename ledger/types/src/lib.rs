//! The types that several crates share: ids, signatures, transactions, batches, blocks, receipts and certificates.
//!
//! No I/O, no clock, no randomness, no storage. Parsing never panics: any byte string gives a value or an error.
#![forbid(unsafe_code)]

pub mod acting;
pub mod address;
pub mod admin_keys;
pub mod batch;
pub mod block;
pub mod budget;
pub mod certificate;
pub mod epoch;
pub mod family;
pub mod hash;
pub mod ids;
pub mod limits;
pub mod lineage;
pub mod nonce;
pub mod protocol;
pub mod receipt;
pub mod rule;
pub mod setting;
pub mod signature;
pub mod topology;
pub mod transaction;
pub mod user;
mod verifying;

/// Protobuf messages, generated from `proto/`.
pub mod proto {
    #![allow(unreachable_pub, clippy::all)]
    /// Messages that clients sign and submit.
    pub mod client {
        include!(concat!(env!("OUT_DIR"), "/client.rs"));
    }
    /// Payloads and state values of the built-in families.
    pub mod families {
        include!(concat!(env!("OUT_DIR"), "/families.rs"));
    }
}

pub use address::{Address, AddressPrefix};
pub use batch::{Batch, BatchError, Verified};
pub use block::{Block, BlockHeader, Entry, Rejection};
pub use epoch::Epoch;
pub use hash::Hash;
pub use ids::{BatchId, BlockId, ConfigHash, NetworkId, TransactionId};
pub use lineage::{Lineage, Rollback};
pub use protocol::{Protocol, UnknownProtocol};
pub use quorum::Quorum;
pub use rule::Rule;
pub use signature::{PrivateKey, PublicKey, Signature};
pub use topology::{Topology, ValidatorId, VoteKey};
pub use transaction::Transaction;

// The rest is there for the other crates of dgt.
#[doc(hidden)]
pub mod batch_list;
#[doc(hidden)]
pub mod block_info;
#[doc(hidden)]
pub mod codec;
#[doc(hidden)]
pub mod contract;
mod definition;
#[doc(hidden)]
pub mod external;
#[doc(hidden)]
pub mod identity;
#[doc(hidden)]
pub mod processor;
#[doc(hidden)]
pub mod quorum;
#[doc(hidden)]
pub mod transfer;
