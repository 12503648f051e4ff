//! Checks that the files of a node are from the same point in time.

use super::error::SetError;
use crate::backup::verify::Files;
use crate::place::Head;
use crate::reader::Reader;
use crate::store::{FileKind, StoreError};

/// Checks that the files are from the same point in time and returns their head. After a crash, receipts and
/// state may lag behind the blocks; the next start adds what is missing.
pub(super) fn head_of(files: &Files) -> Result<Head, SetError> {
    let block = files.of(FileKind::Block);
    let blocks = Head::of(block)?.ok_or_else(|| StoreError::damaged(block.name(), "head", "missing"))?;
    for kind in [FileKind::Receipts, FileKind::Merkle] {
        let Some(head) = Head::of(files.of(kind))? else { continue };
        let id = Reader(files.committed.clone()).block_id(head.height)?;
        if id != Some(head.id) || head.height > blocks.height {
            let blocks = match id {
                Some(id) => format!("has block {id} at that height"),
                None => format!("ends at height {}", blocks.height),
            };
            let file = files.of(kind).name().to_owned();
            let height = head.height;
            let found = Box::new(head.id);
            return Err(SetError::Mixed { file, height, found, blocks });
        }
    }
    Ok(blocks)
}
