//! The one way in which a node's batches reach the other validators. It sends no faster than they acknowledge, so a
//! backlog forms here, where it can be ordered and refused, and not on the links, where it would delay the votes.
//!
//! It is a state machine without I/O or a clock, which node and simulator both run. It changes no block, so its rules
//! apply on every protocol. SPEC 3.18 has its frames, and 3.5 the rules by which the core fetches what it has missed.
//!
//! # Rules
//!
//! - **Turns.** Each signer has a line, and the lines take turns. A large batch leaves in pieces, so that small ones
//!   can pass it (`lines`).
//! - **Windows.** Each peer has a window of unacknowledged bytes (`window`). A frame is made when a quorum has room for
//!   it, and no awaited peer is behind.
//! - **Unsent.** A batch is a candidate at its origin only when its last piece is in a frame. Otherwise its proposal
//!   would overtake it, and each voter would fetch a second copy.
//! - **Leaving out.** A peer is no longer awaited once a quorum with room has waited 1 s for it, of which each 3 s
//!   without that are forgiven 1 s. It gets what it has room for, and fetches the rest from the blocks (`outlet`). But
//!   while no batch is decided, the network may need that peer, so the outbox waits for it again.
//! - **Shares.** While the pool is a quarter full, blocks are the limit and not the links. The node then sends only its
//!   share of a block for each height, or its peers' pools would overflow. The share shrinks to one frame at half full.
//! - **Pausing.** A node that lags, and whose pool has overflowed, acknowledges nothing. It would drop the batches, and
//!   needs its downlink for the blocks that it has missed. Its peers then leave it out.
//! - **Repeats.** A new link repeats what is unacknowledged, and a new validator gets this node's pending batches. While
//!   no batch is decided, the node resends a few that are pending, after 2, 4, 8 and then every 16 s.
//! - **Heights.** A frame says at which height its batches were pending. A receiver drops those that were rejected
//!   above it, and takes the others for their client's retry.
//! - **Refusal.** The node refuses a list if its line has more than [`BACKLOG_MS`] of work, at the pace of the last
//!   seconds.
//!
//! # Invariants
//!
//! *Capacity* is what the fastest quorum carries, with one copy for each validator. It is the least of what the links,
//! the largest windows and full blocks carry.
//!
//! - **L1** Under any load above capacity, the network commits at least 70 % of capacity, and never stands still.
//! - **L2** After any fault has ended, under 60 % of capacity, the backlog only shrinks, and latency returns to what it
//!   was.
//! - **L3** Over a run without faults, a link carries at most 1.5 times the necessary bytes of batches.
//! - **L4** While a signer has more than 10 s of work unsent, its posts get 429. Others' posts pass it.
//! - **L5** Peers that the network can spare cannot lower the others' rate below half, whether they are slow, silent or
//!   lying. Memory stays bounded.
//! - **L6** No honest node revives a rejected batch.
//! - **L7** Under 60 % of capacity, a validator that was cut off for 10 s votes again within a minute. This needs
//!   compact runs (SPEC 3.11).
//!
//! `sim run --situations` checks them, and `tests/it/simulated/situations.rs` has a scenario for each rule.
//! `tests/it/faults/slow_links` repeats the main ones on real nodes.
//!
//! [`Outbox::check_invariants`] checks the lines, frames and counters on which these invariants depend. The simulator
//! calls it in every seed, but only seeds with limited links send batches through the outbox.
//!
//! # Limits
//!
//! About one situation in 300 misses a figure, but none L6 or L7. Most lie in these corners:
//!
//! - Beside a spare peer with about half of the needed rate, the rate can fall to 59 % of capacity.
//! - A peer that invents acknowledgements gets a large window. It can then fill a slow uplink's queue, so that a write
//!   takes 9 s.
//! - While a validator catches up over links that are 60 % full, the backlog can grow by 2 s of the load.
//! - If a fault ends while all origins are overloaded, the rate can stay at 60 % for a while.

mod frame;
mod inlet;
mod invariants;
mod lines;
mod outlet;
mod window;

use std::collections::BTreeMap;
use std::sync::Arc;

use bytes::Bytes;
use ledger_types::limits::BLOCK_BYTES;
use ledger_types::quorum::Quorum;
use ledger_types::topology::NetKey;
use ledger_types::{Batch, ValidatorId};

