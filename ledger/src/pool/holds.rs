//! Keeps bulk out of blocks until its sender says that the validators have it. Otherwise a proposal would overtake its
//! batches on a slow link, and every voter would request them again. docs/internals/bulk.md explains the rules.

use std::collections::{BTreeMap, HashMap};

use ledger_types::PublicKey;
use ledger_types::topology::NetKey;

use super::queues::Ticket;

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
    /// Whether two thirds of the validators have acknowledged it. If not, the sender has given up waiting.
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
    /// How many of this node's own held batches each signer has.
    own: HashMap<PublicKey, usize>,
}

#[derive(Default)]
struct HeldOfSender {
    /// When each batch arrived, by its number.
    held: BTreeMap<(u64, Ticket), u64>,
    /// It may overtake the batches that it is about.
    release: BulkRelease,
    /// When the last release of spread bulk came.
    advanced_ms: u64,
}

impl Holds {
    /// Holds a batch that enters the pool, unless it is released already.
    pub(super) fn begin(
        &mut self,
        stamp: Stamp,
        (ticket, signer): (Ticket, PublicKey),
        now_ms: u64,
    ) -> Spread {
        let of = self.senders.entry(stamp.sender).or_default();
        if stamp.number <= of.release.last {
            return Spread::released(of.release.is_spread, now_ms);
        }
        of.held.insert((stamp.number, ticket), now_ms);
        if stamp.sender == BulkSender::Own {
            *self.own.entry(signer).or_default() += 1;
        }
        Spread::Held(stamp)
    }

    pub(super) fn end(&mut self, stamp: Stamp, (ticket, signer): (Ticket, PublicKey)) {
        self.senders.entry(stamp.sender).and_modify(|of| _ = of.held.remove(&(stamp.number, ticket)));
        if stamp.sender == BulkSender::Own
            && let Some(count @ 2..) = self.own.remove(&signer)
        {
            self.own.insert(signer, count - 1);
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
        of.up_to(release.last).collect()
    }

    /// The batches whose release cannot be expected any more, and those before them, in their senders' order.
    pub(super) fn stale(&mut self, is_linked: impl Fn(&NetKey, u64) -> bool, now_ms: u64) -> Vec<Ticket> {
        let mut stale = Vec::new();
        self.senders.retain(|sender, of| {
            let is_lost =
                |since_ms: u64| matches!(sender, BulkSender::Peer(peer) if !is_linked(peer, since_ms));
            let is_over = |since_ms: u64| is_lost(since_ms) || limit_ms(since_ms, of.advanced_ms) <= now_ms;
            if let Some(((last, _), _)) = of.held.iter().rfind(|(_, since_ms)| is_over(**since_ms)) {
                stale.extend(of.up_to(*last));
            }
            !is_lost(now_ms)
        });
        stale
    }

    pub(super) fn is_empty(&self) -> bool {
        self.senders.values().all(|of| of.held.is_empty())
    }

    /// Whether a batch of this signer that a client posted here is held.
    pub(super) fn has_own(&self, signer: &PublicKey) -> bool {
        self.own.contains_key(signer)
    }
}

impl HeldOfSender {
    fn up_to(&self, last: u64) -> impl Iterator<Item = Ticket> {
        self.held.range(..=(last, Ticket::MAX)).map(|((_, ticket), _)| *ticket)
    }
}

/// When to stop waiting for bulk that has been under way since `since_ms`.
pub(super) fn limit_ms(since_ms: u64, advanced_ms: u64) -> u64 {
    since_ms.max(advanced_ms).saturating_add(STANDSTILL_MS).min(since_ms.saturating_add(LONGEST_HOLD_MS))
}
