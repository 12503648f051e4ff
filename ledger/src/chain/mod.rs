//! The chain: the only writer of blocks, receipts and state. It also keeps blocks that are executed but not
//! committed yet.

mod base;
mod charges;
mod checks;
mod error;
mod ids;
mod init;
mod merged;
mod moment;
mod open;
mod options;
mod pages;
mod pairs;
mod records;
mod relaunch;
mod stopped;
mod stores;
mod tree_cache;
mod write;

pub use base::Pruning;
pub(crate) use base::{check_log, create_at_base};
pub use checks::check_complete;
pub(crate) use checks::{FoundStores, check_heads, check_presence, check_together};
pub use error::LedgerError;
pub(crate) use init::MADE;
pub use merged::MergedLoad;
pub use moment::{Moment, MomentFile};
pub use options::{GenesisBlock, OpenOptions};
pub(crate) use pages::check_before_opening;
pub(crate) use records::for_each_receipt_record;
pub(crate) use stores::open_id_log;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;

use ledger_types::processor::{NoProcessors, Processors};
use ledger_types::{BatchId, BlockHeader, BlockId, Lineage, Protocol};
use parking_lot::{FairMutex, Mutex};

use crate::execute::{
    BlockTemplate, Built, CheckError, Executed, Executor, FailedBatch, Pace, ParentView, PendingBatch,
    ProposedEntry, Selection, Unhurried, list_of, protocol_after,
};
use crate::place::Head;
use crate::reader::{CommittedStores, Reader};
use crate::store::{ConsensusFile, StoreError};

/// The open files of one data directory. They are closed, and their lock files removed, when the `Ledger` and the last
/// [`Reader`] are dropped.
pub struct Ledger {
    // Dropped before `committed`, which holds the directory's lock.
    consensus: ConsensusFile,
    committed: Arc<CommittedStores>,
    executor: Executor,
    /// From the operator's network file. It names the blocks that may be relaunches.
    lineage: Lineage,
    /// Executed blocks that are not committed yet. New blocks may be built on them.
    executed: Mutex<BTreeMap<BlockId, Arc<Executed>>>,
    /// Fair, so that a backup gets its turn between commits.
    writing: FairMutex<()>,
    /// See [`OpenOptions::file_bytes`].
    file_bytes: u64,
    /// See [`Ledger::stop_waiting`].
    is_stopping: AtomicBool,
}

/// A block that this node has built, and the candidates that it left out for a reason of their own.
pub struct Proposed {
    pub executed: Arc<Executed>,
    /// Their dependencies are not committed yet.
    pub deferred: Vec<BatchId>,
    /// A processor or the engine of contracts failed on them. There is at most one for each external family.
    pub failed: Vec<FailedBatch>,
}

impl Ledger {
    /// For tests, which compare executors.
    #[doc(hidden)]
    pub fn execute_with(&mut self, executor: Executor) {
        self.executor = executor;
    }

    pub fn reader(&self) -> Reader {
        Reader(self.committed.clone())
    }

    pub fn lineage(&self) -> &Lineage {
        &self.lineage
    }

    pub fn consensus(&self) -> &ConsensusFile {
        &self.consensus
    }

    /// Loads the id filters into memory, so that looking up a new id rarely reads a file. Loading checks the pages
    /// that it reads. Blocks may be committed meanwhile.
    /// `go_on` is called for every id; if it returns `false`, loading stops with an `Interrupted` error.
    pub fn load_ids(&self, go_on: &dyn Fn() -> bool) -> Result<(), StoreError> {
        self.ids().preload(go_on);
        self.committed.block.load_ids(go_on)?;
        self.committed.receipts.load_ids(go_on)
    }

    /// For each closed file whose id filter is missing or damaged, checks the file and stores a new filter. Costs
    /// nothing if all filters are intact. Blocks may be committed meanwhile, and `go_on` works as in
    /// [`Ledger::load_ids`].
    pub fn store_filters(&self, go_on: &dyn Fn() -> bool) -> Result<(), StoreError> {
        self.committed.block.store_filters(go_on)?;
        self.committed.receipts.store_filters(go_on)
    }

    /// Builds a block on `parent` from the candidate batches, in order, until the block is full or contains
    /// `max_transactions` transactions. Adds the block to the executed blocks. Also returns the candidates whose
    /// dependencies are not committed yet.
    pub fn build(
        &self,
        parent: &BlockId,
        slot: &BlockTemplate,
        candidates: &[PendingBatch],
        max_transactions: usize,
    ) -> Result<(Arc<Executed>, Vec<BatchId>), LedgerError> {
        let selection = Selection { main: candidates.to_vec(), ..Selection::default() };
        let built = self.propose(parent, slot, &selection, max_transactions, &Unhurried, &NoProcessors)?;
        Ok((built.executed, built.deferred))
    }

