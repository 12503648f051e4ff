//! Schedules requests for the missing entries of undecided blocks.

use std::collections::{BTreeMap, BTreeSet};

use ledger_types::{BlockId, ValidatorId};

use crate::message::Wanted;

/// The blocks with missing entries, and the peers that were asked for those entries.
#[derive(Debug, Default)]
pub(super) struct Gathers {
    blocks: BTreeMap<BlockId, Gather>,
    /// Whether the pool has changed since the shell last looked into it.
    has_news: bool,
}

#[derive(Debug, Default)]
struct Gather {
    /// The indices of the missing entries.
    missing: Vec<u32>,
    /// The peers that were asked and have not answered yet. Entries from any other peer are ignored.
    awaited: BTreeSet<ValidatorId>,
    attempts: usize,
    /// When to ask the next peer.
    due_ms: u64,
    /// How many further tries to assemble the block the shell has yet to answer.
    checks: usize,
}

impl Gathers {
    /// Records which entries a block is missing. `due_ms` is the time for its first request.
    pub(super) fn set_missing(&mut self, block: BlockId, missing: Vec<u32>, due_ms: u64) {
        let gather = self.blocks.entry(block).or_insert(Gather { due_ms, ..Gather::default() });
        gather.missing = missing;
    }

    pub(super) fn note_batches(&mut self) {
        self.has_news = true;
    }

    /// Notes that the shell begins to assemble a block.
    pub(super) fn note_check(&mut self, block: &BlockId) {
        self.has_news = false;
        self.blocks.entry(*block).and_modify(|gather| gather.checks += 1);
    }

    /// Notes that the shell has not been able to assemble or execute a block.
    pub(super) fn note_verdict(&mut self, block: &BlockId) {
        self.blocks.entry(*block).and_modify(|gather| gather.checks = gather.checks.saturating_sub(1));
    }

    /// The blocks, each with the peers that have yet to send its entries.
    pub(super) fn awaited(&self) -> impl Iterator<Item = (&BlockId, &BTreeSet<ValidatorId>)> {
        self.blocks.iter().map(|(block, gather)| (block, &gather.awaited))
    }

    /// Whether a result is due that may make a request needless.
    pub(super) fn is_checking(&self) -> bool {
        self.blocks.values().any(|gather| gather.checks > 0)
    }

    /// The block whose missing batches may have entered the pool.
    pub(super) fn with_news(&self) -> Option<BlockId> {
        let newest = self.blocks.iter().filter(|_| self.has_news).max_by_key(|(_, gather)| gather.due_ms);
        newest.filter(|_| !self.is_checking()).map(|(block, _)| *block)
    }

    pub(super) fn contains(&self, block: &BlockId) -> bool {
        self.blocks.contains_key(block)
    }

    /// Stops requesting the entries of a block. Returns whether any were missing.
    pub(super) fn remove(&mut self, block: &BlockId) -> bool {
        self.blocks.remove(block).is_some()
    }

    pub(super) fn retain(&mut self, keep: impl Fn(&BlockId) -> bool) {
        self.blocks.retain(|block, _| keep(block));
    }

    /// The block whose request is due first, and when.
    pub(super) fn next(&self) -> Option<(u64, BlockId)> {
        self.blocks.iter().map(|(block, gather)| (gather.due_ms, *block)).min()
    }

    /// How many times the entries of a block have been requested.
    pub(super) fn attempts(&self, block: &BlockId) -> usize {
        self.blocks.get(block).map_or(0, |gather| gather.attempts)
    }

    /// Notes an attempt to ask `peer`, and schedules a retry. Returns the request to send.
    pub(super) fn next_request(
        &mut self,
        block: BlockId,
        peer: Option<ValidatorId>,
        retry_at_ms: u64,
    ) -> Option<(ValidatorId, Wanted)> {
        let gather = self.blocks.get_mut(&block)?;
        gather.due_ms = retry_at_ms;
        gather.attempts += 1;
        gather.awaited.extend(peer);
        Some((peer?, Wanted::Entries { block, indices: gather.missing.clone() }))
    }

    /// Whether this node is waiting for `from` to send the block's entries. If so, marks the request as answered.
    pub(super) fn accept(&mut self, block: &BlockId, from: ValidatorId) -> bool {
        self.blocks.get_mut(block).is_some_and(|gather| gather.awaited.remove(&from))
    }
}
