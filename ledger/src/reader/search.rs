//! Finds committed items by the first characters of their ids.

use std::collections::BTreeSet;

use ledger_types::{BatchId, BlockId, TransactionId};

use super::{ReadError, Reader};
use crate::index::IdPrefix;
use crate::store::{File, NumberedStore, schema};

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum ItemId {
    Block(BlockId),
    Batch(BatchId),
    Transaction(TransactionId),
    Rejected(BatchId),
}

impl Reader {
    /// Up to `limit` items whose ids have this prefix, each with the height of its block.
    pub fn search(&self, prefix: &IdPrefix, limit: usize) -> Result<Vec<(ItemId, u64)>, ReadError> {
        let candidates = self.candidates(prefix, limit)?.into_iter();
        let placed = candidates.map(|id| Ok(self.height_of_item(id)?.map(|height| (id, height))));
        placed.filter_map(Result::transpose).take(limit).collect()
    }

    /// The ids that match `prefix`, including ids in blocks above the head.
    fn candidates(&self, prefix: &IdPrefix, limit: usize) -> Result<BTreeSet<ItemId>, ReadError> {
        // Search the in-memory index before the files, so that an id that moves to disk between the two searches is
        // still found.
        let (batches, transactions) = self.0.recent.read().with_prefix(prefix);
        let mut ids: BTreeSet<_> = batches.into_iter().map(ItemId::Batch).collect();
        ids.extend(transactions.into_iter().map(ItemId::Transaction));
        let mut scan = |store: &NumberedStore, first_key: &[u8], item: fn([u8; 64]) -> ItemId| {
            for numbered in store.iter() {
                ids.extend(stored_ids(&numbered.file, first_key, prefix, limit)?.into_iter().map(item));
            }
            Ok::<_, ReadError>(())
        };
        let blocks = &self.0.block;
        let lowest = prefix.lowest();
        scan(blocks, &schema::height_by_block(&BlockId(lowest)), |id| ItemId::Block(BlockId(id)))?;
        scan(blocks, &schema::batch_place(&BatchId(lowest)), |id| ItemId::Batch(BatchId(id)))?;
        scan(blocks, &schema::transaction_place(&TransactionId(lowest)), |id| {
            ItemId::Transaction(TransactionId(id))
        })?;
        scan(&self.0.receipts, &schema::rejection(&BatchId(lowest)), |id| ItemId::Rejected(BatchId(id)))?;
        Ok(ids)
    }

    fn height_of_item(&self, id: ItemId) -> Result<Option<u64>, ReadError> {
        Ok(match id {
            ItemId::Block(id) => self.height_of(&id)?,
            ItemId::Batch(id) => self.batch_place(&id)?.map(|place| place.height),
            ItemId::Transaction(id) => self.transaction_place(&id)?.map(|place| place.batch.height),
            // If a batch was rejected and later committed, only the commit counts. The batch's status follows the same
            // rule.
            ItemId::Rejected(id) if self.batch_place(&id)?.is_some() => None,
            ItemId::Rejected(id) => self.rejection_height(&id)?,
        })
    }
}

/// Scans one table from `first_key` and returns up to `limit` ids that match `prefix`. The table's keys must consist of
/// a tag and an id.
fn stored_ids(
    file: &File,
    first_key: &[u8],
    prefix: &IdPrefix,
    limit: usize,
) -> Result<Vec<[u8; 64]>, ReadError> {
    let view = file.read()?;
    let mut ids = Vec::new();
    let mut from = first_key.to_vec();
    while ids.len() < limit
        && let Some((key, _)) = view.at_or_after(&from)?
        && let Some(id) = key.strip_prefix(&first_key[..1]).and_then(|id| id.try_into().ok())
        && prefix.matches(&id)
    {
        ids.push(id);
        from = [key, &[0]].concat();
    }
    Ok(ids)
}
