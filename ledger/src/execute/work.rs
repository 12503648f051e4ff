//! The state changes that executing batches took. Bytes alone do not limit a block's work: 8 MiB of small rows would be
//! 400,000 changes, which take seconds on every node.

use std::ops::AddAssign;

use bytes::Bytes;
use ledger_types::{Protocol, limits};

#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Work {
    changes: usize,
    /// The total size of the written values.
    bytes: usize,
}

impl Work {
    pub(super) const UNLIMITED: Self = Self { changes: usize::MAX, bytes: usize::MAX };

    /// A batch may not exceed this limit, and a block that has reached it is full.
    pub(super) fn limit(protocol: Protocol) -> Self {
        match protocol >= Protocol::V2 {
            true => Self { changes: limits::STATE_CHANGES, bytes: limits::STATE_CHANGE_BYTES },
            false => Self::UNLIMITED,
        }
    }

    /// The work of setting these values, where `None` is a delete.
    pub(super) fn of<'a>(values: impl ExactSizeIterator<Item = &'a Option<Bytes>>) -> Self {
        Self { changes: values.len(), bytes: values.flatten().map(Bytes::len).sum() }
    }

    pub(super) fn doubled(self) -> Self {
        Self { changes: self.changes.saturating_mul(2), bytes: self.bytes.saturating_mul(2) }
    }

    pub(super) fn is_below(self, limit: Self) -> bool {
        self.changes < limit.changes && self.bytes < limit.bytes
    }

    /// The message that rejects a batch with this much work, if it exceeds the limit.
    pub(super) fn excess(self, limit: Self) -> Option<String> {
        if self.changes > limit.changes {
            return Some(format!("The batch makes more than {} state changes", limit.changes));
        }
        (self.bytes > limit.bytes)
            .then(|| format!("The batch writes more than {} bytes of state", limit.bytes))
    }
}

impl AddAssign for Work {
    fn add_assign(&mut self, more: Self) {
        self.changes += more.changes;
        self.bytes += more.bytes;
    }
}
