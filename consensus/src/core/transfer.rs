//! Lets a node ask one peer at a time for what it needs next, entries or a run (SPEC 3.5). An answer can take a slow link
//! many seconds, and if the node asked the next peer meanwhile, every peer would send it. Only requests for later
//! heights go on beside that one.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use ledger_types::ValidatorId;

/// The least time in which an answer must begin, in milliseconds.
const BEGIN_MS: u64 = 400;
/// How long an answer counts as arriving after the shell has said so.
const ARRIVING_MS: u64 = 200;
/// How long an answer may take while the network may need this node, and otherwise. A faulty peer could send slowly on
/// purpose.
const SHORT_MS: u64 = 5_000;
const LONG_MS: u64 = 60_000;
/// How long the other peers are preferred to one whose answer has taken longer than [`SHORT_MS`].
const SLOW_MS: u64 = 600_000;

#[derive(Debug, Default)]
pub(super) struct Transfers {
    /// The last unanswered request to each peer.
    open: BTreeMap<ValidatorId, Transfer>,
    /// When each peer was last found slow.
    slow: BTreeMap<ValidatorId, u64>,
    /// The height of the last request for a run, and the peers that have had their turn for it.
    turns: (u64, BTreeSet<ValidatorId>),
}

#[derive(Debug)]
struct Transfer {
    asked_ms: u64,
    /// Until when nobody else is asked.
    until_ms: u64,
    /// The blocks of a compact run. Empty for other requests.
    heights: Range<u64>,
}

impl Transfers {
    /// When the next request for the block at this height may be sent.
    pub(super) fn free_ms(&self, height: u64) -> u64 {
        let rivals = self.open.values().filter(|transfer| transfer.heights.start <= height);
        rivals.map(|transfer| transfer.until_ms).max().unwrap_or(0)
    }

    /// The heights that peers are sending, or still have time to begin.
    pub(super) fn under_way(&self, now_ms: u64) -> impl Iterator<Item = Range<u64>> {
        let lasting = self.open.values().filter(move |it| now_ms < it.until_ms && !it.heights.is_empty());
        lasting.map(|transfer| transfer.heights.clone())
    }

    /// Notes which blocks the request to a peer is for.
    pub(super) fn set_heights(&mut self, peer: ValidatorId, heights: Range<u64>) {
        self.open.entry(peer).and_modify(|transfer| transfer.heights = heights);
    }

    /// The sources that can take a request for later heights: those that neither send an answer nor owe one that is
    /// still of use. A slow one would hold up the blocks behind its own, so it is left out unless all are slow.
    pub(super) fn idle(&self, sources: &[ValidatorId], next_height: u64, now_ms: u64) -> Vec<ValidatorId> {
        let is_open = |it: &Transfer| now_ms < it.until_ms || next_height < it.heights.end;
        let are_all_slow = sources.iter().all(|peer| self.is_slow(*peer, now_ms));
        let is_idle = |peer: &ValidatorId| {
            !self.open.get(peer).is_some_and(is_open) && (are_all_slow || !self.is_slow(*peer, now_ms))
        };
        sources.iter().copied().filter(is_idle).collect()
    }

    /// Prefers the other peers for a while, as if this one had answered slowly.
    pub(super) fn count_as_slow(&mut self, peer: ValidatorId, now_ms: u64) {
        self.slow.insert(peer, now_ms);
    }

    fn is_slow(&self, peer: ValidatorId, now_ms: u64) -> bool {
        self.slow.get(&peer).is_some_and(|at_ms| now_ms < at_ms.saturating_add(SLOW_MS))
    }

    fn is_awaited(&self, peer: ValidatorId, now_ms: u64) -> bool {
        self.awaited(now_ms).any(|it| it == peer)
    }

    /// Whether the newest unanswered request was sent at this time or earlier.
    pub(super) fn asked_by(&self, at_ms: u64) -> bool {
        self.open.values().all(|transfer| transfer.asked_ms <= at_ms)
    }

    /// Chooses the peer for a request: the first from `turn` on that is not slow, or else one that has answered.
    pub(super) fn begin(
        &mut self,
        sources: &[ValidatorId],
        turn: usize,
        delta_ms: u64,
        now_ms: u64,
    ) -> Option<ValidatorId> {
        let (passed, next) = sources.split_at(turn.checked_rem(sources.len())?);
        let rank = |peer: &ValidatorId| match self.is_awaited(*peer, now_ms) {
            true => 2,
            false => u8::from(self.is_slow(*peer, now_ms)),
        };
        let peer = next.iter().chain(passed).copied().min_by_key(rank)?;
        let until_ms = now_ms.saturating_add(delta_ms.saturating_mul(4).max(BEGIN_MS));
        self.open.insert(peer, Transfer { asked_ms: now_ms, until_ms, heights: 0..0 });
        Some(peer)
    }

    /// Like [`Self::begin`], but asks no peer again for the same height before all others were asked. Otherwise a
    /// faulty peer that answers promptly, and uselessly, would get every request.
    pub(super) fn begin_run(
        &mut self,
        mut sources: Vec<ValidatorId>,
        turn: usize,
        from_height: u64,
        delta_ms: u64,
        now_ms: u64,
    ) -> Option<ValidatorId> {
        let (height, asked) = &mut self.turns;
        if *height != from_height || sources.iter().all(|peer| asked.contains(peer)) {
            *height = from_height;
            asked.clear();
        }
        let first = turn.checked_rem(sources.len())?;
        sources.rotate_left(first);
        sources.retain(|peer| !asked.contains(peer));
        let peer = self.begin(&sources, 0, delta_ms, now_ms)?;
        self.turns.1.insert(peer);
        Some(peer)
    }

    pub(super) fn awaited(&self, now_ms: u64) -> impl Iterator<Item = ValidatorId> {
        self.open
            .iter()
            .filter(move |(_, it)| now_ms < it.asked_ms.saturating_add(LONG_MS))
            .map(|(peer, _)| *peer)
    }

    /// `is_spared` says that the network goes on without this node.
    pub(super) fn on_arriving(&mut self, peers: &[ValidatorId], is_spared: bool, now_ms: u64) {
        for (peer, transfer) in self.open.iter_mut().filter(|(peer, _)| peers.contains(peer)) {
            let took_ms = now_ms.saturating_sub(transfer.asked_ms);
            if took_ms < if is_spared { LONG_MS } else { SHORT_MS } {
                transfer.until_ms = transfer.until_ms.max(now_ms.saturating_add(ARRIVING_MS));
            }
            self.slow.extend((took_ms >= SHORT_MS).then_some((*peer, now_ms)));
        }
    }

    /// An answer has outlasted the view of its block. The link is busy with it all the same, so it is still awaited. But
    /// a faulty leader could do this in each of its views, so not if the peer was found slow before.
    pub(super) fn on_needless(&mut self, peer: ValidatorId, now_ms: u64) {
        let Some(&Transfer { asked_ms, .. }) = self.open.get(&peer) else { return };
        match self.slow.insert(peer, now_ms) {
            Some(at_ms) if at_ms < asked_ms && now_ms < at_ms.saturating_add(SLOW_MS) => self.on_answer(peer),
            _ => {}
        }
    }

    pub(super) fn on_answer(&mut self, peer: ValidatorId) {
        self.open.remove(&peer);
    }
}
