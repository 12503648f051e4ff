//! A leader lingers for callers that are about to return, so that they share one block (SPEC 3.20). This is group
//! commit. It affects progress only.
//!
//! Callers that each wait for their own verdict are a closed loop: once all are in one block, nothing arrives until that
//! is final, and then all come back. Lingering keeps them in step. Under independent arrivals it would only add delay,
//! and a pool looks the same in both cases. So leaders find out by a *trial*, and go on only while blocks confirm it.
//!
//! Every node judges every block, because each leads only some of the views. They need not agree.

use ledger_types::BlockHeader;

use super::state::Core;
use crate::input::PoolLoad;

/// Fewer callers save too few blocks, and turn up by chance under independent arrivals.
const LEAST_CALLERS: usize = 4;
/// A view allows for lingering only if its parent has this many entries, so a lone caller keeps the shorter timers.
const LEAST_PARENT_ENTRIES: u32 = 2;
/// With this many batches or bytes, a block's own cost is small beside theirs, and overlapping views gains more.
const MOST_CALLERS: usize = 256;
const MOST_BYTES: usize = 512 << 10;
/// Larger batches come from programs that keep several under way, and do not wait for each.
const CALL_BYTES: usize = 8 << 10;
/// The time between trials. It doubles with each, so that they soon delay less than one batch in a hundred.
const FIRST_TRIAL_MS: u64 = 1_024;
const LAST_TRIAL_MS: u64 = 32 * FIRST_TRIAL_MS;
/// After such a pause between two blocks, the load is a new one.
const IDLE_MS: u64 = 1_000;
/// A block that confirms the crowd earns one credit, and any other costs several. So lingering ends unless it is right
/// three times in four, but survives a single late caller.
const MOST_CREDIT: u8 = 9;
const MISS_COST: u8 = 3;

#[derive(Debug)]
pub(super) struct Linger {
    pool: PoolLoad,
    /// Whether the current view's leader may linger. Unlike the crowd, this follows from the chain alone.
    is_allowed: bool,
    /// The callers for which leaders linger, if any.
    crowd: Option<Crowd>,
    trial_every_ms: u64,
    /// A trial stays due until a view suits it. Blocks of a few callers vary too much to try just one.
    is_trial_due: bool,
    /// How many batches were under way at the last trial.
    tried_with: usize,
    /// The height of the newest notarized block, and the pool's batches when this node learned of that. A later count
    /// could include callers to whom a faster node has already given their verdicts.
    notarized: (u64, usize),
    /// When the newest block was decided.
    decided_ms: u64,
    /// The newest view in which this node has lingered, and in how many it has.
    lingered_in: u64,
    pub(super) views: u64,
}

#[derive(Clone, Copy, Debug)]
struct Crowd {
    /// The view of the trial. Earlier blocks say nothing about the crowd.
    since_view: u64,
    /// `None` until the trial has counted the callers.
    size: Option<usize>,
    credit: u8,
}

/// A decided block, as evidence for or against a crowd.
struct Evidence {
    batches: usize,
    /// The batches that were pending when it was notarized, but not in it.
    late: usize,
    /// The time since its proposal, and since its parent was decided.
    flight_ms: u64,
    cycle_ms: u64,
}

impl Default for Linger {
    fn default() -> Self {
        Self {
            pool: PoolLoad::default(),
            is_allowed: false,
            crowd: None,
            trial_every_ms: FIRST_TRIAL_MS,
            is_trial_due: false,
            tried_with: 0,
            notarized: (0, 0),
            decided_ms: 0,
            lingered_in: 0,
            views: 0,
        }
    }
}

impl Linger {
    pub(super) fn on_pool(&mut self, pool: PoolLoad) {
        self.pool = pool;
    }

    /// Begins a trial if one is due. That follows from the times of the two newest blocks, so nodes begin it together.
    fn consider_trial(&mut self, view: u64, earlier_ms: u64, newest_ms: u64) {
        if newest_ms.saturating_sub(earlier_ms) > IDLE_MS {
            (self.crowd, self.trial_every_ms, self.is_trial_due) = (None, FIRST_TRIAL_MS, false);
            return;
        }
        if self.crowd.is_some() {
            return;
        }
        // New callers must not wait for the trial that an earlier, smaller load has put off.
        if self.pool.batches > 4 * self.tried_with {
            self.trial_every_ms = FIRST_TRIAL_MS;
        }
        self.is_trial_due |= newest_ms / self.trial_every_ms > earlier_ms / self.trial_every_ms;
        let is_worth_trying = self.is_allowed && self.pool.batches >= LEAST_CALLERS && !self.is_pool_ample();
        if self.is_trial_due && is_worth_trying {
            self.crowd = Some(Crowd { since_view: view, size: None, credit: 0 });
            self.trial_every_ms = (2 * self.trial_every_ms).min(LAST_TRIAL_MS);
            (self.tried_with, self.is_trial_due) = (self.pool.batches, false);
        }
    }

