//! Checks of the files' pages. Small files are checked before LMDB opens them, large ones while the node runs, so
//! that a start need not read the whole disk.

use std::path::Path;

use super::Ledger;
use crate::store::{FileKind, StoreError, pages};

/// Checks files of at most `check_bytes`, and always the vote store, which decides whether this node may vote. The vote
/// store's seals are not checked here: a damaged vote makes the node an observer, but does not keep it from starting.
pub(super) fn check_before_opening(directory: &Path, check_bytes: u64) -> Result<(), StoreError> {
    let path = |kind: FileKind| directory.join(kind.file_name());
    let size = |kind| std::fs::metadata(path(kind)).map_or(0, |found| found.len());
    for kind in FileKind::ALL {
        match size(kind) {
            // The file does not exist, or a first start was interrupted. If the block store has data, an empty file
            // counts as damaged.
            0 if !path(kind).exists() || size(FileKind::Block) == 0 => {}
            _ if kind == FileKind::Consensus => _ = pages::check_structure(&path(kind))?,
            bytes if bytes <= check_bytes => _ = pages::check(&path(kind), &mut |_| {})?,
            _ => {}
        }
    }
    Ok(())
}

impl Ledger {
    /// Checks a snapshot of each file that was too large to check before opening. Blocks may be committed meanwhile,
    /// but no freed page is reused until this ends. `go_on` is called for every record; if it returns `false`, the
    /// check ends with an interrupted read.
    pub fn check_large_files(&self, check_bytes: u64, go_on: &dyn Fn() -> bool) -> Result<(), StoreError> {
        let files = [&self.committed.block, &self.committed.receipts, &self.committed.merkle];
        for file in files {
            let bytes = std::fs::metadata(file.path()).map_or(0, |found| found.len());
            if bytes <= check_bytes {
                continue;
            }
            let found = file.check_pages(go_on)?;
            tracing::info!(file = file.name(), pages = found.all, "checked");
        }
        Ok(())
    }
}