use crate::Pool;
use crate::pool::Unsent;
use frame::LEAST_BYTES;
pub use frame::{Acknowledgement, Frame, FrameHead, Piece};
use inlet::Inlet;
pub use invariants::BrokenInvariant;
use lines::{Lines, Owner};
pub use outlet::Link;
use outlet::Outlet;
pub use window::LARGEST_WINDOW;

/// By default, a list is refused if it would wait for longer than this, in milliseconds.
pub const BACKLOG_MS: u64 = 10_000;
const LARGEST_FRAME: usize = 256 << 10;
/// A small batch waits behind a frame, and a window adapts once for each.
const FRAMES_PER_WINDOW: usize = 8;
/// How often [`Outbox::poll`] must be called while frames wait, and otherwise, in milliseconds.
const BUSY_MS: u64 = 20;
const IDLE_MS: u64 = 200;
/// How long the pool must stand still before every peer is awaited, and before the first resend, in milliseconds.
const STALLED_MS: u64 = 500;
const STANDSTILL_MS: u64 = 2_000;
/// The size of a resend, unless its first batch is larger, and how often the pause before it doubles.
const RESENT_BYTES: usize = 8 << 10;
const RESENT_BATCHES: usize = 16;
const DOUBLINGS: u32 = 3;
/// A node that takes part in the votes is never so many blocks behind a peer.
const LAGGING_BLOCKS: u64 = 8;

/// A node with which this one keeps a link.
#[derive(Clone, Copy, Debug)]
pub struct Peer {
    pub key: NetKey,
    /// `None` if it is joining or has left.
    pub place: Option<ValidatorId>,
    pub link: Link,
}

/// What the caller must send to a peer.
#[derive(Clone, Debug)]
pub enum Outgoing {
    Frame(Arc<Frame>),
    Acknowledgement(Acknowledgement),
}

pub struct Outbox {
    lines: Lines,
    peers: BTreeMap<NetKey, (Outlet, Inlet)>,
    quorum: Quorum,
    own: Option<ValidatorId>,
    /// The number of the last frame.
    number: u64,
    polled_ms: u64,
    /// Whether the last poll has left a quorum's room unused, for the sake of a peer that is behind.
    is_idle: bool,
    /// The pool's height when the last frame was made, and the size of the frames of that height.
    of_height: (u64, usize),
    /// Whether batches that can run have waited for a while, and none was decided.
    is_stalled: bool,
    tended_ms: u64,
    /// When batches were last resent, and how often in this standstill.
    resent: (u64, u32),
}

impl Outbox {
    /// Frame numbers begin with the time, so that they differ from those before a restart. Until [`Self::set_committee`],
    /// the node is a quorum by itself.
    pub fn new(wall_ms: u64) -> Self {
        Self {
            lines: Lines::default(),
            peers: BTreeMap::new(),
            quorum: Quorum::new(vec![1]),
            own: Some(ValidatorId { cluster: 0, node: 0 }),
            number: wall_ms << 16,
            polled_ms: 0,
            is_idle: false,
            of_height: (0, 0),
            is_stalled: false,
            tended_ms: 0,
            resent: (0, 0),
        }
    }

    pub fn set_committee(&mut self, quorum: Quorum, own: Option<ValidatorId>) {
        (self.quorum, self.own) = (quorum, own);
    }

    /// Takes what [`Pool::admit_unsent`] has returned.
    pub fn post(&mut self, Unsent { batches, is_governance }: Unsent, now_ms: u64) {
        let of_signer = self.lines.owner_of(batches.iter().map(|batch| batch.signer));
        let owner = of_signer.filter(|_| !is_governance).unwrap_or(Owner::Governance);
        self.line_up(owner, batches, now_ms);
    }

    fn line_up(&mut self, owner: Owner, batches: impl IntoIterator<Item = Arc<Batch>>, now_ms: u64) {
        batches.into_iter().for_each(|batch| self.lines.push(owner, batch, now_ms));
    }

    /// How long a list would wait before it begins to leave, in milliseconds.
    pub fn wait_ms(&self, list: &[Batch], now_ms: u64) -> u64 {
        let owner = self.lines.owner_of(list.iter().map(|batch| batch.signer));
        owner.map_or(0, |owner| self.lines.work_ms(owner, now_ms))
    }

