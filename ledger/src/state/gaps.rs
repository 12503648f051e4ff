//! A cache of the ranges of addresses in which all values are deleted.
//!
//! A deleted address keeps its presence records for as long as an old state needs them, by default for ever. A table
//! that serves as a queue may have a hundred rows among millions of such tombstones. A range query that has crossed
//! some of them leaves a *gap* here, and later queries jump over it.
//!
//! A gap is true for every height from its `since` up to the head. To keep it so, each commit splits the gaps in which
//! an address gains a value, before its block becomes readable. The cache affects only speed, and a start empties it.

use std::collections::{BTreeMap, VecDeque};
use std::ops::Bound;

use ledger_types::Address;
use parking_lot::RwLock;

/// With more gaps, the smaller half is forgotten. They take about 8 MB.
const MOST_GAPS: usize = if cfg!(test) { 8 } else { 1 << 16 };
/// So many of the newest additions are remembered, for the queries that were running during their commit.
const REMEMBERED_ADDITIONS: usize = if cfg!(test) { 4 } else { 1 << 16 };

/// No address between `low` and `high` has a value at `since` or any later height. The two are not included.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Gap {
    pub(super) low: Address,
    pub(super) high: Address,
    pub(super) since: u64,
    /// About how many deleted addresses it has.
    pub(super) tombstones: u64,
}

impl Gap {
    /// Joins two gaps between which nothing has a value either.
    pub(super) fn joined(self, other: Self) -> Self {
        Self {
            low: self.low.min(other.low),
            high: self.high.max(other.high),
            since: self.since.max(other.since),
            tombstones: self.tombstones + other.tombstones,
        }
    }
}

/// How many addresses had gained a value when a query was about to open its snapshot.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Stamp(u64);

#[derive(Default)]
pub(crate) struct Gaps(RwLock<KnownGaps>);

#[derive(Default)]
struct KnownGaps {
    /// By their low ends. They do not overlap.
    gaps: BTreeMap<Address, Gap>,
    additions: u64,
    newest_additions: VecDeque<Address>,
}

impl Gaps {
    pub(crate) fn stamp(&self) -> Stamp {
        Stamp(self.0.read().additions)
    }

    /// Takes note of the addresses that have gained a value. Call it after the state store has them.
    pub(crate) fn commit(&self, added: impl Iterator<Item = Address>) {
        let mut known = self.0.write();
        for address in added {
            known.split_at(address);
            known.additions += 1;
            if known.newest_additions.len() == REMEMBERED_ADDITIONS {
                known.newest_additions.pop_front();
            }
            known.newest_additions.push_back(address);
        }
        known.trim();
    }

    /// The gap that has this address at this height.
    pub(super) fn around(&self, address: &Address, height: u64) -> Option<Gap> {
        self.0.read().around(address).filter(|gap| gap.since <= height)
    }

    /// Adds a gap that was seen in a snapshot which is not older than `stamp`.
    pub(super) fn learn(&self, gap: Gap, stamp: Stamp) {
        let mut known = self.0.write();
        let missed = usize::try_from(known.additions - stamp.0).unwrap_or(usize::MAX);
        let Some(first_missed) = known.newest_additions.len().checked_sub(missed) else { return };
        // A query at an old height finds parts of the gaps of newer ones, and must not replace them.
        if known.around(&gap.low).or_else(|| known.around(&gap.high)).is_some() {
            return;
        }
        let replaced: Vec<Address> = known.gaps.range(gap.low..gap.high).map(|(low, _)| *low).collect();
        replaced.iter().for_each(|low| _ = known.gaps.remove(low));
        known.gaps.insert(gap.low, gap);
        let missed = known.newest_additions.range(first_missed..).copied();
        let within: Vec<Address> = missed.filter(|address| (gap.low..gap.high).contains(address)).collect();
        within.into_iter().for_each(|address| known.split_at(address));
        known.trim();
    }
}

impl KnownGaps {
    fn around(&self, address: &Address) -> Option<Gap> {
        let (_, gap) = self.gaps.range((Bound::Unbounded, Bound::Excluded(address))).next_back()?;
        (*address < gap.high).then_some(*gap)
    }

    fn split_at(&mut self, address: Address) {
        let Some(gap) = self.around(&address) else { return };
        self.gaps.remove(&gap.low);
        let half = Gap { tombstones: gap.tombstones / 2, ..gap };
        if half.tombstones > 0 {
            self.gaps.insert(gap.low, Gap { high: address, ..half });
            self.gaps.insert(address, Gap { low: address, ..half });
        }
    }

    fn trim(&mut self) {
        if self.gaps.len() <= MOST_GAPS {
            return;
        }
        let mut sizes: Vec<(u64, Address)> =
            self.gaps.values().map(|gap| (gap.tombstones, gap.low)).collect();
        let forgotten = sizes.len() - MOST_GAPS / 2;
        let (smaller, ..) = sizes.select_nth_unstable(forgotten);
        smaller.iter().for_each(|(_, low)| _ = self.gaps.remove(low));
    }
}
