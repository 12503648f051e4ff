//! The id log, and finding ids in it (`ledger/FORMAT.md`).
//!
//! To refuse duplicates, a node must know every batch and transaction that was ever committed. The log has a short
//! key for each, in the order of the chain, and from protocol 3 on every header has the log's hash. So a node
//! can verify the log without the blocks, and can do without old blocks.
//!
//! The log is only appended to. To find a key in it, the node has the newest keys in memory, and the others in
//! *segments*: sorted plain files that follow from the log.

mod chunk;
mod key;
mod list;
mod log;
mod lookup;
mod salt;
mod segment;
mod store;
#[cfg(test)]
mod tests;

pub use chunk::IdChunk;
pub(crate) use key::{IdKey, IdPlace};
pub(crate) use list::IdList;
pub(crate) use log::{IdLog, LogEnd};
pub use lookup::FOLDER;
pub(crate) use store::IdStore;

/// Work on the log that can wait leaves so much of the disk free, so that it never takes the room of a vote.
pub(crate) const SPARE_BYTES: u64 = 256 << 20;