    /// The bytes that wait for the link to a validator, and how long the oldest have waited. None do while the link is
    /// down. The lines count only against a full link: otherwise they wait for a quorum, another peer or a block.
    pub fn backlog(&self, peer: &NetKey, now_ms: u64) -> (usize, u64) {
        let outlet =
            self.peers.get(peer).map(|(outlet, _)| outlet).filter(|outlet| outlet.link != Link::Down);
        let Some(outlet) = outlet else { return (0, 0) };
        let (bytes, made_ms) = outlet.backlog();
        let lines = (outlet.is_full && outlet.place.is_some()).then_some(&self.lines);
        let oldest_ms = made_ms.into_iter().chain(lines.and_then(Lines::oldest_ms)).min();
        (bytes + lines.map_or(0, |lines| lines.bytes), now_ms.saturating_sub(oldest_ms.unwrap_or(now_ms)))
    }

    /// The most bytes that have yet to reach any one linked peer, whatever they wait for.
    pub fn largest_unsent_bytes(&self) -> usize {
        let linked = self.peers.values().filter(|(outlet, _)| outlet.link != Link::Down);
        linked.map(|(outlet, _)| outlet.backlog().0 + self.lines.bytes).max().unwrap_or(0)
    }

    pub fn is_left_out(&self, peer: &NetKey) -> bool {
        self.peers.get(peer).is_some_and(|(outlet, _)| outlet.is_left_out)
    }

    /// Takes a peer's frame. Returns the parts of a list of batches, once it is complete.
    pub fn receive(&mut self, from: NetKey, head: FrameHead, body: Bytes, now_ms: u64) -> Option<Vec<Bytes>> {
        self.peers.entry(from).or_default().1.take(head, body, now_ms)
    }

    pub fn acknowledge(&mut self, from: &NetKey, acknowledgement: Acknowledgement, now_ms: u64) {
        // A higher number is from before a restart, or made up.
        if let Some((outlet, _)) = self.peers.get_mut(from).filter(|_| acknowledgement.number <= self.number)
        {
            outlet.acknowledge(acknowledgement, now_ms);
        }
    }

    /// When to poll at the latest.
    pub fn deadline_ms(&self) -> u64 {
        let waits = |(outlet, _): &(Outlet, Inlet)| outlet.link != Link::Down && !outlet.waiting.is_empty();
        let is_busy = !self.lines.is_empty() || self.peers.values().any(waits);
        self.polled_ms + if is_busy { BUSY_MS } else { IDLE_MS }
    }

    /// Sends what can be sent. Call it after every input. Returns whether the pool has new candidates.
    pub fn poll(
        &mut self,
        pool: &Pool,
        peers: &[Peer],
        now_ms: u64,
        send: &mut dyn FnMut(NetKey, Outgoing),
    ) -> bool {
        // A longer time says that this node has paused, and nothing about its peers.
        let passed_ms = now_ms.saturating_sub(std::mem::replace(&mut self.polled_ms, now_ms)).min(IDLE_MS);
        self.peers.values_mut().for_each(|(outlet, _)| outlet.charge(passed_ms, self.is_idle));
        if self.tended_ms + IDLE_MS <= now_ms {
            self.tended_ms = now_ms;
            self.peers.retain(|key, _| peers.iter().any(|peer| peer.key == *key));
            self.peers.values_mut().for_each(|(outlet, _)| outlet.purge(pool, now_ms));
            self.resend(pool, now_ms);
            self.is_stalled =
                pool.built_in_since_ms().is_some_and(|it| it.max(pool.decided_ms()) + STALLED_MS <= now_ms);
        }
        self.follow(pool, peers, now_ms);
        let overflowed_at = pool.has_overflowed().then(|| pool.height());
        for (key, (outlet, inlet)) in &mut self.peers {
            let is_paused = overflowed_at.is_some_and(|height| height + LAGGING_BLOCKS < inlet.height);
            if inlet.is_due() && !is_paused && matches!(outlet.link, Link::Acknowledging(_)) {
                inlet.acknowledge().into_iter().for_each(|it| send(*key, Outgoing::Acknowledgement(it)));
            }
        }
        let mut left = Vec::new();
        self.flush(now_ms, send);
        while let Some(frame) = self.next_frame(pool, now_ms) {
            if frame.head.piece.is_none_or(|piece| piece.offset + frame.bytes == piece.total) {
                left.extend(frame.batches.iter().map(|batch| batch.id));
            }
            let validators =
                self.peers.values_mut().filter(|(outlet, _)| outlet.place.is_some() && frame.bytes > 0);
            validators.for_each(|(outlet, _)| outlet.waiting.push_back(frame.clone()));
            self.flush(now_ms, send);
        }
        !left.is_empty() && pool.mark_sent(&left, now_ms)
    }

