//! Admission to the pool. This is the only module that adds batches to the pool.

use std::sync::Arc;

use ledger::store::StoreError;
use ledger::{AdmitError, BatchSource, Pool, Reader};
use ledger_types::{Batch, BatchId, Verified};

use super::arriving::Arriving;
use crate::clock::Clock;

/// For this many milliseconds after a batch is rejected, a copy from a peer counts as a late duplicate.
pub(super) const LATE_MS: u64 = 10_000;

pub(crate) struct Admission {
    pub(super) pool: Arc<Pool>,
    /// Batches that have arrived from peers but have not been admitted yet.
    pub(super) arriving: Arc<Arriving>,
    reader: Reader,
    clock: Clock,
}

impl Admission {
    pub(crate) fn new(pool: Arc<Pool>, reader: Reader, clock: Clock) -> Self {
        Self { pool, arriving: Arc::default(), reader, clock }
    }

    /// Adds batches to the pool atomically. Low-priority threads must not call this, because holding the pool's lock
    /// there would cause priority inversion.
    #[allow(clippy::disallowed_methods, reason = "this is the pool's only entry point")]
    pub(super) fn admit(&self, batches: Vec<Verified<Batch>>, source: BatchSource) -> Result<(), AdmitError> {
        self.pool.admit(batches, source, &self.reader, self.clock.now().monotonic_ms)
    }

    /// Whether a batch is committed or was rejected recently. A peer's copy of a recently rejected batch is a late
    /// duplicate and must not change the status that the client sees. A copy that arrives more than `LATE_MS` after the
    /// rejection counts as a retry by the client.
    pub(super) fn is_decided(&self, id: &BatchId) -> Result<bool, StoreError> {
        let wall_ms = self.clock.now().wall_ms;
        let rejected = self.reader.rejection_height(id)?;
        let rejected = rejected.map(|height| self.reader.header(height)).transpose()?.flatten();
        let is_late = rejected.is_some_and(|block| block.time_ms.saturating_add(LATE_MS) > wall_ms);
        Ok(is_late || self.reader.batch_place(id)?.is_some())
    }
}
