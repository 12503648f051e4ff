//! The parameters for opening a ledger.

use std::path::PathBuf;
use std::sync::Arc;

use ledger_types::family::FamilyRegistry;
use ledger_types::{Batch, ConfigHash, Lineage, Verified};

/// The contents of block 0.
#[derive(Clone)]
pub struct GenesisBlock {
    /// The network's ids. Block 0 contains the original id, and each agreed rollback adds another.
    pub lineage: Lineage,
    /// Identifies the first committee.
    pub cfg_hash: ConfigHash,
    /// The time of block 0, in milliseconds since 1970.
    pub time_ms: u64,
    /// The genesis batches. Opening the ledger fails if any of them is invalid.
    pub batches: Vec<Verified<Batch>>,
}

pub struct OpenOptions {
    /// The data directory. Created if it does not exist.
    pub directory: PathBuf,
    /// The maximum size of each file in bytes; 0 means that only disk space limits it.
    pub map_bytes: usize,
    /// When a block file or a receipts file reaches this size in bytes, its pair is closed and a new pair begins. If
    /// the value is 0, files are never closed.
    pub file_bytes: u64,
    /// Rebuilds state and receipts from the blocks.
    pub rebuild: bool,
    /// Stores of up to this many bytes are checked before they are opened ([`crate::store::pages`]). Larger stores are
    /// checked later by [`crate::Ledger::unchecked_open_files`]. The vote store is always checked before it is opened.
    pub check_bytes: u64,
    pub genesis: GenesisBlock,
    pub registry: Arc<dyn FamilyRegistry>,
}
