//! Finds committed items by the first characters of their ids.

use std::collections::BTreeSet;

use ledger_types::{BatchId, BlockId, TransactionId};

use super::{ReadError, Reader};
use crate::ids::{IdPlace, IdStore};
use crate::index::IdPrefix;
use crate::store::{File, NumberedStore, schema};

/// A search reads at most so many blocks. Only a signer who wants to can give more ids the same first four bytes.
const CANDIDATES: usize = 32;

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
        let mut ids = match self.0.complete_ids() {
            Some(ids) => self.logged(ids, prefix)?,
            None => self.indexed(prefix, limit)?,
        };
        let lowest = prefix.lowest();
        let blocks = scan(&self.0.block, &schema::height_by_block(&BlockId(lowest)), prefix, limit)?;
        let base = self.0.block.base().map(|base| base.header().id().0).filter(|id| prefix.matches(id));
        ids.extend(blocks.into_iter().chain(base).map(|id| ItemId::Block(BlockId(id))));
        let rejected = scan(&self.0.receipts, &schema::rejection(&BatchId(lowest)), prefix, limit)?;
        ids.extend(rejected.into_iter().map(|id| ItemId::Rejected(BatchId(id))));
        Ok(ids)
    }

    /// The log has only the first four bytes of an id. The rest is read from the block, so below the base only whole
    /// ids are found.
    fn logged(&self, log: &IdStore, prefix: &IdPrefix) -> Result<BTreeSet<ItemId>, ReadError> {
        if let Some(id) = prefix.whole() {
            return Ok([
                ItemId::Block(BlockId(id)),
                ItemId::Batch(BatchId(id)),
                ItemId::Transaction(TransactionId(id)),
            ]
            .into());
        }
        let mut ids = BTreeSet::new();
        let places = log.with_prefix(prefix.first_bytes(), CANDIDATES)?.into_iter();
        for place in places.filter(|place| self.0.block.base_over(place.height()).is_none()) {
            ids.extend(match place {
                IdPlace::Batch(place) => {
                    // The entry may be a final rejection, which the receipt store finds.
                    let id = self.entry_at(place)?.batch().map(|batch| batch.id);
                    id.filter(|id| prefix.matches(&id.0)).map(ItemId::Batch)
                }
                IdPlace::Transaction(place) => {
                    let id =
                        self.batch_at(place.batch)?.transactions.get(place.index as usize).map(|it| it.id);
                    id.filter(|id| prefix.matches(&id.0)).map(ItemId::Transaction)
                }
                IdPlace::Block(_) | IdPlace::Content(_) => None,
            });
        }
        Ok(ids)
    }

    fn indexed(&self, prefix: &IdPrefix, limit: usize) -> Result<BTreeSet<ItemId>, ReadError> {
        // Search the in-memory index before the files, so that an id that moves to disk between the two searches is
        // still found.
        let (mut batches, mut transactions) = self.0.recent.read().with_prefix(prefix);
        let scan = |first_key: &[u8]| scan(&self.0.block, first_key, prefix, limit).map(Vec::into_iter);
        batches.extend(scan(&schema::batch_place(&BatchId(prefix.lowest())))?.map(BatchId));
        transactions
            .extend(scan(&schema::transaction_place(&TransactionId(prefix.lowest())))?.map(TransactionId));
        Ok(batches
            .into_iter()
            .map(ItemId::Batch)
            .chain(transactions.into_iter().map(ItemId::Transaction))
            .collect())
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

/// Like [`stored_ids`], for all files of a store.
fn scan(
    store: &NumberedStore,
    first_key: &[u8],
    prefix: &IdPrefix,
    limit: usize,
) -> Result<Vec<[u8; 64]>, ReadError> {
    let found = store.iter().map(|numbered| stored_ids(&numbered.file, first_key, prefix, limit));
    Ok(found.collect::<Result<Vec<_>, _>>()?.concat())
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