    fn follow(&mut self, pool: &Pool, peers: &[Peer], now_ms: u64) {
        let mut has_newcomers = false;
        for peer in peers {
            let (outlet, inlet) = self.peers.entry(peer.key).or_default();
            has_newcomers |=
                std::mem::replace(&mut outlet.place, peer.place).is_none() && peer.place.is_some();
            if outlet.relink(peer.link) {
                inlet.repeat();
                // It may have restarted, and lost its pool.
                self.resent.1 = 0;
            }
        }
        if has_newcomers {
            self.line_up(Owner::Repeats, pool.sent_from_here(), now_ms);
        }
    }

    fn flush(&mut self, now_ms: u64, send: &mut dyn FnMut(NetKey, Outgoing)) {
        for (key, (outlet, _)) in &mut self.peers {
            outlet.flush(now_ms, |frame| send(*key, Outgoing::Frame(frame.clone())));
        }
    }

    /// Makes a frame if a quorum has room for it, and no awaited peer is behind.
    fn next_frame(&mut self, pool: &Pool, now_ms: u64) -> Option<Arc<Frame>> {
        self.is_idle = false;
        if self.lines.is_empty() {
            return None;
        }
        let outlets = || self.peers.values().map(|(outlet, _)| outlet);
        let ready = outlets().filter(|it| it.has_room()).filter_map(|it| it.place);
        let has_room = self.quorum.is_met_by(ready.chain(self.own));
        // A repeat may be what ends a standstill, so the rules that wait for a block must not keep it back.
        let awaits_block = !self.lines.has(Owner::Repeats);
        let is_held_up =
            outlets().any(|it| it.holds_up() || awaits_block && self.is_stalled && it.is_behind());
        let share = BLOCK_BYTES / self.quorum.shape().iter().sum::<usize>();
        let (height, spent) = self.of_height;
        let has_had_share =
            awaits_block && height == pool.height() && pool.headroom(share).is_some_and(|it| spent > it);
        if is_held_up || has_had_share || !has_room {
            self.is_idle = is_held_up && has_room;
            return None;
        }
        let window = outlets().filter(|outlet| outlet.is_awaited()).map(Outlet::window).min();
        let most = window.map_or(LARGEST_FRAME, |window| window / FRAMES_PER_WINDOW);
        self.number += 1;
        let frame = self.lines.next_frame(self.number, most.clamp(LEAST_BYTES, LARGEST_FRAME), pool, now_ms);
        let earlier = if self.of_height.0 == frame.head.height { self.of_height.1 } else { 0 };
        self.of_height = (frame.head.height, earlier + frame.bytes);
        Some(Arc::new(frame))
    }

    /// Lines a few pending batches up again if the pool has stood still for long enough.
    fn resend(&mut self, pool: &Pool, now_ms: u64) {
        let Some(since_ms) = pool.resend_since_ms().map(|since_ms| since_ms.max(pool.decided_ms())) else {
            return;
        };
        let (resent_ms, count) = self.resent;
        let count = if resent_ms < since_ms { 0 } else { count };
        let due_ms = since_ms.max(resent_ms) + (STANDSTILL_MS << count.min(DOUBLINGS));
        if now_ms < due_ms || self.lines.has(Owner::Repeats) {
            return;
        }
        self.resent = (now_ms, count + 1);
        let mut bytes = 0;
        let fits = |batch: &Arc<Batch>| {
            let is_first = bytes == 0;
            bytes += batch.encoded_len();
            is_first || bytes <= RESENT_BYTES
        };
        let batches = pool.to_resend(RESENT_BATCHES).into_iter().map(|batch| batch.share());
        self.line_up(Owner::Repeats, batches.take_while(fits), now_ms);
    }
}
