//! Each payer's share of the validators' free space. A budget assumes large disks, so on small or nearly full ones a
//! job within its budget would reach the reserve for governance, and that stops every member's payments.
//!
//! What a payer has stored recently, and is about to store, may be at most half of the spare room. Storing shrinks that
//! room, so a runaway job stops after about a third of it. Stops and governance may have all of the spare room, so that
//! the member can still reject what that job has left pending. A loop of them stops after about half of the room.
//!
//! The count of stored bytes decays, so a refusal needs no step to end, and normal use does not add up over the years.
//! The speed of the decay balances two needs:
//!
//! - It is slow enough that a job which never stops needs four days to halve the remaining room.
//! - It is fast enough that the default budget keeps the count below 22 GB, far from half of an ordinary disk.

use serde::{Deserialize, Serialize};

const HOUR_MS: u64 = 3_600_000;
/// A count loses one of so many parts at each full hour.
const DECAY_PARTS: u64 = 50;

/// The bytes that a payer has stored, less their decay.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct RecentBytes(u64);

impl RecentBytes {
    pub(super) fn add(&mut self, bytes: u64) {
        self.0 = self.0.saturating_add(bytes);
    }

    /// The count at `until_ms`, if this is the count at `from_ms`.
    pub(super) fn decayed(mut self, from_ms: u64, until_ms: u64) -> Self {
        for _ in from_ms / HOUR_MS..until_ms / HOUR_MS {
            if self.0 == 0 {
                break;
            }
            self = self.after_an_hour();
        }
        self
    }

    /// The loss is rounded up, so every count reaches zero.
    fn after_an_hour(self) -> Self {
        Self(self.0 - self.0.div_ceil(DECAY_PARTS))
    }
}

/// The share against which one list is checked.
#[derive(Clone, Copy, Debug)]
pub(crate) struct DiskShare {
    /// The free space that a quorum has beyond the reserve. The pool is not subtracted, or a member could cause
    /// another's refusal with batches that store nothing.
    pub(crate) spare_bytes: u64,
    /// What the list may store. Unlike a level, a disk allows no debt.
    pub(crate) list_estimate: u64,
}

impl DiskShare {
    pub(crate) const UNLIMITED: Self = Self { spare_bytes: u64::MAX, list_estimate: 0 };

    /// The share for stops and governance.
    pub(super) fn doubled(self) -> Self {
        Self { spare_bytes: self.spare_bytes.saturating_mul(2), ..self }
    }

    /// `None` if the list alone exceeds the share.
    fn beside_list(self) -> Option<u64> {
        (self.spare_bytes / 2).checked_sub(self.list_estimate)
    }

    /// `pending` is the estimate for the payer's batches in the pool.
    pub(super) fn admits(self, stored: RecentBytes, pending: u64) -> bool {
        self.beside_list() >= Some(stored.0.saturating_add(pending))
    }

    /// How long the count must decay until the list fits. `None` if the list alone exceeds the share.
    pub(super) fn wait_ms(self, mut stored: RecentBytes, time_ms: u64) -> Option<u64> {
        let allowed = self.beside_list()?;
        let mut hours: u64 = 0;
        while stored.0 > allowed {
            stored = stored.after_an_hour();
            hours += 1;
        }
        Some((hours * HOUR_MS).saturating_sub(time_ms % HOUR_MS))
    }
}
