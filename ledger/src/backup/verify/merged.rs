//! Detects stores into which `mdb_load` has merged an older dump. Such a merge is the most frequent cause of unexpected
//! records: `mdb_load` adds a dump's records to the existing file, so records that are newer than the dump remain in
//! the file.

use super::files::Files;
use crate::chain::LedgerError;
use crate::place::{BatchPlace, Head, TransactionPlace};
use crate::store::{File, FileKind, StoreError, schema};

/// Appends a hint to a damaged-file error if `mdb_load` appears to have merged an older dump into the file.
pub(super) fn explain(files: &Files, error: LedgerError) -> LedgerError {
    let LedgerError::Store(StoreError::Damaged { file, record, reason }) = error else { return error };
    let kind = FileKind::REQUIRED.into_iter().find(|kind| files.of(*kind).name() == file);
    let is_merged = kind.is_some_and(|kind| has_more_than_its_head(files.of(kind), kind).unwrap_or(false));
    let reason = if is_merged {
        format!("{reason}; mdb_load may have merged an older dump into this file")
    } else {
        reason
    };
    StoreError::Damaged { file, record, reason }.into()
}

/// Whether a store has records for a height above its own head.
fn has_more_than_its_head(file: &File, kind: FileKind) -> Result<bool, StoreError> {
    let Some(above) = Head::of(file)?.and_then(|head| head.height.checked_add(1)) else { return Ok(false) };
    let first = match kind {
        FileKind::Block => schema::block_by_height(above),
        FileKind::Merkle => schema::state_version(above),
        FileKind::Receipts => {
            schema::receipt(TransactionPlace { batch: BatchPlace { height: above, entry: 0 }, index: 0 })
        }
        FileKind::Consensus | FileKind::Ids => return Ok(false),
    };
    Ok(file.read()?.at_or_after(&first)?.is_some_and(|(key, _)| key.first() == first.first()))
}
