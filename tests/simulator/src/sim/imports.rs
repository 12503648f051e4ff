//! Clients that post lists of large batches, and small batches of the same signer behind each list.

use ledger_types::PublicKey;
use serde::{Deserialize, Serialize};

/// The numbers of these clients' batches have this bit, and no others do.
const MARK: u64 = 1 << 47;
/// The other parts of such a number: the lowest bit of each, and how many values it has.
const INDEX: (u32, u64) = (0, 1 << 12);
const IMPORT: (u32, u64) = (12, 16);
const KIB: (u32, u64) = (16, 1 << 10);
const LARGE: (u32, u64) = (26, 64);
const SMALL: (u32, u64) = (32, 16);
const CHAINED: (u32, u64) = (36, 2);
const REJECTED: (u32, u64) = (37, 2);
const USED_BITS: u32 = 38;

pub(super) const MOST_IMPORTS: usize = IMPORT.1 as usize;

/// A client with one key. In a situation, it gives up a list that is refused. Otherwise, after the faults end, it posts
/// again what no live validator knows.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Import {
    pub node: usize,
    /// An impatient client repeats each post at this node, which may be the same.
    pub again: Option<usize>,
    pub begin_ms: u64,
    /// The time between two posts.
    pub every_ms: u64,
    pub rounds: u64,
    /// A round begins with a list of this many batches, of `kib` each.
    pub large: u64,
    pub kib: u64,
    /// Then this many small batches are posted, one by one.
    pub small: u64,
    /// Whether each batch depends on the one before it.
    pub is_chained: bool,
    pub is_rejected: bool,
}

impl Import {
    /// Whether the numbers of its batches can describe them, and a list fits into one signer's share of a pool.
    pub(super) fn is_valid(&self, size: usize, room_kib: usize) -> bool {
        self.node.max(self.again.unwrap_or(0)) < size
            && (1..LARGE.1).contains(&self.large)
            && self.kib < KIB.1
            && self.small < SMALL.1
            && !(self.is_chained && self.is_rejected)
            && self.rounds <= INDEX.1 / (self.large + self.small)
            && 4 * self.large * self.kib <= room_kib as u64
    }

    pub(super) fn posts(&self) -> u64 {
        self.rounds * (1 + self.small)
    }

    /// The batches of a post, if this is the `import`-th import.
    pub(super) fn post(&self, import: usize, post: u64) -> Vec<u64> {
        let (round, step) = (post / (1 + self.small), post % (1 + self.small));
        let (skipped, count) = if step == 0 { (0, self.large) } else { (self.large + step - 1, 1) };
        let first = self.first(import) + round * (self.large + self.small) + skipped;
        (first..first + count).collect()
    }

    pub(super) fn batches(&self, import: usize) -> std::ops::Range<u64> {
        self.first(import)..self.first(import) + self.rounds * (self.large + self.small)
    }

    fn first(&self, import: usize) -> u64 {
        MARK | (import as u64) << IMPORT.0
            | self.kib << KIB.0
            | self.large << LARGE.0
            | self.small << SMALL.0
            | u64::from(self.is_chained) << CHAINED.0
            | u64::from(self.is_rejected) << REJECTED.0
    }
}

/// A batch of an [`Import`], as any node can tell from its number. The numbers of one import are consecutive.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct ImportedBatch {
    pub(super) import: usize,
    pub(super) payload_bytes: usize,
    /// The batch that was posted before it, and whether it depends on that.
    pub(super) previous: Option<u64>,
    pub(super) is_chained: bool,
    pub(super) is_rejected: bool,
}

impl ImportedBatch {
    pub(super) fn of(number: u64) -> Option<Self> {
        let part = |(shift, values): (u32, u64)| (number >> shift) % values;
        (number >> USED_BITS == MARK >> USED_BITS && part(LARGE) > 0).then(|| {
            let is_large = part(INDEX) % (part(LARGE) + part(SMALL)) < part(LARGE);
            Self {
                import: part(IMPORT) as usize,
                payload_bytes: if is_large { (part(KIB) as usize) << 10 } else { 0 },
                previous: (part(INDEX) > 0).then(|| number - 1),
                is_chained: part(CHAINED) == 1,
                is_rejected: part(REJECTED) == 1,
            }
        })
    }

    pub(super) fn signer(self) -> PublicKey {
        PublicKey::Ed25519([0x40 | self.import as u8; 32])
    }
}
