//! Tracks forwarded batches from the time a source accepts them until they appear in a block on this node.

use std::collections::HashMap;
use std::time::{Duration, Instant};

use dgt_client::api::transfer::time_for;
use ledger::Reader;
use ledger::reader::IdPrefix;
use ledger::store::StoreError;
use ledger_types::limits::POOL_BATCHES;
use ledger_types::{BatchId, Block};
use parking_lot::Mutex;

/// How long a batch counts as pending. The source may have lost the batch, so after this time its status becomes
/// UNKNOWN, which tells the client to post it again. A large list gets the time of its bytes, too: the source has to
/// spread it, and this node to copy it back.
const LIFETIME: Duration = Duration::from_secs(60);

pub(super) struct ForwardedBatches {
    reader: Reader,
    expiries: Mutex<HashMap<BatchId, Instant>>,
}

impl ForwardedBatches {
    pub(super) fn new(reader: Reader) -> Self {
        Self { reader, expiries: Mutex::default() }
    }

    /// Begins a submission: returns the height to pass to [`Self::add`], or `None` if too many batches are pending.
    pub(super) fn begin(&self) -> Option<u64> {
        let mut expiries = self.expiries.lock();
        if expiries.len() >= POOL_BATCHES {
            expiries.retain(|_, at| Instant::now() < *at);
        }
        (expiries.len() < POOL_BATCHES).then(|| self.reader.head().height)
    }

    /// Adds a batch unless it is already decided, which happens if its block arrives before the source's response. A
    /// rejection at or below `since_height` belongs to an earlier submission and is ignored.
    pub(super) fn add(&self, id: BatchId, since_height: u64, list_bytes: u64) -> Result<(), StoreError> {
        // Take the lock before the lookups. If the batch's block is committed just after the lookups, `remove_decided`
        // waits for the lock and then removes the new entry.
        let mut expiries = self.expiries.lock();
        let is_closed =
            self.reader.batch_place(&id)?.is_some() || self.reader.final_rejection_height(&id)?.is_some();
        if !is_closed && self.reader.rejection_height(&id)? <= Some(since_height) {
            expiries.insert(id, Instant::now() + LIFETIME + time_for(list_bytes));
        }
        Ok(())
    }

    pub(super) fn contains(&self, id: &BatchId) -> bool {
        self.expiries.lock().get(id).is_some_and(|at| Instant::now() < *at)
    }

    pub(super) fn ids_with(&self, prefix: &IdPrefix) -> Vec<BatchId> {
        let expiries = self.expiries.lock();
        let pending = expiries.iter().filter(|(id, at)| prefix.matches(&id.0) && Instant::now() < **at);
        pending.map(|(id, _)| *id).collect()
    }

    /// Removes the batches that a block has committed or rejected. Call this only after the block is readable.
    /// Otherwise a client could briefly see the status UNKNOWN.
    pub(super) fn remove_decided(&self, block: &Block) {
        let mut expiries = self.expiries.lock();
        block.entries.iter().for_each(|entry| _ = expiries.remove(&entry.batch_id()));
    }
}
