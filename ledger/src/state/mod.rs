//! The authenticated state. It has three parts: a versioned radix-16 Merkle tree keyed by address hashes, the values
//! that the leaves refer to, and presence records, which allow scans in address order.
//!
//! A version is a block's height. Versions start at 0 (genesis) and have no gaps. **Every version has its own root
//! node**, even if its block changed nothing or the state is empty. The state root of every kept height can therefore
//! be read directly, without a table that maps heights to trees.
//!
//! This module does no I/O. Trees read nodes from a [`NodeSource`], range queries read records from a
//! [`PresenceCursor`], and updates return the records for the caller to write. Every node that is read is checked
//! against its key and against the hash in its parent. The store also protects every record with a checksum (its seal).
//! A damaged record therefore causes an error that identifies the record.
//!
//! [`NodeKey`], `node` and [`presence`] describe the record layouts; `hashing` describes the hashing rules.

mod branch;
mod error;
mod gaps;
mod hashing;
mod key;
mod node;
mod node_cache;
pub mod presence;
mod proof;
mod range;
mod source;
mod subtree;
mod top;
pub mod tree;
mod tree_update;
mod update;
mod walk;

#[cfg(test)]
mod tests;

pub(crate) use branch::{Branch, Leaf};
pub use error::StateError;
pub(crate) use gaps::Gaps;
pub use hashing::EMPTY_ROOT;
pub(crate) use hashing::{key_hash, value_hash};
pub use key::NodeKey;
pub(crate) use node_cache::NodeCache;
pub use presence::PresenceCursor;
pub use proof::{ProofEnd, ProofError, StateProof};
pub(crate) use range::RangeScan;
pub use range::StateQuery;
pub use source::{LayeredSource, LoadedBranch, NodeSource};
pub(crate) use subtree::{OnBranch, Placed, Subtree};
pub use top::Top;
pub use tree::oldest_kept;
pub use tree_update::TreeUpdate;
pub(crate) use walk::{Link, Whole, compare_with_previous, for_each_link, whole};
