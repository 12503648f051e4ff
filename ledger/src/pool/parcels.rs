//! Decides how long a node waits for the peers to which it has sent bulk, as its sender or as a carrier.
//!
//! The node waits for all of them, but one slow peer must not hold up the rest for long. So once two thirds have
//! acknowledged a parcel, the others get as long again as that took. They get at most 25 s, or 1 s if they have
//! acknowledged nothing meanwhile. For example, if two thirds took 3 s, the wait ends after 6 s at the latest. A peer
//! whose link fails is no longer waited for.

use std::collections::BTreeMap;

use ledger_types::topology::NetKey;

use super::holds::{BulkRelease, BulkSender, Stamp, limit_ms};

/// Once two thirds have a parcel, the others get as long again as that took, but at most this long, in milliseconds.
/// TCP shares a slow uplink unevenly, so one peer can be far behind. Those that wait for the release give up after 30 s.
const PATIENCE_MS: u64 = 25_000;
/// The same if they have acknowledged nothing since the parcel was sent.
const SILENT_PATIENCE_MS: u64 = 1_000;
/// If more parcels of one sender are under way, the wait for the first ones ends.
pub const PARCELS_PER_SENDER: usize = 4_096;

/// The peers that get a parcel.
#[derive(Clone, Debug, Default)]
pub struct Addressees {
    /// Those that will acknowledge it, each with the number of validators that it stands for. A carrier stands for its
    /// cluster.
    pub awaited: BTreeMap<NetKey, usize>,
    /// The validators that count as having it: this node, and peers of a version that does not acknowledge.
    pub others: usize,
}

/// The frames of bulk that are under way. A parcel is known by the stamp of its last batch. `T` is kept until the
/// wait for it ends.
#[derive(Debug)]
pub struct Parcels<T> {
    senders: BTreeMap<BulkSender, ParcelsOfSender<T>>,
    /// When each peer last acknowledged anything.
    heard_ms: BTreeMap<NetKey, u64>,
}

#[derive(Debug)]
struct ParcelsOfSender<T> {
    open: BTreeMap<u64, OpenParcel<T>>,
    /// When the last one was spread.
    advanced_ms: u64,
}

#[derive(Debug)]
struct OpenParcel<T> {
    sent_ms: u64,
    missing: BTreeMap<NetKey, usize>,
    /// How many validators it is for, how many have dealt with it, and how many of those have all of it.
    all: usize,
    answered: usize,
    holders: usize,
    /// Since when two thirds have dealt with it.
    answered_ms: Option<u64>,
    kept: T,
}

impl<T> Default for Parcels<T> {
    fn default() -> Self {
        Self { senders: BTreeMap::new(), heard_ms: BTreeMap::new() }
    }
}

impl<T> Parcels<T> {
    /// Begins to wait for a parcel.
    pub fn send(&mut self, last: Stamp, Addressees { awaited, others }: Addressees, kept: T, now_ms: u64) {
        let all = others + awaited.values().sum::<usize>();
        let mut parcel = OpenParcel {
            sent_ms: now_ms,
            missing: awaited,
            all,
            answered: 0,
            holders: 0,
            answered_ms: None,
            kept,
        };
        parcel.count(others, true, now_ms);
        let new = || ParcelsOfSender { open: BTreeMap::new(), advanced_ms: 0 };
        self.senders.entry(last.sender).or_insert_with(new).open.insert(last.number, parcel);
    }

    /// Takes an acknowledgement, also of a peer that has not kept all of the parcel: waiting for it would not help. One
    /// that is not awaited takes no memory.
    pub fn answer(&mut self, from: NetKey, last: Stamp, has_all: bool, now_ms: u64) {
        let Some(of) = self.senders.get_mut(&last.sender) else { return };
        self.heard_ms.insert(from, now_ms);
        if let Some(parcel) = of.open.get_mut(&last.number)
            && let Some(validators) = parcel.missing.remove(&from)
        {
            parcel.count(validators, has_all, now_ms);
        }
    }

    /// Takes the parcels whose wait is over, in their senders' order. `is_linked` tells whether the link to a peer has
    /// been up since a time. If not, the parcel is lost, and the peer is not waited for.
    pub fn take_done(
        &mut self,
        is_linked: impl Fn(&NetKey, u64) -> bool,
        now_ms: u64,
    ) -> Vec<(BulkSender, BulkRelease, T)> {
        let mut done = Vec::new();
        for (sender, of) in &mut self.senders {
            while let is_crowded = of.open.len() > PARCELS_PER_SENDER
                && let Some(mut first) = of.open.first_entry()
            {
                let parcel = first.get_mut();
                parcel.missing.retain(|peer, _| is_linked(peer, parcel.sent_ms));
                if !is_crowded && now_ms < parcel.due_ms(&self.heard_ms, of.advanced_ms) {
                    break;
                }
                let (last, parcel) = first.remove_entry();
                let is_spread = 3 * parcel.holders >= 2 * parcel.all;
                if is_spread {
                    of.advanced_ms = now_ms;
                }
                done.push((*sender, BulkRelease { last, is_spread }, parcel.kept));
            }
        }
        self.senders.retain(|_, of| !of.open.is_empty());
        if self.senders.is_empty() {
            self.heard_ms.clear();
        }
        done
    }

    /// When [`Self::take_done`] has more, unless an acknowledgement comes or a link fails before.
    pub fn due_ms(&self) -> Option<u64> {
        let due =
            |of: &ParcelsOfSender<T>| Some(of.open.values().next()?.due_ms(&self.heard_ms, of.advanced_ms));
        self.senders.values().filter_map(due).min()
    }

    /// How long this node's own oldest parcel has been under way that a peer has yet to acknowledge.
    pub fn lag_ms(&self, now_ms: u64) -> u64 {
        let mut own = self.senders.get(&BulkSender::Own).into_iter().flat_map(|of| of.open.values());
        own.find(|parcel| !parcel.missing.is_empty())
            .map_or(0, |parcel| now_ms.saturating_sub(parcel.sent_ms))
    }

    /// How many parcels are under way.
    pub fn count(&self) -> usize {
        self.senders.values().map(|of| of.open.len()).sum()
    }
}

impl<T> OpenParcel<T> {
    fn count(&mut self, validators: usize, have_all: bool, now_ms: u64) {
        self.answered += validators;
        self.holders += if have_all { validators } else { 0 };
        if 3 * self.answered >= 2 * self.all {
            self.answered_ms.get_or_insert(now_ms);
        }
    }

    fn due_ms(&self, heard_ms: &BTreeMap<NetKey, u64>, advanced_ms: u64) -> u64 {
        if self.missing.is_empty() {
            return 0;
        }
        let is_heard = |peer: &NetKey| heard_ms.get(peer).is_some_and(|at_ms| *at_ms >= self.sent_ms);
        let patience_ms = if self.missing.keys().any(is_heard) { PATIENCE_MS } else { SILENT_PATIENCE_MS };
        let end_ms = |at_ms: u64| at_ms + at_ms.saturating_sub(self.sent_ms).min(patience_ms);
        self.answered_ms.map_or(u64::MAX, end_ms).min(limit_ms(self.sent_ms, advanced_ms))
    }
}
