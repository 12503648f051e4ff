//! Opening a ledger: locks, files, genesis, and recovery after a crash.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use ledger_types::family::FamilyRegistry;
use ledger_types::{Batch, ConfigHash, Lineage, ValidatorId, Verified};
use parking_lot::{Mutex, RwLock};

use super::{Ledger, LedgerError, init, pages};
use crate::durable::unless_missing;
use crate::execute::{BlockTemplate, Executor, ParentView, PendingBatch};
use crate::index::Recent;
use crate::memory;
use crate::place::Head;
use crate::reader::CommittedStores;
use crate::state::Top;
use crate::store::read_block;
use crate::store::{ConsensusFile, Durability, File, FileKind, FileLock, StoreError, lineage, schema};

/// The contents of block 0.
#[derive(Clone)]
pub struct GenesisBlock {
    /// The network's ids. Block 0 has the first; later ones come from agreed rollbacks.
    pub lineage: Lineage,
    /// Identifies the first committee.
    pub cfg_hash: ConfigHash,
    /// In milliseconds since 1970.
    pub time_ms: u64,
    /// Every batch must be valid, or opening the ledger fails.
    pub batches: Vec<Verified<Batch>>,
}

pub struct OpenOptions {
    /// The directory of the four files. Created if it does not exist.
    pub directory: PathBuf,
    /// The size in bytes that each file may reach; 0 means no limit but the disk.
    pub map_bytes: usize,
    /// Rebuilds state and receipts from the blocks.
    pub rebuild: bool,
    /// Files up to this size in bytes are checked before they are opened ([`crate::store::pages`]), larger ones by
    /// [`Ledger::check_large_files`]. The vote store is always checked before it is opened.
    pub check_bytes: u64,
    pub genesis: GenesisBlock,
    pub registry: Arc<dyn FamilyRegistry>,
}

impl Ledger {
    /// Opens the ledger of a data directory, or creates it, and completes whatever a crash interrupted.
    pub fn open(options: &OpenOptions) -> Result<Self, LedgerError> {
        let directory = &options.directory;
        std::fs::create_dir_all(directory)
            .map_err(|source| LedgerError::Directory { path: directory.clone(), source })?;
        let lock = FileLock::take(&directory.join("node.lock"))?;
        init::complete(directory, |making| {
            let lock = FileLock::take(&making.join("node.lock"))?;
            Self::open_files(making, lock, options)?.sync()?;
            Ok(())
        })?;
        check_presence(directory, options)?;
        Self::open_files(directory, lock, options)
    }

    fn open_files(directory: &Path, lock: FileLock, options: &OpenOptions) -> Result<Self, LedgerError> {
        if options.rebuild {
            remove_derived(directory)?;
        }
        pages::check_before_opening(directory, options.check_bytes)?;
        let network_id = options.genesis.lineage.current();
        let open = |kind| open_file(directory, kind, options.map_bytes);
        let block = open(FileKind::Block)?;
        lineage::begin(&block, &options.genesis.lineage)?;
        check_lineage(&block, &options.genesis.lineage)?;
        let (consensus, _) = ConsensusFile::new(open(FileKind::Consensus)?, network_id)?;
        let committed = CommittedStores {
            block,
            receipts: open(FileKind::Receipts)?,
            merkle: open(FileKind::Merkle)?,
            head: RwLock::new(None),
            epoch: RwLock::default(),
            recent: Recent::default(),
            top: Top::within(memory::limit_bytes()),
            _lock: lock,
        };
        schema::check_meta(&committed.block, FileKind::Block, network_id)?;
        schema::check_meta(&committed.receipts, FileKind::Receipts, network_id)?;
        schema::check_meta(&committed.merkle, FileKind::Merkle, network_id)?;
        let ledger = Self {
            committed: Arc::new(committed),
            consensus,
            executor: Executor::new(options.registry.clone()),
            executed: Mutex::new(BTreeMap::new()),
            writing: Mutex::new(()),
        };
        ledger.write_genesis(&options.genesis)?;
        ledger.committed.recent.load(&ledger.committed.block)?;
        ledger.recover()?;
        ledger.reader().load_epoch()?;
        ledger.check_rules()?;
        Ok(ledger)
    }

