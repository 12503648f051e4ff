//! Recognises a store into which `mdb_load` has merged an older dump.
//!
//! `mdb_load` adds a dump's records to an existing file. The head record then comes from the dump, while the records of
//! later blocks remain. No crash leaves that pattern, because a head is written in the same transaction as its records.
//! A dump that is not older than the file leaves no such records, and only `dgt verify` can find what it has mixed.

use std::fmt;
use std::path::Path;

use super::LedgerError;
use super::pages::check_before_opening;
use crate::place::{BatchPlace, Head, TransactionPlace};
use crate::store::{File, FileKind, FileLock, StoreError, existing_files, schema};

/// The default of `store.check_mib`, so that the search takes no longer than a start.
const CHECK_BYTES: u64 = 256 << 20;

/// A file that contains both an older dump and its own newer records.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MergedLoad {
    pub file: String,
    /// The height at which the dump ends.
    pub height: u64,
}

impl MergedLoad {
    /// Searches the data folder of a stopped node, which may be empty. Writes nothing.
    pub fn find(directory: &Path) -> Result<Option<Self>, LedgerError> {
        if !directory.exists() {
            return Ok(None);
        }
        let _lock = FileLock::take_to_read(&directory.join("node.lock"))?;
        for kind in [FileKind::Block, FileKind::Merkle, FileKind::Receipts] {
            let Some(newest) = existing_files(directory, kind)?.pop() else { continue };
            // Reading a damaged page could crash LMDB.
            check_before_opening(directory, kind, CHECK_BYTES)?;
            if let Some(merged) = Self::in_file(&File::open_existing(&newest.path_in(directory))?, kind)? {
                return Ok(Some(merged));
            }
        }
        Ok(None)
    }

    /// Looks for records of a height above the file's own head.
    pub(crate) fn in_file(file: &File, kind: FileKind) -> Result<Option<Self>, StoreError> {
        let Some(Head { height, .. }) = Head::of(file)? else { return Ok(None) };
        let Some(above) = height.checked_add(1) else { return Ok(None) };
        let first = match kind {
            FileKind::Block => schema::block_by_height(above),
            FileKind::Merkle => schema::state_version(above),
            FileKind::Receipts => {
                schema::receipt(TransactionPlace { batch: BatchPlace { height: above, entry: 0 }, index: 0 })
            }
            FileKind::Consensus | FileKind::Ids => return Ok(None),
        };
        let is_merged =
            file.read()?.at_or_after(&first)?.is_some_and(|(key, _)| key.first() == first.first());
        Ok(is_merged.then(|| Self { file: file.name().to_owned(), height }))
    }
}

impl fmt::Display for MergedLoad {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "mdb_load has merged a dump of height {} into the newer {}, so this node would not have the dump's state. \
             Load the dumps into an empty data folder (docs/operate/lmdb-tools.md)",
            self.height, self.file
        )
    }
}
