//! Keeps bulk out of blocks until its sender says that the validators have it. Otherwise a proposal would overtake its
//! batches on a slow link, and every voter would request them again.
//!
//! `node/src/batches/bulk.rs` explains the terms, the way of a parcel, and the invariants L1 to L4.
//!
//! A release may never come, but every hold must end:
//!
//! - If the link to the sender fails, its peers release what they hold.
//! - If peers do not acknowledge, or the sender does not release, each node releases a batch by itself. It does so when
//!   none of that sender's bulk has been spread for 30 s, and after 2 minutes in any case.
//! - A peer may pose as the sender of somebody else's batch. So any copy that comes another way, from a client or a
//!   peer, ends the hold.
//! - If the peers' held batches take half of a budget, those of the sender with the most are released.

use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};

use ledger_types::topology::NetKey;
use ledger_types::{PublicKey, TransactionId};

use super::room::{PoolSize, RoomClaim, Ticket};

/// A list of at least this many bytes is bulk.
pub const BULK_BYTES: usize = 32 << 10;
/// A hold ends once none of its sender's bulk has been spread for this long, in milliseconds. A fixed time from its
/// beginning would not do: the slower a link, the longer its queue.
const STANDSTILL_MS: u64 = 30_000;
/// No hold lasts longer than this, in milliseconds.
pub const LONGEST_HOLD_MS: u64 = 120_000;

/// The node whose client posted bulk.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum BulkSender {
    Own,
    Peer(NetKey),
}

/// The place of a batch in its sender's bulk. The numbers rise, and begin above 0.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Stamp {
    pub sender: BulkSender,
    pub number: u64,
}

impl Stamp {
    /// The stamp of the batch that comes `count` places later.
    #[must_use]
    pub fn after(self, count: usize) -> Self {
        Self { number: self.number.saturating_add(count as u64), ..self }
    }
}

/// A sender's word that its bulk up to a number may be proposed.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct BulkRelease {
    pub last: u64,
    /// Whether two thirds of the validators have it. If not, they had no room, or the sender has given up waiting.
    pub is_spread: bool,
}

/// What the pool knows about who else has a batch.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Spread {
    /// Nothing: nobody acknowledges a small batch.
    Unknown,
    Held(Stamp),
    /// The validators that were linked when it arrived have had it since this time, or soon will.
    Since(u64),
}

impl Spread {
    pub(super) fn released(is_spread: bool, now_ms: u64) -> Self {
        if is_spread { Self::Since(now_ms) } else { Self::Unknown }
    }
}

#[derive(Default)]
pub(super) struct Holds {
    senders: BTreeMap<BulkSender, HeldOfSender>,
    /// The last batch of each signer that a client posted here in a large list, while it is in the pool. The slowest
    /// peers may still be receiving it after its release.
    pub(super) large: HashMap<PublicKey, Ticket>,
    /// The transactions of held batches that could run.
    pub(super) transactions: HashSet<TransactionId>,
}

#[derive(Default)]
struct HeldOfSender {
    /// The room of each batch, and when it arrived.
    held: BTreeMap<Place, (RoomClaim, u64)>,
    by_signer: BTreeSet<(PublicKey, Place)>,
    /// It may overtake the batches that it is about.
    release: BulkRelease,
    /// When the last release of spread bulk came.
    advanced_ms: u64,
}

/// A batch's number. A faulty sender may use one twice.
type Place = (u64, Ticket);

impl Holds {
    /// Holds a batch that enters the pool, unless it is released already.
    pub(super) fn begin(&mut self, stamp: Stamp, ticket: Ticket, claim: RoomClaim, now_ms: u64) -> Spread {
        let of = self.senders.entry(stamp.sender).or_default();
        if stamp.number <= of.release.last {
            return Spread::released(of.release.is_spread, now_ms);
        }
        of.held.insert((stamp.number, ticket), (claim, now_ms));
        of.by_signer.insert((claim.signer, (stamp.number, ticket)));
        Spread::Held(stamp)
    }