    /// Judges a block that has just been decided, and so is still in the pool.
    pub(super) fn on_decided(&mut self, now_ms: u64, header: &BlockHeader, proposed_ms: u64) {
        let cycle_ms = now_ms.saturating_sub(std::mem::replace(&mut self.decided_ms, now_ms));
        let Some(crowd) = self.crowd.filter(|crowd| header.view >= crowd.since_view) else { return };
        let batches = header.entry_count as usize;
        let (height, pending) = self.notarized;
        let pending = if height == header.height { pending } else { self.pool.batches };
        let evidence = Evidence {
            batches,
            late: pending.saturating_sub(batches),
            flight_ms: now_ms.saturating_sub(proposed_ms).min(cycle_ms),
            cycle_ms,
        };
        let is_confirmed = evidence.confirms(crowd) && !self.is_pool_ample();
        let credit = match is_confirmed {
            true => (crowd.credit + 1).min(MOST_CREDIT),
            false => crowd.credit.saturating_sub(MISS_COST),
        };
        let size = batches + evidence.late;
        if credit == MOST_CREDIT {
            self.trial_every_ms = FIRST_TRIAL_MS;
        }
        self.crowd =
            (credit > 0 && size >= LEAST_CALLERS).then_some(Crowd { size: Some(size), credit, ..crowd });
    }

    /// Whether callers are still missing from a block on this parent.
    fn lacks_callers(&self, parent_height: u64) -> bool {
        let Some(crowd) = self.crowd.filter(|_| self.is_allowed) else { return false };
        // The parent's callers have no verdict while their batches are in the pool. And one slow caller in ten is not
        // worth waiting for.
        let is_back = |size: usize| self.pool.height >= parent_height && 10 * self.pool.batches >= 9 * size;
        !self.is_pool_ample() && !crowd.size.is_some_and(is_back)
    }

    fn is_pool_ample(&self) -> bool {
        let PoolLoad { batches, bytes, .. } = self.pool;
        batches > MOST_CALLERS || bytes > MOST_BYTES.min(batches * CALL_BYTES)
    }
}

impl Evidence {
    fn confirms(&self, crowd: Crowd) -> bool {
        let have_returned = 4 * self.batches >= 3 * crowd.size.unwrap_or(0) && self.batches >= LEAST_CALLERS;
        // Independent arrivals would have gone on at the same rate while the block was under way.
        let independent = (self.batches as u64).saturating_mul(self.flight_ms) / self.cycle_ms.max(1);
        have_returned && 2 * self.late as u64 <= independent && 4 * self.late <= self.batches
    }
}

impl Core {
    /// Call it on entering a view.
    pub(super) fn plan_lingering(&mut self) {
        let newest = self.blocks.header(&self.best_parent().block);
        let earlier = newest.and_then(|newest| self.blocks.header(&newest.parent));
        // A sole validator's blocks cost no votes.
        self.linger.is_allowed = self.timing.linger_ms.is_some()
            && !self.is_sole()
            && newest.is_some_and(|newest| newest.entry_count >= LEAST_PARENT_ENTRIES);
        if let Some(newest) = newest.filter(|newest| newest.height > self.linger.notarized.0) {
            self.linger.notarized = (newest.height, self.linger.pool.batches);
        }
        if let Some((earlier, newest)) = earlier.zip(newest) {
            self.linger.consider_trial(self.view, earlier.time_ms, newest.time_ms);
        }
    }

    /// Whether this leader holds its proposal back for now.
    pub(super) fn lingers(&mut self, parent_height: u64) -> bool {
        let lingers = self.now.monotonic_ms < self.timers.linger_deadline()
            && self.linger.lacks_callers(parent_height)
            && self.lost_views() == 0;
        if lingers && std::mem::replace(&mut self.linger.lingered_in, self.view) != self.view {
            self.linger.views += 1;
        }
        lingers
    }

    /// When this leader stops lingering at the latest.
    pub(super) fn linger_deadline(&self) -> Option<u64> {
        let due_ms = self.timers.linger_deadline();
        (self.linger.lingered_in == self.view && due_ms > self.now.monotonic_ms).then_some(due_ms)
    }

    /// The time from which the view's timers count if they are armed now. It is later if the leader may linger, whatever
    /// this node's own setting and judgement are.
    pub(super) fn arming_ms(&self) -> u64 {
        let allowed_ms = self.linger.is_allowed.then(|| self.timers.latest_linger_deadline());
        allowed_ms.unwrap_or(0).max(self.now.monotonic_ms)
    }
}
