//! Divides the missing heights among several peers, and keeps the runs that arrive before their turn (SPEC 3.11).
//!
//! Under load, no single peer has the spare uplink for all that the network commits. So each is asked for a *stride* of
//! blocks of its own. A peer's stride follows its speed, so that a slow one does not hold up the runs behind its own.

use std::collections::BTreeMap;
use std::collections::btree_map::OccupiedEntry;
use std::ops::Range;

use ledger_types::ValidatorId;

use crate::ignored::Ignored;
use crate::message::{BlockRange, RUN_BODIES};

/// How many peers send runs at once. Where three uplinks are a bottleneck, the node's downlink is about to be one.
const SENDERS: usize = 3;
/// How many runs may be under way or wait. With two for each sender, none idles while another's run is executed.
const RUNS: usize = 2 * SENDERS;
/// How long an answer should take, in milliseconds: many round trips, but less than makes a peer count as slow.
const AIM_MS: u64 = 2_000;
const FIRST_STRIDE: u64 = 8;

#[derive(Debug, Default)]
pub(super) struct ReadAhead {
    /// The runs that wait, by their first height, each with its sender.
    arrived: BTreeMap<u64, (ValidatorId, BlockRange)>,
    /// At most one entry per validator.
    strides: BTreeMap<ValidatorId, u64>,
}

impl ReadAhead {
    /// The first heights from `start` on that have neither arrived nor are under way. Without any behind them, the range
    /// ends at `u64::MAX`.
    pub(super) fn first_gap(
        &self,
        mut start: u64,
        under_way: impl Iterator<Item = Range<u64>>,
    ) -> Range<u64> {
        let arrived = self.arrived.iter().map(|(first, (_, run))| *first..first + run.bodies.len() as u64);
        let mut taken: Vec<Range<u64>> = arrived.chain(under_way).collect();
        taken.sort_unstable_by_key(|heights| heights.start);
        for heights in taken {
            if heights.start > start {
                return start..heights.start;
            }
            start = start.max(heights.end);
        }
        start..u64::MAX
    }

    /// The first part of a gap, as long as the peer's stride.
    pub(super) fn share_of(&self, peer: ValidatorId, gap: Range<u64>) -> Range<u64> {
        let stride = self.strides.get(&peer).copied().unwrap_or(FIRST_STRIDE);
        gap.start..gap.end.min(gap.start.saturating_add(stride))
    }

    /// Whether another run may be requested beside those that are under way.
    pub(super) fn has_room(&self, under_way: usize) -> bool {
        under_way < SENDERS && under_way + self.arrived.len() < RUNS
    }

    /// Sets a peer's stride by its last answer. It at most doubles, since the next blocks may be larger.
    pub(super) fn adapt(&mut self, peer: ValidatorId, wanted: usize, sent: usize, took_ms: u64) {
        let fitting = (sent as u64 * AIM_MS / took_ms.max(AIM_MS / 2)).clamp(1, RUN_BODIES as u64);
        let stride = self.strides.entry(peer).or_insert(FIRST_STRIDE);
        // An answer that only had to fill a small gap is no reason to ask for less.
        let has_kept_up = sent >= wanted && took_ms <= AIM_MS;
        *stride = if has_kept_up { fitting.max(*stride) } else { fitting };
    }

    /// Keeps a run that begins at this height until its turn.
    pub(super) fn keep(
        &mut self,
        from_height: u64,
        sender: ValidatorId,
        run: BlockRange,
    ) -> Result<(), Ignored> {
        if self.arrived.len() >= RUNS {
            return Err(Ignored::TooMany);
        }
        self.arrived.entry(from_height).or_insert((sender, run));
        Ok(())
    }

    pub(super) fn drop_runs_of(&mut self, peer: ValidatorId) {
        self.arrived.retain(|_, (sender, _)| *sender != peer);
    }

    /// Removes the first run that begins at this height or below.
    pub(super) fn take(&mut self, height: u64) -> Option<(ValidatorId, BlockRange)> {
        self.arrived.first_entry().filter(|first| *first.key() <= height).map(OccupiedEntry::remove)
    }
}
