//! Per-peer quotas on queued frames, so that a peer cannot exhaust this node's memory. Reading from a peer
//! pauses while its quota is used up.

use std::collections::BTreeMap;
use std::sync::Arc;

use ledger_types::ValidatorId;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

/// The quotas of all validators for one kind of frame.
pub(crate) struct PeerQuotas(BTreeMap<ValidatorId, InboxQuota>);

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
    pub(crate) fn new(
        validators: impl IntoIterator<Item = ValidatorId>,
        frames: usize,
        most_bytes: usize,
    ) -> Self {
        let quota = |id| (id, InboxQuota::new(frames, most_bytes));
        Self(validators.into_iter().map(quota).collect())
    }

    pub(crate) fn of(&self, peer: ValidatorId) -> Result<&InboxQuota, String> {
        self.0.get(&peer).ok_or_else(|| format!("{peer} is not in the committee"))
    }
}

impl InboxQuota {
    fn new(frames: usize, most_bytes: usize) -> Self {
        let [frames, bytes] = [frames, most_bytes].map(|most| Arc::new(Semaphore::new(most)));
        Self { frames, bytes, most_bytes }
    }

    /// Waits until there is room. Never `None` in practice, since the semaphores are not closed.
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
        let (Ok(_frame), Ok(_bytes)) = (take(), take()) else { unreachable!("a new semaphore has room") };
        Self { _frame, _bytes }
    }
}
