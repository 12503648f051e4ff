//! Checks that the files of a node are from the same point in time.

use ledger_types::BlockId;

use super::error::SetError;
use crate::backup::verify::Files;
use crate::place::Head;
use crate::store::{FileKind, StoreError, schema};

/// Checks that the files are from the same point in time and returns their head. After a crash, receipts and
/// state may lag behind the blocks; the next start adds what is missing.
pub(super) fn head_of(files: &Files) -> Result<Head, SetError> {
    let block = files.of(FileKind::Block);
    let blocks = Head::of(block)?.ok_or_else(|| StoreError::damaged(block.name(), "head", "missing"))?;
    for kind in [FileKind::Receipts, FileKind::Merkle] {
        let Some(head) = Head::of(files.of(kind))? else { continue };
        let stored =
            files.committed.block.at(head.height).read()?.get_copy(&schema::block_by_height(head.height))?;
        let id = stored.and_then(|record| record.first_chunk().map(|id| BlockId(*id)));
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
