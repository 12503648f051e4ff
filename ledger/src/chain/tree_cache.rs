//! Decides when a running node keeps more of the state's tree than its top levels in its own memory.
//!
//! While the state's file fits into memory, the system's cache has every node, and a second copy would only cost time.
//! Beyond that, each node that is not in the [`NodeCache`](crate::state::NodeCache) costs a disk request.

use super::Ledger;
use crate::memory::{self, PROCESS_BYTES};
use crate::progress::ProgressLog;
use crate::store::StoreError;

/// The whole tree of ten million addresses. Several nodes may share a machine that does not limit them.
const MOST_BYTES: u64 = 1 << 30;

impl Ledger {
    /// Whether the state's file is larger than the memory of this process.
    pub fn state_outgrows_memory(&self) -> bool {
        memory::limit_bytes().is_some_and(|bytes| self.committed.merkle.bytes() > bytes)
    }

    /// Turns the cache on, and reads the upper levels of the tree, which all rows share. That takes up to 70,000 disk
    /// requests, one at a time. The pages of the state's file must have been checked.
    pub fn cache_tree(&self, go_on: &dyn Fn() -> bool) -> Result<(), StoreError> {
        self.committed.nodes.reset(cache_bytes(memory::limit_bytes().unwrap_or_default()));
        let reader = self.reader();
        let mut progress = ProgressLog::begin("caching the state's tree", u16::MAX.into());
        for prefix in (0..=u16::MAX).take_while(|_| go_on()) {
            match reader.load_upper_nodes(prefix) {
                // Concurrent commits have pruned the state that was the newest a moment ago.
                Ok(()) | Err(StoreError::NoState { .. }) => progress.reach(prefix.into()),
                Err(error) => return Err(error),
            }
        }
        Ok(())
    }
}

/// The system cannot take this memory back when the pool fills, so a small machine gives only an eighth.
fn cache_bytes(memory_bytes: u64) -> u64 {
    let spare_bytes = memory_bytes.saturating_sub(PROCESS_BYTES);
    (memory_bytes / 8).max(spare_bytes / 3).min(MOST_BYTES)
}
