//! Keeps a minimum interval between blocks under load, so that batches share a block's votes and syncs (SPEC 3.20). This
//! is group commit. It affects progress only.
//!
//! The leader *lingers* until the interval since the parent's proposal has passed, or until as many batches are pending
//! as were in flight when the parent was notarized. That one count serves both kinds of load:
//!
//! - Callers that each wait for their own verdict are always the same number. The block is built as soon as they have
//!   all returned, so the interval does not limit their rate.
//! - Independent batches keep arriving while a block is voted on. The count grows with each block, until the interval
//!   ends the lingering.
//!
//! Every node keeps the count, because any node may lead the next view. The nodes need not agree.

use ledger_types::certificate::VoteKind;

use super::state::Core;
use crate::input::PoolLoad;

/// Fewer callers save too few blocks to make up for the delay.
const LEAST_CALLERS: usize = 4;
/// A view allows for lingering only if its parent has this many entries, so a lone caller keeps the shorter timers.
const LEAST_PARENT_ENTRIES: u32 = 2;
/// With this many batches or bytes, a block's own cost is small beside theirs, and overlapping views gains more.
const MOST_CALLERS: usize = 256;
const MOST_BYTES: usize = 512 << 10;
/// Larger batches come from programs that keep several under way, and do not wait for each.
const CALL_BYTES: usize = 8 << 10;

#[derive(Debug, Default)]
pub(super) struct Linger {
    pool: PoolLoad,
    /// When the oldest batch of that pool arrived, once the shell has reported it.
    oldest_ms: Option<u64>,
    /// How often the pool has grown since the crowd was counted.
    arrivals: u32,
    /// Whether the current view's leader may linger. Unlike the crowd, this follows from the chain alone.
    is_allowed: bool,
    crowd: Crowd,
    /// When the proposal of the newest decided block arrived. The block tree no longer stores that time.
    head_proposed_ms: u64,
    /// The newest view in which this node has lingered, and in how many it has.
    lingered_in: u64,
    pub(super) views: u64,
}

/// The batches that were in flight when this node entered the first view after a block.
#[derive(Clone, Copy, Debug, Default)]
struct Crowd {
    /// The height of that block, and when its proposal arrived.
    height: u64,
    proposed_ms: u64,
    size: usize,
}

impl Linger {
    pub(super) fn on_pool(&mut self, pool: PoolLoad) {
        self.arrivals = self.arrivals.saturating_add(u32::from(pool.batches > self.pool.batches));
        (self.pool, self.oldest_ms) = (pool, None);
    }

    pub(super) fn on_pending(&mut self, since_ms: Option<u64>) {
        self.oldest_ms = since_ms;
    }

    pub(super) fn on_decided(&mut self, proposed_ms: u64) {
        self.head_proposed_ms = proposed_ms;
    }

    /// Counts the callers of a new block with this many entries, and those of the other pending batches.
    fn count_crowd(&mut self, entries: usize, final_height: u64) -> usize {
        // Faster nodes may have returned the verdicts of a final block, so its callers could be in the pool twice.
        let pending = if self.pool.height < final_height { 0 } else { self.pool.batches };
        // One list is one caller, whose next list may well be shorter.
        let is_one_list = std::mem::take(&mut self.arrivals) <= 1 && pending <= entries;
        // The pool is missing the batches that reached this node only with the block.
        if is_one_list { 1 } else { pending.max(entries) }
    }

    /// When the interval began: with the parent's proposal, so that a block that is slow to execute is followed at
    /// once. It began earlier if the parent has left older batches behind, because waiting only prolongs a backlog.
    fn interval_began_ms(&self) -> u64 {
        let left_behind_ms = self.oldest_ms.filter(|_| self.pool.height >= self.crowd.height);
        left_behind_ms.unwrap_or(u64::MAX).min(self.crowd.proposed_ms)
    }

    /// Whether more batches are expected for a block on this parent.
    fn expects_batches(&self, parent_height: u64) -> bool {
        // The parent's callers have no verdict while their batches are in the pool. And one slow caller in twenty is not
        // worth waiting for.
        let is_crowd_back =
            self.pool.height >= parent_height && 20 * self.pool.batches >= 19 * self.crowd.size;
        self.is_allowed && self.crowd.size >= LEAST_CALLERS && !is_crowd_back && !self.is_pool_ample()
    }

    fn is_pool_ample(&self) -> bool {
        let PoolLoad { batches, bytes, .. } = self.pool;
        batches > MOST_CALLERS || bytes > MOST_BYTES.min(batches * CALL_BYTES)
    }
}

impl Core {
    /// Call it on entering a view.
    pub(super) fn plan_lingering(&mut self) {
        let parent = self.best_parent();
        let entries = self.blocks.header(&parent.block).map_or(0, |header| header.entry_count);
        // A sole validator's blocks cost no votes.
        self.linger.is_allowed =
            self.timing.linger_ms.is_some() && !self.is_sole() && entries >= LEAST_PARENT_ENTRIES;
        if parent.height > self.linger.crowd.height {
            let final_height = self.finalizations.keys().next_back().copied().unwrap_or(0);
            let tracked = self.blocks.get(&parent.block);
            self.linger.crowd = Crowd {
                height: parent.height,
                proposed_ms: tracked.map_or(self.linger.head_proposed_ms, |block| block.proposed_ms),
                size: self.linger.count_crowd(entries as usize, final_height),
            };
        }
    }

    /// Whether this leader holds its proposal back for now.
    pub(super) fn lingers(&mut self, parent_height: u64) -> bool {
        // One NULLIFY can make the others desert the view, and that timer does not allow for lingering.
        let is_given_up =
            self.views.get(self.view).is_some_and(|slot| !slot.ballot(VoteKind::Nullify).is_empty());
        let lingers = self.now.monotonic_ms < self.timers.linger_deadline(self.linger.interval_began_ms())
            && self.linger.expects_batches(parent_height)
            && !is_given_up
            && self.lost_views() == 0;
        if lingers && std::mem::replace(&mut self.linger.lingered_in, self.view) != self.view {
            self.linger.views += 1;
        }
        lingers
    }

    /// When this leader stops lingering at the latest.
    pub(super) fn linger_deadline(&self) -> Option<u64> {
        let due_ms = self.timers.linger_deadline(self.linger.interval_began_ms());
        (self.linger.lingered_in == self.view && due_ms > self.now.monotonic_ms).then_some(due_ms)
    }

    /// The time from which the view's timers count if they are armed now. It is later if the leader may linger, whatever
    /// this node's own settings and crowd are.
    pub(super) fn arming_ms(&self) -> u64 {
        let allowed_ms = self.linger.is_allowed.then(|| self.timers.latest_linger_deadline());
        allowed_ms.unwrap_or(0).max(self.now.monotonic_ms)
    }
}
