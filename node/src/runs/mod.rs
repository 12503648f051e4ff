//! Runs: consecutive final blocks with their receipts (docs/operate/replicas.md). A run carries its own proof, so it may come
//! from any node, proxy or file.
//!
//! A `RunServer` reads runs from the ledger. A [`RunReader`] fetches runs from its sources, and returns a run only if
//! it passes verification and extends the reader's chain.

mod archive;
mod base;
mod checkpoint;
mod export;
mod file;
mod folder;
mod format;
mod linked;
pub(crate) mod range;
mod reader;
mod remote;
mod server;
mod source;
#[cfg(test)]
mod tests;
mod time_limit;
mod verify;

pub use archive::Archive;
pub use base::ArchiveBase;
pub use checkpoint::Checkpoint;
pub(crate) use export::export_runs;
pub(crate) use linked::{FollowerFrame, LinkAnswer, LinkedSource};
pub use reader::{Fetched, RunReader};
pub use remote::{RemoteNode, SourceFailure};
pub(crate) use server::RunServer;
pub use source::ChainSource;
pub use verify::{Cursor, RunVerifier, VerifiedRun};
