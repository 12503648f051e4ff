//! Rolls back the receipt store: removes the records of the blocks above a height.

use std::collections::BTreeSet;

use ledger_types::codec::Encoder;
use ledger_types::{BatchId, NetworkId};

use super::finish;
use crate::place::{Head, TransactionPlace};
use crate::store::{File, FileKind, NumberedStore, StoreError, schema};

/// Removes the records of the blocks above `to`. Block `to` must be in the newest file of `chain`.
pub(super) fn truncate(
    file: &File,
    chain: &NumberedStore,
    to: &Head,
    network_id: NetworkId,
) -> Result<(), StoreError> {
    let mut writer = file.write()?;
    let mut overwritten = BTreeSet::new();
    for height in to.height + 1..=chain.last().head()?.height {
        let block = chain.read_block(height)?;
        for (place, _) in TransactionPlace::all(&block) {
            writer.delete(&schema::receipt(place))?;
        }
        for rejection in block.rejections() {
            if is_of_above(file, &rejection.batch, to.height)? {
                writer.delete(&schema::rejection(&rejection.batch))?;
                overwritten.insert(rejection.batch);
            }
        }
    }
    // A file keeps only the newest rejection of each batch. For each rejection just removed, restore the batch's
    // previous rejection, if that one was also stored in this file.
    for height in (chain.last().first_height..=to.height).rev() {
        if overwritten.is_empty() {
            break;
        }
        for rejection in chain.read_block(height)?.rejections() {
            if overwritten.remove(&rejection.batch) {
                let mut record = Encoder::new();
                rejection.encode(record.u64(height));
                writer.put(&schema::rejection(&rejection.batch), &record.finish())?;
            }
        }
    }
    finish(&mut writer, (file, FileKind::Receipts), to, network_id)?;
    writer.commit()
}

/// Whether the stored rejection of `batch` comes from a block above `height`. The receipt store can lag behind the
/// block store, so it may still have an older rejection even though a block above `height` rejected the batch.
fn is_of_above(file: &File, batch: &BatchId, height: u64) -> Result<bool, StoreError> {
    let record = file.read()?.get_copy(&schema::rejection(batch))?;
    let of = record.and_then(|record| record.first_chunk().copied()).map(u64::from_be_bytes);
    Ok(of.is_some_and(|of| of > height))
}
