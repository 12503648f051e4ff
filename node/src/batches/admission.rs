//! Admission to the pool. This is the only module that adds batches to the pool.

use std::sync::Arc;

use ledger::pool::{KnownChain, PoolFull, Stamp};
use ledger::store::StoreError;
use ledger::{AdmitError, BatchSource, Pool, Reader};
use ledger_types::{Batch, BatchId, PublicKey, TransactionId, Verified};
use parking_lot::Mutex;

use super::arriving::Arriving;
use super::governors::Governors;
use super::signatures::Signatures;
use crate::clock::Clock;

/// For this many milliseconds after a batch is rejected, a copy from a peer counts as a late duplicate.
pub(super) const LATE_MS: u64 = 10_000;
/// How long a full pool is reported after it last refused a client, in milliseconds.
const FULL_MS: u64 = 10_000;
/// How many of the peers' batches are admitted under one lock of the pool.
const LOCKED_BATCHES: usize = 16;

/// A batch, with its stamp if it is bulk.
pub(super) type Stamped = (Verified<Batch>, Option<Stamp>);

pub(crate) struct Admission {
    pub(super) pool: Arc<Pool>,
    /// Batches that have arrived from peers but have not been admitted yet.
    pub(super) arriving: Arc<Arriving>,
    pub(super) governors: Governors,
    pub(super) signatures: Signatures,
    /// When and why the pool last refused a client's batches.
    full: Mutex<Option<(u64, PoolFull)>>,
    aging: Mutex<Aging>,
    reader: Reader,
    clock: Clock,
}

/// Tells the age of blocks whose own time cannot, because the chain's time is ahead of the clock.
#[derive(Default)]
struct Aging {
    /// The blocks up to this height are at least `LATE_MS` old.
    old: u64,
    /// A height, and when it was the head's.
    seen: (u64, u64),
}

impl KnownChain for Admission {
    fn height(&self) -> u64 {
        self.reader.height()
    }

    fn has_batch(&self, id: &BatchId) -> Result<bool, StoreError> {
        self.reader.has_batch(id)
    }

    fn has_transaction(&self, id: &TransactionId) -> Result<bool, StoreError> {
        self.reader.has_transaction(id)
    }

    fn governor(&self, batch: &Batch) -> Result<Option<PublicKey>, StoreError> {
        self.governors.of(batch)
    }
}

impl Admission {
    pub(crate) fn new(pool: Arc<Pool>, reader: Reader, clock: Clock) -> Self {
        let governors = Governors::new(reader.clone());
        let signatures = Signatures::new(reader.clone());
        Self {
            pool,
            arriving: Arc::default(),
            governors,
            signatures,
            full: Mutex::default(),
            aging: Mutex::default(),
            reader,
            clock,
        }
    }

    /// Adds batches to the pool atomically. Low-priority threads must not call this, because holding the pool's lock
    /// there would cause priority inversion.
    #[allow(clippy::disallowed_methods, reason = "this is the pool's only entry point")]
    pub(super) fn admit(&self, batches: Vec<Stamped>, source: BatchSource) -> Result<(), AdmitError> {
        let admitted = self.pool.admit_stamped(batches, source, self, self.clock.now().monotonic_ms);
        admitted.inspect_err(|error| self.note(error, source))
    }

    /// Admits as many of the peers' batches as there is room for. Returns whether there was room for any.
    pub(super) fn admit_fitting(&self, batches: &[Verified<Batch>]) -> Result<bool, StoreError> {
        self.admit_fitting_stamped(&Vec::from_iter(batches.iter().map(|batch| (batch.clone(), None))))
    }

    /// The same for batches that may be bulk.
    pub(super) fn admit_fitting_stamped(&self, batches: &[Stamped]) -> Result<bool, StoreError> {
        let fits = |batches: &[Stamped]| match self.admit(batches.to_vec(), BatchSource::Peer) {
            Ok(()) => Ok(true),
            Err(AdmitError::Store(error)) => Err(error),
            Err(error @ AdmitError::Full(_)) => {
                tracing::debug!(%error, count = batches.len(), "no room for a peer's batches");
                Ok(false)
            }
        };
        let mut has_any = false;
        for group in batches.chunks(LOCKED_BATCHES) {
            if fits(group)? {
                has_any = true;
            } else if group.len() > 1 {
                for single in group.chunks(1) {
                    has_any |= fits(single)?;
                }
            }
        }
        Ok(has_any)
    }

    /// Fails if the pool has no room for these batches, whose signatures need not be verified yet.
    pub(super) fn foresee(&self, batches: &[Batch], source: BatchSource) -> Result<(), AdmitError> {
        self.pool.foresee(batches, source, self).inspect_err(|error| self.note(error, source))
    }

    /// Why the pool has recently refused a client's batches, if it has.
    pub(crate) fn recent_refusal(&self) -> Option<PoolFull> {
        let (at_ms, full) = (*self.full.lock())?;
        (self.clock.now().monotonic_ms < at_ms + FULL_MS).then_some(full)
    }

    fn note(&self, error: &AdmitError, source: BatchSource) {
        if let (AdmitError::Full(full), BatchSource::Client) = (error, source) {
            *self.full.lock() = Some((self.clock.now().monotonic_ms, *full));
        }
    }

    /// Whether a batch is committed or was rejected recently.
    pub(super) fn is_decided(&self, id: &BatchId) -> Result<bool, StoreError> {
        Ok(self.is_just_rejected(id)? || self.has_batch(id)?)
    }

    /// A peer's copy of a recently rejected batch is a late duplicate and must not change the status that the client
    /// sees. A copy that arrives more than `LATE_MS` after the rejection counts as a retry by the client.
    pub(super) fn is_just_rejected(&self, id: &BatchId) -> Result<bool, StoreError> {
        let rejected = self.reader.rejection_height(id)?;
        let rejected = rejected.map(|height| self.reader.header(height)).transpose()?.flatten();
        let Some(block) = rejected else { return Ok(false) };
        let (now, mut aging) = (self.clock.now(), self.aging.lock());
        if now.monotonic_ms >= aging.seen.1 + LATE_MS {
            *aging = Aging { old: aging.seen.0, seen: (self.reader.height(), now.monotonic_ms) };
        }
        Ok(block.height > aging.old && block.time_ms.saturating_add(LATE_MS) > now.wall_ms)
    }
}
