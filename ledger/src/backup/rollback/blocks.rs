//! Rolls back the block store: removes the blocks above a height and their index records.

use ledger_types::{Block, BlockHeader, Lineage};

use super::finish;
use crate::index::{Id as _, SLICES, written_at};
use crate::place::Head;
use crate::store::schema::{self, StoreKey};
use crate::store::{FileKind, NumberedStore, StoreError, Writer, lineage};

/// Removes the blocks above `to` from the newest file, and records the rollback.
pub(super) fn truncate(blocks: &NumberedStore, to: &BlockHeader, after: &Lineage) -> Result<(), StoreError> {
    let file = blocks.newest();
    let head = blocks.last().head()?.height;
    let mut writer = file.write()?;
    for height in to.height + 1..=head {
        let block = blocks.read_block(height)?;
        writer.delete(&schema::block_by_height(height))?;
        writer.delete(&schema::height_by_block(&block.id()))?;
        if block.header.is_boundary() {
            writer.delete(&schema::epoch(block.header.next_epoch()))?;
        }
    }
    // Start below `to`. Index records are written with a delay, so some records for the blocks that are kept were
    // written together with blocks that are now being removed.
    for height in (to.height + 1).saturating_sub(SLICES).max(blocks.first_height())..=head {
        delete_places(&mut writer, &blocks.read_block(height)?, to.height)?;
    }
    for (key, value) in lineage::records(after) {
        writer.put(&key, &value)?;
    }
    // A file that was closed before the last pruning has an older base.
    blocks.base().map(|base| base.put(&mut writer)).transpose()?;
    finish(&mut writer, (file, FileKind::Block), &Head::of_header(to), after.current())?;
    schema::set_format(&mut writer, schema::block_format(to))?;
    writer.commit()
}

/// Deletes each index record of `block` that was written by a block above `height`.
fn delete_places(writer: &mut Writer<'_>, block: &Block, height: u64) -> Result<(), StoreError> {
    let mut delete =
        |key: StoreKey, written: u64| if written > height { writer.delete(&key).map(drop) } else { Ok(()) };
    let of_block = block.header.height;
    for batch in block.batches() {
        delete(batch.id.key(), written_at(of_block, &batch.id))?;
        for transaction in &batch.transactions {
            let content = transaction.content_hash();
            delete(transaction.id.key(), written_at(of_block, &transaction.id))?;
            delete(content.key(), written_at(of_block, &content))?;
        }
    }
    Ok(())
}
