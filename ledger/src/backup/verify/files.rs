//! Opens the files of a stopped node for reading.

use std::path::Path;
use std::sync::Arc;

use ledger_types::Lineage;
use parking_lot::RwLock;

use crate::chain::{
    FoundStores, LedgerError, Moment, check_before_opening, check_presence, check_together, open_id_log,
};
use crate::execute::{ParentView, protocol_after};
use crate::ids::{IdLog, IdStore};
use crate::index::Recent;
use crate::memory;
use crate::place::Head;
use crate::reader::{CommittedStores, Reader};
use crate::snapshot::Marker;
use crate::state::{NodeCache, Top};
use crate::store::{Access, ConsensusFile, File, FileKind, FileLock, StoreError, pages};

pub(in crate::backup) struct Files {
    pub(in crate::backup) lineage: Lineage,
    pub(in crate::backup) consensus: ConsensusFile,
    /// The id log as it is in the folder.
    pub(in crate::backup) ids: Option<IdLog>,
    /// The other stores, readable up to the head of the block store.
    pub(in crate::backup) committed: Arc<CommittedStores>,
}

impl Files {
    /// Opens all files. If `expected` is `None`, the network's lineage is read from the block store.
    pub(in crate::backup) fn open(
        lock: FileLock,
        directory: &Path,
        expected: Option<&Lineage>,
    ) -> Result<Self, LedgerError> {
        let FoundStores { lineage, block, receipts, merkle, consensus } =
            FoundStores::open(directory, expected, &open_filled)?;
        let head = RwLock::new(Head::of(block.newest())?);
        let ids = open_id_log(directory, &block)?;
        let (recent, gaps) = Default::default();
        let top = Top::within(memory::limit_bytes());
        let committed = Arc::new(CommittedStores {
            ids: None,
            epoch: RwLock::default(),
            block,
            receipts,
            merkle,
            head,
            recent,
            nodes: NodeCache::below(&top),
            top,
            gaps,
            _lock: lock,
        });
        Ok(Self { lineage, consensus, ids, committed })
    }

    /// Runs the checks with which a start goes on once the files are open.
    pub(super) fn check_start(&self) -> Result<(), LedgerError> {
        let CommittedStores { block, receipts, merkle, .. } = &*self.committed;
        block.last().head()?;
        check_together(block, receipts, merkle)?;
        Recent::default().load(block)?;
        let reader = Reader(self.committed.clone());
        reader.load_epoch()?;
        if let Some(state) = Head::of(merkle)? {
            protocol_after(&ParentView::new(reader, Some(state.height), Vec::new()))?;
        }
        Ok(())
    }

    /// Makes it possible to look up ids.
    pub(super) fn load_ids(&mut self, directory: &Path) -> Result<(), StoreError> {
        let committed =
            Arc::get_mut(&mut self.committed).expect("invariant: no reader shares the stores yet");
        if committed.block.has_ids_hash()? {
            committed.ids = Some(IdStore::open_to_read(self.ids.clone(), directory, &committed.block)?);
        }
        Ok(())
    }

    pub(in crate::backup) fn hold(&self) -> Result<Moment<'_>, StoreError> {
        Moment::of(&self.committed, &self.consensus, self.ids.as_ref())
    }

    /// The newest file of one of the [required](FileKind::REQUIRED) stores.
    pub(in crate::backup) fn of(&self, kind: FileKind) -> &File {
        match kind {
            FileKind::Block => self.committed.block.newest(),
            FileKind::Merkle => &self.committed.merkle,
            FileKind::Receipts => self.committed.receipts.newest(),
            FileKind::Consensus => self.consensus.file(),
            FileKind::Ids => unreachable!("invariant: the id store is not required"),
        }
    }
}

/// Fails if a start would refuse the files of this stopped node, short of executing blocks. Writes nothing. Returns a
/// reader at the newest block whose state is stored, if there is one. It cannot look up batches and transactions.
pub fn check_start(directory: &Path, lineage: &Lineage) -> Result<Option<Reader>, LedgerError> {
    let lock = lock_ledger(directory)?;
    // A node checks its large stores only while it runs, but then damage stops it, too.
    FileKind::ALL.into_iter().try_for_each(|kind| check_before_opening(directory, kind, u64::MAX))?;
    let files = Files::open(lock, directory, Some(lineage))?;
    files.check_start()?;
    let head = Head::of(&files.committed.merkle)?;
    *files.committed.head.write() = head;
    Ok(head.map(|_| Reader(files.committed)))
}

/// Locks a folder, which must have a whole ledger.
pub(super) fn lock_ledger(directory: &Path) -> Result<FileLock, LedgerError> {
    let lock = FileLock::take_to_read(&directory.join("node.lock"))?;
    Marker::refuse(directory)?;
    check_presence(directory).map(|()| lock)
}

/// Refuses an empty file, which would be mistaken for a new one and written to.
fn open_filled(path: &Path, kind: FileKind) -> Result<File, StoreError> {
    pages::check_length(path)?;
    // Heights are read ahead by their keys. The old nodes and values that they refer to have no useful neighbours.
    let access = if kind == FileKind::Merkle { Access::Random } else { Access::Sequential };
    let file = File::open_existing_for(path, access)?;
    if file.read()?.is_empty()? {
        return Err(StoreError::damaged(file.name(), "meta", "the file has no records"));
    }
    Ok(file)
}
