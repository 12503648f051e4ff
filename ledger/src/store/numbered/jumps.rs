//! Tells random reads of blocks and receipts from sequential ones.
//!
//! These files have the system's read-ahead, because replicas, feeds and lists go through them in order. But a history
//! or a statement jumps from block to block. The system would read hundreds of pages for each, and drop as many useful
//! ones from its cache. So after a jump, the few pages that are needed are read without the map first.

use std::sync::atomic::{AtomicU64, Ordering};

/// A read counts as sequential if a recent one was in the same range of so many heights, or in a neighbouring one.
const HEIGHTS_PER_RANGE: u64 = 8;
/// Enough for dozens of sequential readers. If two share a slot, that only costs time.
const SLOTS: usize = 128;

/// A direct-mapped set of the ranges that were read recently.
pub(super) struct RecentReads(Vec<AtomicU64>);

impl Default for RecentReads {
    fn default() -> Self {
        Self((0..SLOTS).map(|_| AtomicU64::new(0)).collect())
    }
}

impl RecentReads {
    /// Notes a read, and returns whether it is far from all recent ones.
    pub(super) fn is_jump_to(&self, height: u64) -> bool {
        let slot = |range: u64| &self.0[range as usize % SLOTS];
        let was_read = |range: u64| slot(range).load(Ordering::Relaxed) == range;
        let range = height / HEIGHTS_PER_RANGE;
        if was_read(range) {
            return false;
        }
        let has_neighbour = was_read(range.saturating_sub(1)) || was_read(range + 1);
        slot(range).store(range, Ordering::Relaxed);
        !has_neighbour
    }
}

#[cfg(test)]
mod tests {
    use super::RecentReads;

    #[test]
    fn readers_in_both_directions_stay_sequential_beside_one_that_jumps() {
        let recent = RecentReads::default();
        let (mut sequential_jumps, mut random_jumps) = (0, 0);
        for step in 0..1_000 {
            sequential_jumps += u32::from(recent.is_jump_to(10_000 + step));
            sequential_jumps += u32::from(recent.is_jump_to(50_000 - step));
            random_jumps += u32::from(recent.is_jump_to(100_000 + 997 * step));
        }
        assert_eq!(random_jumps, 1_000);
        assert!(sequential_jumps < 40, "{sequential_jumps} of 2,000 sequential reads were taken for jumps");
    }
}
