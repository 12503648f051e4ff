//! The interface through which the API gets snapshots. The node implements it, because it owns the threads and the
//! folder, and knows which blocks have a finalization.

use std::future::Future;
use std::pin::Pin;
use std::sync::Arc;

use bytes::Bytes;
use dgt_api_types::Snapshot;
use ledger::reader::ReadError;
use ledger::snapshot::ChunkPath;
use thiserror::Error;

pub type PreparedChunk<'a> = Pin<Box<dyn Future<Output = Result<Bytes, SnapshotRefusal>> + Send + 'a>>;

pub trait SnapshotSource: Send + Sync + 'static {
    /// A recent snapshot of a block at `min_height` or above. If there is none, this starts a build and does not wait.
    fn snapshot(&self, min_height: u64) -> Result<Arc<Snapshot>, SnapshotRefusal>;

    fn chunk(&self, name: ChunkName) -> PreparedChunk<'_>;
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ChunkName {
    State { height: u64, path: ChunkPath },
    Ids { up_to: u64 },
}

#[derive(Debug, Error)]
pub enum SnapshotRefusal {
    /// The same request will succeed later.
    #[error("the snapshot is not ready: {0}")]
    NotReady(&'static str),
    #[error("no such state chunk")]
    Gone,
    #[error("no snapshot is served: {0}")]
    NotServed(String),
    #[error("the id log does not reach height {0}")]
    AboveHead(u64),
    #[error("too many concurrent requests for chunks")]
    Busy,
    #[error(transparent)]
    Read(#[from] ReadError),
}