    pub(super) fn end(&mut self, stamp: Stamp, ticket: Ticket) {
        if let Some(of) = self.senders.get_mut(&stamp.sender)
            && let Some((claim, _)) = of.held.remove(&(stamp.number, ticket))
        {
            of.by_signer.remove(&(claim.signer, (stamp.number, ticket)));
        }
    }

    /// Notes a release, and returns the batches that it is about, in their sender's order. It replaces the last one even
    /// if that was higher, because a sender that restarts chooses new numbers.
    pub(super) fn release(&mut self, sender: BulkSender, release: BulkRelease, now_ms: u64) -> Vec<Ticket> {
        let of = self.senders.entry(sender).or_default();
        of.release = release;
        if release.is_spread {
            of.advanced_ms = now_ms;
        }
        of.held.range(..=(release.last, Ticket::MAX)).map(|((_, ticket), _)| *ticket).collect()
    }

    /// A signer's held batches up to a stamp, in order.
    pub(super) fn of_signer(&self, signer: PublicKey, last: Stamp) -> impl Iterator<Item = Ticket> {
        let places = (signer, (0, 0))..=(signer, (last.number, Ticket::MAX));
        let held = self.senders.get(&last.sender).map(|of| of.by_signer.range(places));
        held.into_iter().flatten().map(|(_, (_, ticket))| *ticket)
    }

    /// The batches whose release cannot be expected any more, and their signers' earlier ones, in their senders' order.
    /// No block takes held batches away, so if the peers' take more room than `most`, those of one peer go, too.
    pub(super) fn stale(
        &mut self,
        is_linked: impl Fn(&NetKey, u64) -> bool,
        most: PoolSize,
        now_ms: u64,
    ) -> Vec<Ticket> {
        let of_peers = self.senders.iter().filter(|(sender, _)| **sender != BulkSender::Own);
        let sizes: Vec<(PoolSize, BulkSender)> = of_peers.map(|(sender, of)| (of.size(), *sender)).collect();
        let all = sizes.iter().fold(PoolSize::default(), |all, (size, _)| all.plus(*size));
        let share = |size: &PoolSize| (size.batches * most.bytes).max(size.bytes * most.batches);
        let largest = sizes.iter().max_by_key(|(size, _)| share(size)).filter(|_| !all.is_below(most));
        let mut stale = Vec::new();
        self.senders.retain(|sender, of| {
            let oldest_ms = of.held.values().map(|(_, since_ms)| *since_ms).min().unwrap_or(now_ms);
            let is_lost = matches!(sender, BulkSender::Peer(peer) if !is_linked(peer, oldest_ms));
            stale.extend(of.stale(is_lost || largest.is_some_and(|(_, it)| it == sender), now_ms));
            !is_lost
        });
        stale
    }

    pub(super) fn is_empty(&self) -> bool {
        self.senders.values().all(|of| of.held.is_empty())
    }

    /// Whether a small batch of this signer could overtake bulk that a client has posted here.
    pub(super) fn is_spreading(&self, signer: PublicKey) -> bool {
        self.large.contains_key(&signer)
            || self.of_signer(signer, Stamp { sender: BulkSender::Own, number: u64::MAX }).next().is_some()
    }
}

impl HeldOfSender {
    fn size(&self) -> PoolSize {
        self.held.values().fold(PoolSize::default(), |size, (claim, _)| size.plus(claim.size()))
    }

    fn stale(&self, are_all: bool, now_ms: u64) -> impl Iterator<Item = Ticket> + use<> {
        let mut signers = HashSet::new();
        let newest_first = self.held.iter().rev().filter(|(_, (claim, since_ms))| {
            if are_all || limit_ms(*since_ms, self.advanced_ms) <= now_ms {
                signers.insert(claim.signer);
            }
            signers.contains(&claim.signer)
        });
        newest_first.map(|((_, ticket), _)| *ticket).collect::<Vec<_>>().into_iter().rev()
    }
}

/// When to stop waiting for bulk that has been under way since `since_ms`.
pub(super) fn limit_ms(since_ms: u64, advanced_ms: u64) -> u64 {
    since_ms.max(advanced_ms).saturating_add(STANDSTILL_MS).min(since_ms.saturating_add(LONGEST_HOLD_MS))
}
