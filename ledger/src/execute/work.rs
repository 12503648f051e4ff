//! Measures the work of executing batches in terms of state accesses. The block size limit alone does not bound this
//! work: an 8 MiB block of small rows would cause 400,000 state changes, which would take every node seconds to
//! execute.

use std::ops::AddAssign;

use bytes::Bytes;
use ledger_types::{Protocol, limits};

#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Work {
    changes: usize,
    written_bytes: usize,
    read_bytes: usize,
}

impl Work {
    pub(super) const UNLIMITED: Self =
        Self { changes: usize::MAX, written_bytes: usize::MAX, read_bytes: usize::MAX };

    /// The work limit. No single batch may exceed it, and a block is full once its total work reaches it.
    pub(super) fn limit(protocol: Protocol) -> Self {
        if protocol < Protocol::V2 {
            return Self::UNLIMITED;
        }
        Self {
            changes: limits::STATE_CHANGES,
            written_bytes: limits::STATE_CHANGE_BYTES,
            read_bytes: limits::STATE_READ_BYTES,
        }
    }

    /// The work of one transaction. A transaction counts as at least one change. In `written`, `None` is a delete.
    pub(super) fn of<'a>(
        written: impl ExactSizeIterator<Item = &'a Option<Bytes>>,
        read_bytes: usize,
    ) -> Self {
        Self {
            changes: written.len().max(1),
            written_bytes: written.flatten().map(Bytes::len).sum(),
            read_bytes,
        }
    }

    pub(super) fn doubled(mut self) -> Self {
        self += self;
        self
    }

    pub(super) fn is_below(self, limit: Self) -> bool {
        self.changes < limit.changes
            && self.written_bytes < limit.written_bytes
            && self.read_bytes < limit.read_bytes
    }

    /// The rejection message for a batch with this much work, or `None` if the work is within the limit.
    pub(super) fn excess(self, limit: Self) -> Option<String> {
        if self.changes > limit.changes {
            Some(format!("The batch makes more than {} state changes", limit.changes))
        } else if self.written_bytes > limit.written_bytes {
            Some(format!("The batch writes more than {} bytes of state", limit.written_bytes))
        } else if self.read_bytes > limit.read_bytes {
            Some(format!("The batch reads more than {} bytes of state", limit.read_bytes))
        } else {
            None
        }
    }
}

impl AddAssign for Work {
    fn add_assign(&mut self, more: Self) {
        self.changes = self.changes.saturating_add(more.changes);
        self.written_bytes = self.written_bytes.saturating_add(more.written_bytes);
        self.read_bytes = self.read_bytes.saturating_add(more.read_bytes);
    }
}
