//! Schedules requests for the proposals of blocks that this node knows only from a certificate.

use std::collections::{BTreeMap, BTreeSet};

use ledger_types::{BlockId, ValidatorId};

use crate::message::Wanted;
use crate::timers::Timers;

/// The blocks whose proposals are needed, and the peers that were asked for them.
#[derive(Debug, Default)]
pub(super) struct Fetches(BTreeMap<BlockId, Fetch>);

#[derive(Debug, Default)]
struct Fetch {
    attempts: usize,
    /// The peers that have not answered yet.
    awaited: BTreeSet<ValidatorId>,
    /// Set once the proposer has signed invalid refs. From then on, a proposal is accepted only in reply to a request.
    is_strict: bool,
    /// When to ask the next signer.
    due_ms: u64,
}

impl Fetches {
    /// Records that the proposal of a block is missing. If a request is due, picks one of `signers` round-robin and
    /// returns that peer and the request to send.
    pub(super) fn next_request(
        &mut self,
        block: BlockId,
        signers: impl Iterator<Item = ValidatorId>,
        now_ms: u64,
        timers: &Timers,
    ) -> Option<(ValidatorId, Wanted)> {
        // Votes often arrive before the proposal, so wait a little before the first request.
        let first = Fetch { due_ms: now_ms.saturating_add(timers.delta_ms().max(1)), ..Fetch::default() };
        let fetch = self.0.entry(block).or_insert(first);
        if fetch.due_ms > now_ms {
            return None;
        }
        fetch.due_ms = now_ms.saturating_add(timers.pause_ms(fetch.attempts / 2));
        let signers: Vec<ValidatorId> = signers.collect();
        let turn = fetch.attempts % signers.len().max(1);
        fetch.attempts += 1;
        let peer = *signers.get(turn)?;
        fetch.awaited.insert(peer);
        Some((peer, Wanted::Proposal { block }))
    }

    /// Schedules an immediate request for the block's proposal. From now on, the proposal is accepted only in response
    /// to a request.
    pub(super) fn retry_strictly(&mut self, block: BlockId, now_ms: u64) {
        let fetch = self.0.entry(block).or_default();
        fetch.is_strict = true;
        fetch.due_ms = now_ms;
    }

    /// Whether to accept a proposal from this peer. After [`Self::retry_strictly`], only one response per request is
    /// accepted.
    pub(super) fn accept(&mut self, block: &BlockId, from: ValidatorId) -> bool {
        self.0.get_mut(block).is_none_or(|fetch| !fetch.is_strict || fetch.awaited.remove(&from))
    }

    /// `keep` is also told whether only requested proposals of the block are accepted.
    pub(super) fn retain(&mut self, keep: impl Fn(&BlockId, bool) -> bool) {
        self.0.retain(|block, fetch| keep(block, fetch.is_strict));
    }

    /// The time at which the next request is due, counting only blocks that are still missing.
    pub(super) fn deadline(&self, is_missing: impl Fn(&BlockId) -> bool) -> Option<u64> {
        self.0.iter().filter(|(block, _)| is_missing(block)).map(|(_, fetch)| fetch.due_ms).min()
    }
}