    /// Executes the genesis batches. Writes block 0 into an empty block store; otherwise compares it with the
    /// stored one.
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
        match self.reader().stored_block(0)? {
            None => self.write(&[Arc::new(executed)]),
            Some((found, _)) if found == executed.id() => Ok(()),
            Some((found, _)) => {
                let found = Box::new(found);
                let expected = Box::new(executed.id());
                Err(LedgerError::OtherGenesis { found, expected })
            }
        }
    }

    /// Replays stored blocks until receipts and state have caught up with the block store.
    fn recover(&self) -> Result<(), LedgerError> {
        let CommittedStores { block, receipts, merkle, head, .. } = &*self.committed;
        let blocks = Head::of(block)?.ok_or_else(|| {
            StoreError::damaged(block.name(), "head", "missing although the file has blocks")
        })?;
        let mut behind = blocks.height + 1;
        for (file, kind) in [(receipts, FileKind::Receipts), (merkle, FileKind::Merkle)] {
            match Head::of(file)? {
                Some(ahead) if ahead.height > blocks.height => {
                    let height = ahead.height;
                    let blocks = blocks.height;
                    return Err(LedgerError::Ahead { file: kind.file_name(), height, blocks });
                }
                Some(head) if head != self.head_at(head.height)? => {
                    let reason = "differs from the block file at its height";
                    return Err(StoreError::damaged(file.name(), "head", reason).into());
                }
                Some(head) => behind = behind.min(head.height + 1),
                None => behind = 0,
            }
        }
        let replayed = blocks.height + 1 - behind;
        if replayed > 0 {
            tracing::info!(from = behind, to = blocks.height, "re-executing blocks");
        }
        let oldest = self.reader().oldest_state()?;
        if replayed > 0 && oldest > 0 && behind <= oldest {
            return Err(LedgerError::TooFarBehind { height: behind, oldest });
        }
        for height in behind..=blocks.height {
            self.replay_stored(height)?;
        }
        *head.write() = Some(blocks);
        Ok(())
    }

    fn head_at(&self, height: u64) -> Result<Head, LedgerError> {
        let block = read_block(&self.committed.block, height)?;
        Ok(Head { height, id: block.id(), state_root: block.header.state_root })
    }

    fn replay_stored(&self, height: u64) -> Result<(), LedgerError> {
        let block = read_block(&self.committed.block, height)?;
        // State is read at the parent's height, so versions above it that the file already has are never seen.
        *self.committed.head.write() = height.checked_sub(1).map(|below| self.head_at(below)).transpose()?;
        let parent = ParentView::new(self.reader(), height.checked_sub(1), Vec::new());
        let executed = self.executor.replay(&parent, &block)?;
        self.write_derived(&[Arc::new(executed)])
    }
}

fn open_file(directory: &Path, kind: FileKind, map_bytes: usize) -> Result<File, StoreError> {
    let durability = match kind {
        // The block store is synced on every commit too; otherwise a power loss could leave receipts or state ahead of
        // it.
        FileKind::Consensus | FileKind::Block => Durability::EveryCommit,
        FileKind::Merkle | FileKind::Receipts => Durability::UntilSync,
    };
    File::open_growing(&directory.join(kind.file_name()), durability, map_bytes)
}

/// Checks that the block store has exactly the rollbacks of the network file.
pub(crate) fn check_lineage(blocks: &File, expected: &Lineage) -> Result<(), LedgerError> {
    let stored = match lineage::read(blocks)? {
        Some(stored) => stored,
        // A new file gets its ids from the network file.
        None if blocks.read()?.is_empty()? => return Ok(()),
        None => expected.first().into(),
    };
    let next_of = |longer: &Lineage, shorter: &Lineage| longer.rollbacks()[shorter.rollbacks().len()];
    match (stored.is_begin_of(expected), expected.is_begin_of(&stored)) {
        (true, true) => Ok(()),
        (true, false) => Err(LedgerError::NotRolledBack { rollback: Box::new(next_of(expected, &stored).0) }),
        (false, true) => {
            let (rollback, network_id) = next_of(&stored, expected);
            Err(LedgerError::RolledBack { rollback: Box::new(rollback), network_id })
        }
        (false, false) => {
            let found = stored.current();
            let expected = expected.current();
            Err(StoreError::OtherNetwork { file: blocks.name().to_owned(), found, expected }.into())
        }
    }
}

/// Removes the files that can be rebuilt from the blocks. They may be damaged, so they are not even opened.
fn remove_derived(directory: &Path) -> Result<(), LedgerError> {
    for kind in [FileKind::Merkle, FileKind::Receipts] {
        let path = directory.join(kind.file_name());
        unless_missing(std::fs::remove_file(&path))
            .map_err(|source| LedgerError::Directory { path, source })?;
    }
    Ok(())
}

/// Requires that all of the four files exist, or none. With `rebuild`, state and receipts may be missing.
fn check_presence(directory: &Path, options: &OpenOptions) -> Result<(), LedgerError> {
    let (there, missing): (Vec<FileKind>, Vec<FileKind>) =
        FileKind::ALL.into_iter().partition(|kind| directory.join(kind.file_name()).exists());
    let refuse = |missing: FileKind, present: &'static str, advice| {
        Err(LedgerError::Missing { missing: missing.file_name(), present, advice })
    };
    let Some(present) = there.first().map(|kind| kind.file_name()) else {
        return Ok(());
    };
    for kind in missing {
        match kind {
            FileKind::Merkle | FileKind::Receipts if options.rebuild => {}
            FileKind::Merkle | FileKind::Receipts => {
                return refuse(kind, present, "`dgt start --rebuild` rebuilds it from the blocks");
            }
            FileKind::Block => return refuse(kind, present, "restore it from a backup"),
            FileKind::Consensus => {
                let advice = "without it this node cannot know how it voted; restore it from a backup";
                return refuse(kind, present, advice);
            }
        }
    }
    Ok(())
}
