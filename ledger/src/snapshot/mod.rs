//! The state of one block in chunks that are verified one by one (`ledger/FORMAT.md`, "Snapshots").
//!
//! A running node makes the chunks with a [`StateScan`]. A client checks the [`StateManifest`] against the state root
//! of a final header, and each [`StateChunk`] against the manifest. An [`Installation`] then builds the stores of a
//! stopped node from them and from the chunks of the id log. Which block is final is the caller's matter.

mod build;
mod chunk;
mod error;
mod existing;
mod install;
mod manifest;
mod marker;
mod path;
mod progress;
mod scan;
mod sorter;
mod spill;
mod state_store;
mod sweep;
#[cfg(test)]
mod tests;

pub use chunk::StateChunk;
pub use error::SnapshotError;
pub use existing::VoteStoreFate;
pub use install::{Installation, SnapshotContent, StagedLedger};
pub use manifest::StateManifest;
pub(crate) use marker::Marker;
pub use path::{ChunkPath, InvalidChunkPath};
pub use progress::{InstallProgress, InstallStep};
pub use scan::StateScan;