    /// Like [`Self::build`], but within a leader's time, and with processors for external families.
    pub fn propose(
        &self,
        parent: &BlockId,
        slot: &BlockTemplate,
        selection: &Selection,
        max_transactions: usize,
        pace: &dyn Pace,
        processors: &dyn Processors,
    ) -> Result<Proposed, LedgerError> {
        let propose = |view: &ParentView| {
            Ok(self.executor.propose(view, slot, selection, max_transactions, pace, processors)?)
        };
        let Built { executed, deferred, failed } = self.on_parent(parent, propose)?;
        Ok(Proposed { executed: self.keep(executed), deferred, failed })
    }

    /// Executes another node's proposal and, if it is valid, adds it to the executed blocks. Entries that do not match
    /// the header are refused before anything is executed.
    pub fn check(
        &self,
        header: &BlockHeader,
        entries: &[ProposedEntry],
        pace: &dyn Pace,
        processors: &dyn Processors,
    ) -> Result<Arc<Executed>, LedgerError> {
        let list = list_of(header, entries)?;
        let check =
            |view: &ParentView| Ok(self.executor.check(view, header, entries, &list, pace, processors)?);
        let executed = self.on_parent(&header.parent, check)?;
        Ok(self.keep(executed))
    }

    /// Executes a stored block and adds it to the executed blocks. The batch rejections recorded in it are not
    /// rechecked, and its records take the place of processors.
    pub fn replay(&self, block: &ledger_types::Block) -> Result<Arc<Executed>, LedgerError> {
        let executed = self.on_parent(&block.header.parent, |view| {
            Ok(self.executor.replay(view, block, &self.lineage)?)
        })?;
        Ok(self.keep(executed))
    }

    /// The block with this id, if it is executed but not committed yet.
    pub fn executed(&self, id: &BlockId) -> Option<Arc<Executed>> {
        self.executed.lock().get(id).cloned()
    }

    /// Drops an executed block that will never be committed.
    pub fn forget(&self, id: &BlockId) {
        self.executed.lock().remove(id);
    }

    pub fn head(&self) -> Head {
        self.reader().head()
    }

    /// Fails if the next block requires a protocol version that this program does not support.
    pub fn check_rules(&self) -> Result<(), StoreError> {
        protocol_after(&ParentView::new(self.reader(), Some(self.head().height), Vec::new())).map(drop)
    }

    /// The protocol of a block whose parent is committed or executed.
    pub fn protocol_after(&self, parent: &BlockId) -> Result<Protocol, LedgerError> {
        self.on_parent(parent, |view| Ok(protocol_after(view)?))
    }

    fn keep(&self, executed: Executed) -> Arc<Executed> {
        let executed = Arc::new(executed);
        self.executed.lock().insert(executed.id(), executed.clone());
        executed
    }

    /// Runs `execute` on the parent's state. If a concurrent commit prunes the state being read, execution restarts
    /// from a newer committed ancestor. If there is no newer one, the parent is reported as unknown. Such a parent is
    /// obsolete: the chain moved past it long ago. A block of protocol 3 first waits until the id log is complete.
    pub(crate) fn on_parent<T>(
        &self,
        parent: &BlockId,
        execute: impl Fn(&ParentView) -> Result<T, LedgerError>,
    ) -> Result<T, LedgerError> {
        let mut began_on = None;
        loop {
            let view = self.view_of(parent)?;
            match execute(&view) {
                Err(LedgerError::Store(StoreError::NoState { .. })) if view.base_height() > began_on => {
                    began_on = view.base_height();
                }
                Err(LedgerError::Store(StoreError::NoState { .. })) => {
                    return Err(LedgerError::UnknownParent { parent: Box::new(*parent) });
                }
                Err(LedgerError::Store(StoreError::IdsBehind)) => self.complete_ids()?,
                done => return done,
            }
        }
    }

    /// The view of the chain against which a child of `parent` is executed.
    fn view_of(&self, parent: &BlockId) -> Result<ParentView, LedgerError> {
        let reader = self.reader();
        let mut layers = Vec::new();
        let mut next = *parent;
        // A commit publishes the new head before it drops the executed blocks, so every block is found either through
        // the reader or in `executed`.
        let executed = self.executed.lock();
        loop {
            if let Some(height) = reader.height_of(&next)? {
                return Ok(ParentView::new(reader, Some(height), layers));
            }
            let Some(layer) = executed.get(&next) else {
                return Err(LedgerError::UnknownParent { parent: Box::new(*parent) });
            };
            layers.push(layer.clone());
            next = layer.header().parent;
        }
    }
}

impl From<CheckError> for LedgerError {
    fn from(error: CheckError) -> Self {
        match error {
            CheckError::Store(error) => Self::Store(error),
            CheckError::OtherEntries => Self::OtherEntries,
            CheckError::Processor(failed) => Self::Processor(failed),
            CheckError::Disagreement(disagreement) => Self::Disagreement(disagreement),
            differs => Self::Check(differs.to_string()),
        }
    }
}
