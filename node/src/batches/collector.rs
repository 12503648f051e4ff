//! Finds the batches that a proposal refers to, no matter which stage of admission they have reached.

use std::collections::HashSet;
use std::sync::Arc;

use bytes::Bytes;
use ledger::pool::FoundBatches;
use ledger::store::StoreError;
use ledger_types::{Batch, BatchId, Protocol, Verified, batch_list};
use rayon::prelude::*;

use super::admission::Admission;
use super::arriving::{Begun, VerifiedBatch};
use super::queue::pieces;

pub(crate) struct Collector {
    admission: Arc<Admission>,
    pool_changed: Box<dyn Fn() + Send>,
}

/// The batches that are still wanted, and those that were found.
struct Search {
    wanted: Vec<BatchId>,
    found: FoundBatches,
}

impl Search {
    fn add(&mut self, batches: impl IntoIterator<Item = Arc<Verified<Batch>>>) {
        self.found.extend(batches.into_iter().map(|batch| (batch.id, batch)));
        self.wanted.retain(|id| !self.found.contains_key(id));
    }
}

impl Collector {
    /// `pool_changed` is called when the pool has new batches.
    pub(crate) fn new(admission: Arc<Admission>, pool_changed: impl Fn() + Send + 'static) -> Self {
        Self { admission, pool_changed: Box::new(pool_changed) }
    }

    /// Looks for the wanted batches in the pool, among the unverified batches from peers, and in `sent`, a batch list
    /// that a peer sent. `protocol` and `height` are those of the proposed block.
    ///
    /// Batches found outside the pool are verified immediately, and added to the pool if it has room. If the
    /// proposal's view fails, they are then still available for the next one.
    pub(crate) fn collect(
        &self,
        wanted: Vec<BatchId>,
        sent: Bytes,
        (protocol, height): (Protocol, u64),
    ) -> Result<FoundBatches, StoreError> {
        self.admission.signatures.follow_head()?;
        let mut search = Search { wanted, found: FoundBatches::new() };
        self.take_pooled(&mut search);
        if !search.wanted.is_empty() {
            self.take_arriving(&mut search)?;
            self.take_pooled(&mut search);
        }
        if !search.wanted.is_empty() && !sent.is_empty() {
            self.take_sent(&mut search, sent, (protocol, height))?;
        }
        Ok(search.found)
    }

    fn take_pooled(&self, search: &mut Search) {
        let pooled: Vec<_> = search.wanted.iter().filter_map(|id| self.admission.pool.get(id)).collect();
        search.add(pooled);
    }

    /// Verifies the wanted batches that are still in the verification queue. If another thread is already verifying
    /// one, waits for it.
    fn take_arriving(&self, search: &mut Search) -> Result<(), StoreError> {
        let begun = self.admission.arriving.begin_all(&search.wanted);
        let signatures = &self.admission.signatures;
        let verified: Vec<VerifiedBatch> = pieces(begun, Begun::bytes)
            .into_par_iter()
            .flat_map_iter(|piece| Begun::verify(piece, signatures))
            .collect();
        self.tell(self.admission.admit_verified(verified.iter())?);
        search.add(verified.iter().map(|verified| Arc::new(verified.batch.clone())));
        // Drop the guards before waiting: while they exist, `wait_for` counts these batches as still being verified.
        drop(verified);
        self.admission.arriving.wait_for(&search.wanted);
        Ok(())
    }

    /// Takes the wanted batches from the list that a peer sent. Ignores the whole list if it is malformed or if a
    /// wanted batch has an invalid signature.
    fn take_sent(
        &self,
        search: &mut Search,
        sent: Bytes,
        (protocol, height): (Protocol, u64),
    ) -> Result<(), StoreError> {
        let mut wanted: HashSet<BatchId> = search.wanted.iter().copied().collect();
        let mut batches = batch_list::decode(sent).unwrap_or_default();
        // Keep only the first copy of each wanted batch, so that duplicates are not verified.
        batches.retain(|batch| wanted.remove(&batch.id));
        let signatures = &self.admission.signatures;
        let pieces = pieces(batches, Batch::encoded_len).into_par_iter();
        let verified: Result<Vec<_>, _> =
            pieces.flat_map_iter(|piece| signatures.verify(protocol, piece)).collect();
        let verified = verified.unwrap_or_default();
        // A faulty leader must not be able to fill the side queues, and a batch with dependencies might land in one.
        let is_free = |batch: &&Verified<Batch>| {
            batch.transactions.iter().all(|it| it.header.dependencies.is_empty())
                && self.admission.pool.is_built_in(batch)
        };
        // The leader had them pending after the block's parent.
        let free =
            Vec::from_iter(verified.iter().filter(is_free).map(|it| (it.clone(), height.saturating_sub(1))));
        // If the vote for protocol 3 is not final yet, a block under the old rule may still replace it.
        if signatures.suits_pool(protocol) {
            self.tell(self.admission.admit_fitting(&free)?);
        }
        search.add(verified.into_iter().map(Arc::new));
        Ok(())
    }

    fn tell(&self, has_pool_changed: bool) {
        if has_pool_changed {
            (self.pool_changed)();
        }
    }
}
