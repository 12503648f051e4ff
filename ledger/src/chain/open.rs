//! Opening a ledger: locks, files, genesis, and recovery after a crash.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;
use std::path::Path;
use std::sync::Arc;

use ledger_types::{Lineage, ValidatorId};
use parking_lot::{FairMutex, Mutex};

use super::checks::{check_presence_except, first_to_replay};
use super::stores::open_stores;
use super::write::WriteGroup;
use super::{GenesisBlock, Ledger, LedgerError, OpenOptions, init};
use crate::durable::create_private_folder;
use crate::execute::{BlockTemplate, Executed, Executor, ParentView, PendingBatch};
use crate::index::SLICES;
use crate::memory;
use crate::place::Head;
use crate::progress::ProgressLog;
use crate::reader::CommittedStores;
use crate::snapshot::Marker;
use crate::store::{FileKind, FileLock, StoreError};

impl Ledger {
    /// Opens or creates the ledger in a data directory, and completes any work that a crash interrupted.
    pub fn open(options: &OpenOptions) -> Result<Self, LedgerError> {
        Self::open_under(options, &options.genesis.lineage)
    }

    /// The stores must have the lineage in `options`. Blocks are replayed under `lineage`.
    pub(super) fn open_under(options: &OpenOptions, lineage: &Lineage) -> Result<Self, LedgerError> {
        let directory = &options.directory;
        create_private_folder(directory)
            .map_err(|source| LedgerError::Directory { path: directory.clone(), source })?;
        let lock = FileLock::take(&directory.join("node.lock"))?;
        Marker::refuse(directory)?;
        init::complete(directory, |making| {
            let lock = FileLock::take(&making.join("node.lock"))?;
            Self::open_files(making, lock, options, lineage)?.sync()?;
            Ok(())
        })?;
        let rebuilt: &[_] = if options.rebuild { &[FileKind::Merkle, FileKind::Receipts] } else { &[] };
        check_presence_except(directory, rebuilt)?;
        Self::open_files(directory, lock, options, lineage)
    }

    fn open_files(
        directory: &Path,
        lock: FileLock,
        options: &OpenOptions,
        lineage: &Lineage,
    ) -> Result<Self, LedgerError> {
        let (committed, consensus) = open_stores(directory, lock, options)?;
        let ledger = Self {
            committed: Arc::new(committed),
            consensus,
            executor: Executor::new(options.registry.clone()),
            lineage: lineage.clone(),
            executed: Mutex::new(BTreeMap::new()),
            writing: FairMutex::new(()),
            file_bytes: options.file_bytes,
            is_stopping: false.into(),
        };
        ledger.write_genesis(&options.genesis)?;
        ledger.committed.recent.load(&ledger.committed.block)?;
        ledger.start_ids()?;
        ledger.recover()?;
        if ledger.head().height < SLICES {
            // The chain is so short that all its blocks have just been read, so it is cheap to load the id filters
            // right now.
            ledger.load_ids(&|| true)?;
        }
        ledger.reader().load_epoch()?;
        ledger.check_rules()?;
        Ok(ledger)
    }

    /// Executes the genesis batches to build block 0. Writes the block if the block store is empty; otherwise compares
    /// it with the stored block 0.
    fn write_genesis(&self, genesis: &GenesisBlock) -> Result<(), LedgerError> {
        let slot = BlockTemplate {
            network_id: genesis.lineage.first(),
            cfg_hash: genesis.cfg_hash,
            epoch: 0,
            view: 0,
            proposer: ValidatorId { cluster: 0, node: 0 },
            time_ms: genesis.time_ms,
        };
        let nothing = ParentView::new(self.reader(), None, Vec::new());
        let candidates = genesis.batches.iter().map(|batch| PendingBatch {
            batch: Arc::new(batch.clone()),
            waited_enough: true,
            since_height: 0,
        });
        let candidates: Vec<_> = candidates.collect();
        let executed = self.executor.build(&nothing, &slot, &candidates, usize::MAX)?.executed;
        if let Some(rejection) = executed.block().rejections().next() {
            return Err(LedgerError::Genesis(rejection.message.clone()));
        }
        if executed.block().entries.len() != genesis.batches.len() {
            return Err(LedgerError::Genesis("a batch occurs twice, or the block is full".into()));
        }
        let stored = match self.committed.block.base() {
            Some(base) => Some(base.kept(0)?.id()),
            None => self.reader().stored_block(0)?.map(|(id, _)| id),
        };
        match stored {
            None => self.write(&[Arc::new(executed)]),
            Some(found) if found == executed.id() => Ok(()),
            Some(found) => {
                let found = Box::new(found);
                let expected = Box::new(executed.id());
                Err(LedgerError::OtherGenesis { found, expected })
            }
        }
    }

    /// Replays stored blocks until receipts and state have caught up with the block store.
    fn recover(&self) -> Result<(), LedgerError> {
        let CommittedStores { block, receipts, merkle, head, nodes, .. } = &*self.committed;
        let blocks = Head::of(block.newest())?.ok_or_else(|| {
            StoreError::damaged(block.newest().name(), "head", "missing although the file has blocks")
        })?;
        let behind = first_to_replay(block, receipts.newest(), merkle)?;
        if behind <= blocks.height {
            tracing::info!(from = behind, to = blocks.height, "re-executing blocks");
        }
        self.align_receipts()?;
        let mut progress = ProgressLog::begin("still re-executing blocks", blocks.height + 1 - behind);
        nodes.reset_for_replay(memory::limit_bytes());
        let mut next = behind;
        while next <= blocks.height {
            // A write of receipts must not reach beyond their pair.
            let last = block.get(block.index_at(next)).head()?.height;
            next += self.replay_group(next..=last)?;
            self.align_receipts()?;
            progress.reach(next - behind);
        }
        nodes.reset(0);
        *head.write() = Some(blocks);
        Ok(())
    }

    fn head_at(&self, height: u64) -> Result<Head, LedgerError> {
        Ok(Head::of_header(&self.committed.block.header(height)?))
    }

    /// Executes the first of these stored blocks, as many as share a write, and returns how many.
    fn replay_group(&self, heights: RangeInclusive<u64>) -> Result<u64, LedgerError> {
        // Move the head back to the first block's parent. State is read at that height, so any newer versions that the
        // file already contains are ignored.
        let base = heights.start().checked_sub(1);
        *self.committed.head.write() = base.map(|base| self.head_at(base)).transpose()?;
        let mut write = WriteGroup::default();
        let mut group: Vec<Arc<Executed>> = Vec::new();
        for height in heights {
            let block = self.committed.block.read_block(height)?;
            let parent = ParentView::new(self.reader(), base, group.iter().rev().cloned().collect());
            let executed = self.executor.replay(&parent, &block, &self.lineage)?;
            // Block 0 stays alone, because the others need a committed ancestor.
            let is_last = write.is_full_with(&executed) || height == 0;
            group.push(Arc::new(executed));
            if is_last {
                break;
            }
        }
        self.write_derived(&group)?;
        Ok(group.len() as u64)
    }
}
