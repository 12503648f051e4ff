//! Opens the files of a stopped node for reading.

use std::path::Path;
use std::sync::Arc;

use ledger_types::Lineage;
use parking_lot::RwLock;

use crate::chain::{LedgerError, Moment, check_lineage, open_id_log};
use crate::ids::{IdLog, IdStore};
use crate::place::Head;
use crate::reader::CommittedStores;
use crate::store::{
    ConsensusFile, File, FileKind, FileLock, FileName, NumberedStore, StoreError, lineage, schema,
};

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
        let open = |kind| File::open_existing(&FileName::first(kind).path_in(directory));
        let block = NumberedStore::open_blocks(directory, &File::open_existing)?;
        let receipts = NumberedStore::open_receipts(&block, &File::open_existing)?;
        let merkle = open(FileKind::Merkle)?;
        let consensus = open(FileKind::Consensus)?;
        let lineage = network_of([block.newest(), &merkle, receipts.newest(), &consensus], &block, expected)?;
        let (consensus, _) = ConsensusFile::new(consensus, lineage.current())?;
        let head = RwLock::new(Head::of(block.newest())?);
        let ids = open_id_log(directory, &block)?;
        let (recent, top) = Default::default();
        let committed = Arc::new(CommittedStores {
            ids: None,
            epoch: RwLock::default(),
            block,
            receipts,
            merkle,
            head,
            recent,
            top,
            _lock: lock,
        });
        Ok(Self { lineage, consensus, ids, committed })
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

/// Fails if one of the four stores is missing.
pub(in crate::backup) fn check_presence(directory: &Path) -> Result<(), LedgerError> {
    let Some(missing) = FileName::missing_stores(directory).into_iter().next() else { return Ok(()) };
    let Some(present) = FileName::any_in(directory) else {
        return Err(LedgerError::NoLedger(directory.to_owned()));
    };
    Err(LedgerError::Missing {
        missing: missing.file_name(),
        present: present.to_string(),
        advice: "the ledger is not complete",
    })
}

/// Returns the network's lineage, after checking it against the meta record of each store's newest file. `files` must
/// be in the order of [`FileKind::REQUIRED`].
fn network_of(
    files: [&File; 4],
    store: &NumberedStore,
    expected: Option<&Lineage>,
) -> Result<Lineage, LedgerError> {
    for file in files {
        // An empty file would be mistaken for a new one and written to.
        if file.read()?.is_empty()? {
            return Err(StoreError::damaged(file.name(), "meta", "the file has no records").into());
        }
    }
    let blocks = files[0];
    let lineage = match (expected, lineage::read(blocks)?) {
        (Some(expected), _) => expected.clone(),
        (None, Some(stored)) => stored,
        (None, None) => store.header(0)?.network_id.into(),
    };
    check_lineage(blocks, &lineage)?;
    for (file, kind) in files.iter().zip(FileKind::REQUIRED) {
        schema::check_meta(file, kind, lineage.current())?;
    }
    Ok(lineage)
}
