//! Errors from opening a ledger and from executing or committing blocks.

use std::path::PathBuf;

use ledger_types::{BlockId, NetworkId, Rollback};
use thiserror::Error;

use crate::execute::{Disagreement, FailedBatch};
use crate::store::{LockError, StoreError};

#[derive(Debug, Error)]
pub enum LedgerError {
    #[error(transparent)]
    Lock(#[from] LockError),
    #[error(transparent)]
    Store(#[from] StoreError),
    #[error("{}: {source}", path.display())]
    Directory { path: PathBuf, source: std::io::Error },
    /// Some of the four stores exist, but not all.
    #[error("{missing} is missing, but {present} exists: {advice}")]
    Missing { missing: &'static str, present: String, advice: &'static str },
    #[error("there is no ledger in {}", .0.display())]
    NoLedger(PathBuf),
    /// A first start creates its files in a staging folder, so no crash leaves this.
    #[error(
        "{0} has no records, as after mdb_load of an empty dump, or of one with CR LF line ends. Load complete dumps \
         into an empty data folder (docs/operate/lmdb-tools.md), or run `dgt backup restore --replace`"
    )]
    NoBlocks(String),
    /// The text of a [`crate::MergedLoad`].
    #[error("{0}")]
    MergedLoad(String),
    /// Another store's file is ahead of the block store.
    #[error(
        "{file} is at height {height}, ahead of the block file at height {blocks}. An older block file may have been \
         restored. `dgt start --rebuild` rebuilds state and receipts from the stored blocks"
    )]
    Ahead { file: String, height: u64, blocks: u64 },
    /// The network was rolled back, but this node's files were not, or were only partly rolled back.
    #[error(
        "the network file contains a rollback that this node has not finished: run \
         `dgt rollback --to-height {} --to-block {}`",
        rollback.height,
        rollback.block
    )]
    NotRolledBack {
        /// The first rollback that has not been applied to the block store.
        rollback: Box<Rollback>,
    },
    /// This node's files were rolled back, but the network file does not contain the rollback.
    #[error(
        "block-01.lmdb was rolled back to height {}, block {}, and now belongs to network {network_id}. However, the \
         network file does not contain this rollback. Copy the network file from a node that was rolled back",
        rollback.height,
        rollback.block
    )]
    RolledBack {
        /// The first rollback that the network file lacks.
        rollback: Box<Rollback>,
        /// The network's id after that rollback.
        network_id: NetworkId,
    },
    /// A rollback cannot be applied to the chain on disk.
    #[error("{0}")]
    Rollback(String),
    #[error(
        "{} contains only part of a snapshot, because its installation was interrupted: rerun `dgt snapshot install` \
         or `dgt join --snapshot`",
        .0.display()
    )]
    Installing(PathBuf),
    /// The pairs cannot be pruned yet.
    #[error("{0}")]
    Pruning(String),
    /// State and receipts would have to be computed from blocks that the node lacks.
    #[error(
        "{cause}. This node cannot rebuild the state and receipts, because it does not store the blocks up to height \
         {base}. Restore a backup, or run `dgt snapshot install --replace`"
    )]
    BelowBase { cause: String, base: u64 },
    /// A file lacks the newest blocks because the node was killed.
    #[error(
        "{file} has not reached the block file's height {blocks}: start the node once to let it catch up"
    )]
    Behind { file: String, blocks: u64 },
    /// The state needed to recompute the missing receipts has been pruned.
    #[error(
        "{file} is missing height {height}, perhaps because an older file was restored. The node cannot execute that \
         block again, because the state before the block was pruned. The oldest height kept is {oldest}. `dgt start \
         --rebuild` rebuilds state and receipts from the blocks"
    )]
    TooFarBehind {
        file: String,
        /// The first height without receipts.
        height: u64,
        /// The oldest height whose state is kept.
        oldest: u64,
    },
    /// The genesis block cannot be built from the genesis batches.
    #[error("genesis: {0}")]
    Genesis(String),
    #[error("block-01.lmdb begins with block {found}, but this network's genesis is {expected}")]
    OtherGenesis { found: Box<BlockId>, expected: Box<BlockId> },
    /// This node has neither committed nor executed the parent.
    #[error("the parent {parent} is unknown")]
    UnknownParent { parent: Box<BlockId> },
    /// The entries of a proposal do not match its header. The header may still be valid with other entries.
    #[error("the entries do not match the header")]
    OtherEntries,
    /// Executing the block gives a result that differs from what the block claims.
    #[error("{0}")]
    Check(String),
    /// A processor failed during a check. The block may be valid.
    #[error(transparent)]
    Processor(Box<FailedBatch>),
    /// A processor contradicts a proposal. The block may be valid.
    #[error(transparent)]
    Disagreement(Box<Disagreement>),
    #[error("block {height} does not follow the head at {head}")]
    NotNext { height: u64, head: u64 },
    #[error("block {height} is final, but this node has not executed it")]
    NotExecuted { height: u64 },
    /// Like [`Self::NotRolledBack`], where the missing record is one block above the last completed one.
    #[error(
        "the network file names block {} at height {}, and this node has not finished the relaunch that creates it: \
         run `dgt relaunch` with the flags that the members agreed on. If it was a plain rollback instead, run `dgt \
         rollback --to-height {} --to-block {}`",
        rollback.block,
        rollback.height,
        rollback.height,
        rollback.block
    )]
    NotRelaunched { rollback: Box<Rollback> },
}

impl LedgerError {
    /// Whether the error is due to a lack of space. If so, the files are intact, and the node can resume once it is
    /// restarted with more space.
    pub fn is_out_of_space(&self) -> bool {
        matches!(self, Self::Store(error) if error.is_out_of_space())
    }

    /// Whether the error means that a block requires a protocol version that this program does not support.
    pub fn is_unknown_protocol(&self) -> bool {
        matches!(self, Self::Store(StoreError::UnknownProtocol(_)))
    }
}
