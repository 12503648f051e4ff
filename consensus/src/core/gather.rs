//! Schedules requests for the missing entries of undecided blocks.

use std::collections::{BTreeMap, BTreeSet};

use ledger_types::{BlockId, ValidatorId};

use crate::message::Wanted;

/// The blocks with missing entries, and the peers that were asked for those entries.
#[derive(Debug, Default)]
pub(super) struct Gathers(BTreeMap<BlockId, Gather>);

#[derive(Debug, Default)]
struct Gather {
    /// The indices of the missing entries.
    missing: Vec<u32>,
    /// The peers that were asked and have not answered yet. Entries from any other peer are ignored.
    awaited: BTreeSet<ValidatorId>,
    attempts: usize,
    /// When to ask the next peer.
    due_ms: u64,
}

impl Gathers {
    /// Records which entries a block is missing. The first request for a block is due at once.
    pub(super) fn set_missing(&mut self, block: BlockId, missing: Vec<u32>, now_ms: u64) {
        self.0.entry(block).or_insert(Gather { due_ms: now_ms, ..Gather::default() }).missing = missing;
    }

    pub(super) fn contains(&self, block: &BlockId) -> bool {
        self.0.contains_key(block)
    }

    /// Stops requesting the entries of a block. Returns whether any were missing.
    pub(super) fn remove(&mut self, block: &BlockId) -> bool {
        self.0.remove(block).is_some()
    }

    pub(super) fn retain(&mut self, keep: impl Fn(&BlockId) -> bool) {
        self.0.retain(|block, _| keep(block));
    }

    /// The blocks whose next request is due.
    pub(super) fn due(&self, now_ms: u64) -> Vec<BlockId> {
        self.0.iter().filter(|(_, gather)| gather.due_ms <= now_ms).map(|(block, _)| *block).collect()
    }

    /// How many times the entries of a block have been requested.
    pub(super) fn attempts(&self, block: &BlockId) -> usize {
        self.0.get(block).map_or(0, |gather| gather.attempts)
    }

    /// Picks one of `sources` round-robin and schedules a retry. Returns that peer and the request to send.
    pub(super) fn next_request(
        &mut self,
        block: BlockId,
        sources: &[ValidatorId],
        retry_at_ms: u64,
    ) -> Option<(ValidatorId, Wanted)> {
        let gather = self.0.get_mut(&block)?;
        gather.due_ms = retry_at_ms;
        let turn = gather.attempts % sources.len().max(1);
        gather.attempts += 1;
        let peer = *sources.get(turn)?;
        gather.awaited.insert(peer);
        Some((peer, Wanted::Entries { block, indices: gather.missing.clone() }))
    }

    /// Whether this node is waiting for `from` to send the block's entries. If so, marks the request as answered.
    pub(super) fn accept(&mut self, block: &BlockId, from: ValidatorId) -> bool {
        self.0.get_mut(block).is_some_and(|gather| gather.awaited.remove(&from))
    }

    /// When the next request is due.
    pub(super) fn deadline(&self) -> Option<u64> {
        self.0.values().map(|gather| gather.due_ms).min()
    }
}
