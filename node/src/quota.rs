//! Per-peer quotas on queued frames, so that a peer cannot exhaust this node's memory. Reading from a peer
//! pauses while its quota is used up.

use std::collections::BTreeMap;
use std::sync::Arc;

use ledger_types::topology::NetKey;
use parking_lot::Mutex;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

/// The quotas of all peers for one kind of frame. The map's size is bounded, because only nodes that the members have
/// admitted can open a link.
pub(crate) struct PeerQuotas {
    by_peer: Mutex<BTreeMap<NetKey, Arc<InboxQuota>>>,
    frames: usize,
    most_bytes: usize,
}

/// Limits on the number and total size of queued frames.
pub(crate) struct InboxQuota {
    frames: Arc<Semaphore>,
    bytes: Arc<Semaphore>,
    most_bytes: usize,
}

/// A queued frame's share of its peer's quota, released on drop.
pub(crate) struct Permit {
    _frame: OwnedSemaphorePermit,
    _bytes: OwnedSemaphorePermit,
}

impl PeerQuotas {
    pub(crate) fn new(frames: usize, most_bytes: usize) -> Self {
        Self { by_peer: Mutex::default(), frames, most_bytes }
    }

    pub(crate) fn of(&self, peer: NetKey) -> Arc<InboxQuota> {
        let new = || Arc::new(InboxQuota::new(self.frames, self.most_bytes));
        self.by_peer.lock().entry(peer).or_insert_with(new).clone()
    }
}

impl InboxQuota {
    fn new(frames: usize, most_bytes: usize) -> Self {
        let [frames, bytes] = [frames, most_bytes].map(|most| Arc::new(Semaphore::new(most)));
        Self { frames, bytes, most_bytes }
    }

    /// Waits until the quota has room for a frame. Never returns `None` in practice, since the semaphores are never
    /// closed.
    pub(crate) async fn acquire(&self, bytes: usize) -> Option<Permit> {
        let bytes = u32::try_from(bytes.min(self.most_bytes)).ok()?;
        Some(Permit {
            _frame: self.frames.clone().acquire_owned().await.ok()?,
            _bytes: self.bytes.clone().acquire_many_owned(bytes).await.ok()?,
        })
    }
}

#[cfg(test)]
impl Permit {
    pub(crate) fn unlimited() -> Self {
        let take = || Arc::new(Semaphore::new(1)).try_acquire_owned();
        let (Ok(_frame), Ok(_bytes)) = (take(), take()) else {
            unreachable!("a new semaphore always has a permit")
        };
        Self { _frame, _bytes }
    }
}
