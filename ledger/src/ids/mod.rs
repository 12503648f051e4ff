//! The id log, and finding ids in it (`ledger/FORMAT.md`).
//!
//! To refuse duplicates, a node must know every batch and transaction that was ever committed, and every final
//! rejection. The log has a short key for each, in the order of the chain, and from protocol 3 on every header has
//! the log's hash. So a node can verify the log without the blocks, and can do without old blocks.
//!
//! The log is only appended to. To find a key in it, the node has the newest keys in memory, and the others in
//! *segments*: sorted plain files that follow from the log.
//!
//! Each segment has a filter, and a key that is found in memory or in a segment is confirmed in the log. A commit
//! therefore writes no random pages of ids.
//!
//! Duplicates and dependencies are decided by keys alone, also against blocks that are not committed yet. So the
//! verdict cannot depend on how much history a node has. The newest block that a node lacks is its *base*
//! (docs/operate/snapshots.md). A read at or below it fails with `StoreError::Pruned`, which is an answer and never a
//! fault.
//!
//! Blocks before protocol 3 also write `index`, so that their files equal those of released nodes. After an upgrade,
//! the log is computed from the blocks in the background, and the first block of protocol 3 waits until it is complete.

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
