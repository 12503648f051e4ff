//! The in-memory part of the index. It includes the records that have not been written to disk yet.

use std::collections::HashMap;
use std::ops::RangeInclusive;

use ledger_types::{BatchId, Block, Hash, TransactionId};
use parking_lot::{RwLock, RwLockReadGuard, RwLockWriteGuard};

use super::id::{ChainPosition, Id, IdTables, SLICES, written_at};
use super::prefix::IdPrefix;
use crate::place::{BatchPlace, Head, TransactionPlace};
use crate::store::{NumberedStore, StoreError};

/// An index over the newest blocks.
#[derive(Default)]
pub(crate) struct Recent(RwLock<Places>);

/// The positions of the ids in the newest blocks. Includes every id whose index record is not yet in the file, and also
/// some ids whose records have already been written.
#[derive(Default)]
pub(crate) struct Places {
    batches: Table<BatchId>,
    transactions: Table<TransactionId>,
    contents: Table<Hash>,
}

/// One table of the index, with a hash map per slice. Most lookups are misses, for which a hash map is fastest.
struct Table<I: Id>([HashMap<I, I::Place>; SLICES as usize]);

impl<I: Id> Default for Table<I> {
    fn default() -> Self {
        Self(std::array::from_fn(|_| HashMap::new()))
    }
}

impl Recent {
    /// Adds the ids of the newest blocks in the block store. Does nothing if the store is empty, or if the index
    /// has ended.
    pub(crate) fn load(&self, blocks: &NumberedStore) -> Result<(), StoreError> {
        let Some(head) = Head::of(blocks.newest())? else { return Ok(()) };
        if blocks.has_ids_hash()? {
            return Ok(());
        }
        let lowest = head.height.saturating_sub(SLICES - 1);
        for height in lowest..=head.height {
            self.add(&blocks.read_block(height)?);
        }
        Ok(())
    }

    /// Looks up the position of an id. The position may be above the head.
    pub(crate) fn place_of<I: Id>(
        &self,
        blocks: &NumberedStore,
        id: &I,
    ) -> Result<Option<I::Place>, StoreError> {
        // Search memory first: a record is evicted only after it is in the file, so this order cannot miss it.
        if let Some(place) = id.among(&*self.read()) {
            return Ok(Some(place));
        }
        let Some((file, stored)) = blocks.find(&id.key())? else { return Ok(None) };
        let damaged = || StoreError::damaged(file.name(), id.to_string(), "not a valid chain position");
        I::Place::of_stored(&stored).ok_or_else(damaged).map(Some)
    }

    /// Adds a block's ids. Must be called before the block's records are written and before it becomes the head.
    pub(crate) fn add(&self, block: &Block) {
        let mut places = self.0.write();
        for (place, batch) in BatchPlace::all(block) {
            places.batches.add(batch.id, place);
        }
        for (place, transaction) in TransactionPlace::all(block) {
            let content = transaction.content_hash();
            places.transactions.add(transaction.id, place);
            places.contents.add(content, place);
        }
    }

    /// Calls `put` with each record that is due to be written at one of `heights`, in nearly ascending key order.
    /// `heights` must span at most `SLICES` blocks, so that no slice occurs twice.
    pub(crate) fn for_each_record<E>(
        &self,
        heights: RangeInclusive<u64>,
        mut put: impl FnMut(&[u8], &[u8]) -> Result<(), E>,
    ) -> Result<(), E> {
        let places = self.read();
        places.batches.for_each(heights.clone(), &mut put)?;
        places.transactions.for_each(heights.clone(), &mut put)?;
        places.contents.for_each(heights, &mut put)
    }

    /// Evicts old records from memory. The index is written in rotation, one slice per height. Each slice written at
    /// `heights` loses the records that were already on disk before that write. Its newer records stay in memory until
    /// it is written again, since clients mostly query recent batches.
    pub(crate) fn forget(&self, heights: RangeInclusive<u64>) {
        for height in heights {
            let mut places = self.0.write();
            places.batches.forget(height);
            places.transactions.forget(height);
            places.contents.forget(height);
            // Waiting readers get their turn after each height.
            RwLockWriteGuard::unlock_fair(places);
        }
    }

    /// Locks the in-memory index for reading. A caller that also searches the file must open its snapshot after this
    /// call.
    pub(crate) fn read(&self) -> RwLockReadGuard<'_, Places> {
        self.0.read()
    }
}

impl IdTables for Places {
    fn batch(&self, id: &BatchId) -> Option<BatchPlace> {
        self.batches.get(id)
    }

    fn transaction(&self, id: &TransactionId) -> Option<TransactionPlace> {
        self.transactions.get(id)
    }

    fn content(&self, hash: &Hash) -> Option<TransactionPlace> {
        self.contents.get(hash)
    }
}

impl Places {
    /// The ids in memory that start with `prefix`. They all belong to one slice.
    pub(crate) fn with_prefix(&self, prefix: &IdPrefix) -> (Vec<BatchId>, Vec<TransactionId>) {
        let slice = BatchId(prefix.lowest()).slice();
        let batches = self.batches.of(slice).keys().filter(|id| prefix.matches(&id.0));
        let transactions = self.transactions.of(slice).keys().filter(|id| prefix.matches(&id.0));
        (batches.copied().collect(), transactions.copied().collect())
    }
}

impl<I: Id> Table<I> {
    fn of(&self, slice: u64) -> &HashMap<I, I::Place> {
        &self.0[slice as usize]
    }

    fn get(&self, id: &I) -> Option<I::Place> {
        self.of(id.slice()).get(id).copied()
    }

    fn add(&mut self, id: I, place: I::Place) {
        // If an id ever appeared twice in the chain, its first position would win.
        self.0[id.slice() as usize].entry(id).or_insert(place);
    }

    fn for_each<E>(
        &self,
        heights: RangeInclusive<u64>,
        mut put: impl FnMut(&[u8], &[u8]) -> Result<(), E>,
    ) -> Result<(), E> {
        for height in heights {
            let slice = self.of(height % SLICES).iter();
            let mut due: Vec<_> =
                slice.filter(|(id, place)| written_at(place.height(), *id) == height).collect();
            due.sort_unstable_by_key(|(id, _)| *id);
            due.into_iter().try_for_each(|(id, place)| put(&id.key(), place.stored().as_ref()))?;
        }
        Ok(())
    }

    fn forget(&mut self, height: u64) {
        let slice = &mut self.0[(height % SLICES) as usize];
        slice.retain(|id, place| written_at(place.height(), id) >= height);
    }
}

#[cfg(test)]
mod tests;
