//! Batches that peers have sent and that are still waiting for signature verification. If a proposal refers to such a
//! batch, the execution thread verifies it immediately instead of requesting it from a peer.

use std::collections::BTreeMap;
use std::sync::Arc;

use ledger_types::topology::NetKey;
use ledger_types::{Batch, BatchId, Verified};
use parking_lot::{Condvar, Mutex};

use super::signatures::Signatures;
use crate::quota::Permit;

/// A batch's id and its sender. The id alone is not unique: two peers may send different contents under one id, and one
/// copy may be forged.
pub(super) type Arrival = (BatchId, NetKey);

/// The frame in which batches came.
pub(super) struct Delivery {
    /// Counts the frame against its sender's quota.
    pub(super) _permit: Permit,
    /// The height at which the batches were pending at the sender.
    pub(super) height: u64,
}

/// Unverified batches from peers. Their total size is bounded, because each peer has a quota.
#[derive(Default)]
pub(crate) struct Arriving {
    held: Mutex<ArrivingBatches>,
    ended: Condvar,
}

#[derive(Default)]
struct ArrivingBatches {
    batches: BTreeMap<Arrival, VerificationStage>,
    /// For each peer, the id of the last invalid batch that it sent, and why that batch is invalid.
    offences: BTreeMap<NetKey, String>,
}

enum VerificationStage {
    /// Not being verified yet.
    Waits(Batch, Arc<Delivery>),
    /// Being verified.
    Begun,
}

/// A batch whose verification has begun.
pub(super) struct Begun {
    batch: Batch,
    end: End,
    delivery: Arc<Delivery>,
}

/// A batch with valid signatures. It stays in the [`Arriving`] set until this guard is dropped, which happens once the
/// batch is in the pool or no longer needed.
pub(super) struct VerifiedBatch {
    pub(super) batch: Verified<Batch>,
    _end: End,
    delivery: Arc<Delivery>,
}

impl VerifiedBatch {
    pub(super) fn height(&self) -> u64 {
        self.delivery.height
    }
}

/// Removes a batch from the arriving set on drop.
struct End {
    arriving: Arc<Arriving>,
    arrival: Arrival,
}

impl Arriving {
    /// Stores a peer's batches, skipping duplicates. Returns the keys and sizes of the new ones.
    pub(super) fn hold(
        &self,
        from: NetKey,
        batches: Vec<Batch>,
        delivery: &Arc<Delivery>,
    ) -> Vec<(Arrival, usize)> {
        let mut held = self.held.lock();
        let mut new = Vec::with_capacity(batches.len());
        for batch in batches {
            let arrival = (batch.id, from);
            held.batches.entry(arrival).or_insert_with(|| {
                new.push((arrival, batch.encoded_len()));
                VerificationStage::Waits(batch, delivery.clone())
            });
        }
        new
    }

    /// Claims a batch for verification. Returns `None` if another thread has already claimed it.
    pub(super) fn begin(self: &Arc<Self>, arrival: Arrival) -> Option<Begun> {
        let mut held = self.held.lock();
        let stage = held.batches.get_mut(&arrival)?;
        match std::mem::replace(stage, VerificationStage::Begun) {
            VerificationStage::Begun => None,
            VerificationStage::Waits(batch, delivery) => {
                Some(Begun { batch, end: End { arriving: self.clone(), arrival }, delivery })
            }
        }
    }

    /// Claims the given batches for verification, skipping any that another thread is verifying.
    pub(super) fn begin_all(self: &Arc<Self>, ids: &[BatchId]) -> Vec<Begun> {
        let arrivals: Vec<Arrival> = {
            let held = self.held.lock();
            ids.iter().flat_map(|id| held.of(id).map(|(arrival, _)| *arrival)).collect()
        };
        arrivals.into_iter().filter_map(|arrival| self.begin(arrival)).collect()
    }

    /// Waits until none of these batches is being verified.
    pub(super) fn wait_for(&self, ids: &[BatchId]) {
        let mut held = self.held.lock();
        self.ended.wait_while(&mut held, |held| {
            ids.iter().any(|id| held.of(id).any(|(_, stage)| matches!(stage, VerificationStage::Begun)))
        });
    }

    /// What was wrong with the last invalid batch from this peer, if any. Each offence is returned only once.
    pub(super) fn offence(&self, of: NetKey) -> Option<String> {
        self.held.lock().offences.remove(&of)
    }

    /// Waits until no batches are left.
    #[cfg(test)]
    pub(super) fn settle(&self) {
        let mut held = self.held.lock();
        self.ended.wait_while(&mut held, |held| !held.batches.is_empty());
    }
}

impl ArrivingBatches {
    /// The entries for a batch id, one for each peer that sent it.
    fn of(&self, id: &BatchId) -> impl Iterator<Item = (&Arrival, &VerificationStage)> {
        let id = *id;
        self.batches.range((id, NetKey::ZERO)..).take_while(move |((of, _), _)| *of == id)
    }
}

impl Begun {
    pub(super) fn bytes(&self) -> usize {
        self.batch.encoded_len()
    }

    /// Returns the batches whose signatures are valid for the pool. Each other one counts against its sender.
    pub(super) fn verify(piece: Vec<Self>, signatures: &Signatures) -> Vec<VerifiedBatch> {
        let (batches, guards): (Vec<Batch>, Vec<_>) =
            piece.into_iter().map(|Self { batch, end, delivery }| (batch, (end, delivery))).unzip();
        let mut verified = Vec::with_capacity(batches.len());
        for (verdict, (end, delivery)) in
            signatures.verify(signatures.of_pool(), batches).into_iter().zip(guards)
        {
            match verdict {
                Ok(batch) => verified.push(VerifiedBatch { batch, _end: end, delivery }),
                // The sender may already have committed the vote for protocol 3.
                Err(error) if error.is_torsion() => {}
                Err(error) => {
                    let (batch, from) = end.arrival;
                    end.arriving.held.lock().offences.insert(from, format!("batch {batch}: {error}"));
                }
            }
        }
        verified
    }
}

impl Drop for End {
    fn drop(&mut self) {
        self.arriving.held.lock().batches.remove(&self.arrival);
        self.arriving.ended.notify_all();
    }
}
