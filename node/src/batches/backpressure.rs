//! Bounds the memory of clients' batches that wait for verification, and each signer's part of it.
//!
//! At most 4 MiB of one signer, or one list, wait for verification. When the pool is crowded, its room is checked
//! before the signatures are verified.

use std::collections::HashMap;
use std::sync::{Arc, Weak};

use ledger_types::PublicKey;
use parking_lot::Mutex;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

/// The most that waits in all.
pub(super) const TAKEN_BYTES: usize = 32 << 20;
/// The most that waits for one signer, so that it delays the others by less than a second.
pub(super) const SIGNER_BYTES: usize = 4 << 20;

pub(super) struct Backpressure {
    all: Arc<Semaphore>,
    signers: Mutex<HashMap<Option<PublicKey>, Weak<Semaphore>>>,
}

/// The room of one submission, until this is dropped.
pub(super) struct TakenRoom {
    _permits: [OwnedSemaphorePermit; 2],
}

impl Backpressure {
    pub(super) fn new() -> Self {
        Self { all: Arc::new(Semaphore::new(TAKEN_BYTES)), signers: Mutex::default() }
    }

    /// Waits for room. A submission that is larger than a limit takes all of it. Submissions without a `signer`
    /// share the room of one.
    pub(super) async fn take(&self, signer: Option<PublicKey>, bytes: usize) -> Option<TakenRoom> {
        let permits = |limit: usize| u32::try_from(bytes.min(limit)).ok();
        let own = self.of(signer).acquire_many_owned(permits(SIGNER_BYTES)?).await.ok()?;
        let all = self.all.clone().acquire_many_owned(permits(TAKEN_BYTES)?).await.ok()?;
        Some(TakenRoom { _permits: [own, all] })
    }

    fn of(&self, signer: Option<PublicKey>) -> Arc<Semaphore> {
        let mut signers = self.signers.lock();
        if let Some(known) = signers.get(&signer).and_then(Weak::upgrade) {
            return known;
        }
        // Forget the signers that have nothing waiting, instead of growing the map.
        if signers.len() == signers.capacity() {
            signers.retain(|_, known| known.strong_count() > 0);
            let waiting = signers.len();
            signers.reserve(waiting);
        }
        let new = Arc::new(Semaphore::new(SIGNER_BYTES));
        signers.insert(signer, Arc::downgrade(&new));
        new
    }
}
