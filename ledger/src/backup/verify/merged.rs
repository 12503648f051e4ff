//! Explains an unexpected record by a [`MergedLoad`], which is the most frequent cause.

use super::files::Files;
use crate::chain::{LedgerError, MergedLoad};
use crate::store::{FileKind, StoreError};

/// Appends a hint to a damaged-file error if `mdb_load` appears to have merged an older dump into the file.
pub(super) fn explain(files: &Files, error: LedgerError) -> LedgerError {
    let LedgerError::Store(StoreError::Damaged { file, record, reason }) = error else { return error };
    let kind = FileKind::REQUIRED.into_iter().find(|kind| files.of(*kind).name() == file);
    let is_merged = kind.is_some_and(|kind| matches!(MergedLoad::in_file(files.of(kind), kind), Ok(Some(_))));
    let reason = if is_merged {
        format!("{reason}; mdb_load may have merged an older dump into this file")
    } else {
        reason
    };
    StoreError::Damaged { file, record, reason }.into()
}
