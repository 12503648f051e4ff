//! The index records that are not written yet, and a filter of all ids of the chain.

use std::collections::HashMap;
use std::ops::RangeInclusive;

use data_encoding::HEXLOWER;
use ledger_types::{BatchId, Block, Hash, TransactionId};
use parking_lot::{RwLock, RwLockReadGuard};

use super::filter::Filter;
use super::id::{ChainPosition, Id, SLICES, written_at};
use super::prefix::IdPrefix;
use crate::place::{BatchPlace, Head, TransactionPlace};
use crate::store::{File, StoreError, read_block};

/// The index of the newest blocks.
#[derive(Default)]
pub(crate) struct Recent(RwLock<Places>);

/// The positions of the ids in the newest blocks: all that are not yet in the file, and some that already are.
#[derive(Default)]
pub(crate) struct Places {
    batches: Table<BatchId>,
    transactions: Table<TransactionId>,
    contents: Table<Hash>,
    /// Records written at or below this height may have been evicted from memory.
    gone: Option<u64>,
    /// All ids that were ever added here.
    ids: Filter,
    /// The ids that were already in the file when it was opened. `None` until they are loaded.
    older_ids: Option<Filter>,
}

/// What is known about an id without a search in the file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum IdLookup<P> {
    At(P),
    /// No block contains the id.
    Nowhere,
    /// The id may be in the file.
    Unknown,
}

/// One table of the index, by slice. Most ids that are looked up are absent, and a hash map is fastest for misses.
struct Table<I: Id>([HashMap<I, I::Place>; SLICES as usize]);

impl<I: Id> Default for Table<I> {
    fn default() -> Self {
        Self(std::array::from_fn(|_| HashMap::new()))
    }
}

impl Recent {
    /// Loads the newest blocks of a block store, if it has any.
    pub(crate) fn load(&self, blocks: &File) -> Result<(), StoreError> {
        let Some(head) = Head::of(blocks)? else { return Ok(()) };
        let lowest = head.height.saturating_sub(SLICES - 1);
        for height in lowest..=head.height {
            self.add(&read_block(blocks, height)?);
        }
        if lowest == 0 {
            let mut places = self.0.write();
            places.older_ids = Some(places.ids.of_same_hash());
        }
        Ok(())
    }

    /// Loads the ids of the block store that [`Recent::load`] was called with. Blocks may be committed meanwhile:
    /// their ids are added before their records are written. `go_on` is called for every id; if it returns `false`,
    /// loading stops without any effect.
    pub(crate) fn load_ids(&self, blocks: &File, go_on: &dyn Fn() -> bool) -> Result<(), StoreError> {
        let mut ids = {
            let places = self.read();
            if places.older_ids.is_some() {
                return Ok(());
            }
            places.ids.of_same_hash()
        };
        // Load into a separate filter, without holding the lock: this thread may have a low priority.
        let is_whole = load_ids_of::<BatchId>(blocks, &mut ids, go_on)?
            && load_ids_of::<TransactionId>(blocks, &mut ids, go_on)?
            && load_ids_of::<Hash>(blocks, &mut ids, go_on)?;
        if is_whole {
            self.0.write().older_ids = Some(ids);
        }
        Ok(())
    }

    /// Adds the contents of a block. Must be called before its records are written and before it becomes the head.
    pub(crate) fn add(&self, block: &Block) {
        let mut places = self.0.write();
        for (place, batch) in BatchPlace::all(block) {
            places.add_id(&batch.id);
            places.batches.add(batch.id, place);
        }
        for (place, transaction) in TransactionPlace::all(block) {
            let content = transaction.content_hash();
            places.add_id(&transaction.id);
            places.transactions.add(transaction.id, place);
            places.add_id(&content);
            places.contents.add(content, place);
        }
    }

    /// Calls `put` with each record that is written at these heights, in nearly ascending key order. The range must
    /// include each slice at most once.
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

    /// Evicts previously written records from the slices of these heights. Records written at these heights stay in
    /// memory until their slice is next written, for readers with an older snapshot of the file.
    pub(crate) fn forget(&self, heights: RangeInclusive<u64>) {
        for height in heights {
            // The lock is released after each height, to let readers in.
            let mut places = self.0.write();
            places.batches.forget(height);
            places.transactions.forget(height);
            places.contents.forget(height);
            places.gone = places.gone.max(height.checked_sub(SLICES));
        }
    }

    /// Locks the in-memory index for reading. To search the file as well, open its snapshot afterwards, or check
    /// [`Places::completes`].
    pub(crate) fn read(&self) -> RwLockReadGuard<'_, Places> {
        self.0.read()
    }
}

/// Adds the ids of a table. Returns whether it reached the end.
fn load_ids_of<I: Id>(blocks: &File, ids: &mut Filter, go_on: &dyn Fn() -> bool) -> Result<bool, StoreError> {
    let mut is_whole = true;
    for first in 0..=u8::MAX {
        // Use a separate snapshot for each key range, since a snapshot keeps old pages alive.
        blocks.read()?.for_each(&[I::TAG, first], |key, _| {
            is_whole = is_whole && go_on();
            if is_whole {
                let damaged =
                    || StoreError::damaged(blocks.name(), HEXLOWER.encode(key), "the key is not a valid id");
                ids.add(ids.hash(&I::of_key(key).ok_or_else(damaged)?));
            }
            Ok::<_, StoreError>(())
        })?;
    }
    Ok(is_whole)
}

impl Places {
    pub(crate) fn batch(&self, id: &BatchId) -> IdLookup<BatchPlace> {
        self.known(&self.batches, id)
    }

    pub(crate) fn transaction(&self, id: &TransactionId) -> IdLookup<TransactionPlace> {
        self.known(&self.transactions, id)
    }

    pub(crate) fn content(&self, hash: &Hash) -> IdLookup<TransactionPlace> {
        self.known(&self.contents, hash)
    }

    /// The ids in memory that have a prefix. They all belong to one slice.
    pub(crate) fn with_prefix(&self, prefix: &IdPrefix) -> (Vec<BatchId>, Vec<TransactionId>) {
        let slice = BatchId(prefix.lowest()).slice();
        let batches = self.batches.of(slice).keys().filter(|id| prefix.matches(&id.0));
        let transactions = self.transactions.of(slice).keys().filter(|id| prefix.matches(&id.0));
        (batches.copied().collect(), transactions.copied().collect())
    }

    fn known<I: Id>(&self, table: &Table<I>, id: &I) -> IdLookup<I::Place> {
        if let Some(older) = &self.older_ids {
            let hash = self.ids.hash(id);
            if !self.ids.may_have(hash) && !older.may_have(hash) {
                return IdLookup::Nowhere;
            }
        }
        table.get(id).map_or(IdLookup::Unknown, IdLookup::At)
    }

    fn add_id(&mut self, id: &impl Id) {
        let hash = self.ids.hash(id);
        self.ids.add(hash);
    }

    /// Whether a snapshot of the block store that contains the block at `head` has every record that was evicted from
    /// memory.
    pub(crate) fn completes(&self, head: Option<u64>) -> bool {
        self.gone <= head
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
