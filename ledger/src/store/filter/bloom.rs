//! Split-block Bloom filters, as defined by Apache Parquet (parquet-format, `BloomFilter.md`). Each id maps to one
//! block, and sets one bit in each of that block's eight words.

use std::hash::{BuildHasher as _, RandomState};

use siphasher::sip::SipHasher13;

pub(super) type BloomBlock = [u32; 8];
pub(super) const BLOCK_BITS: usize = 256;

/// The salt constants from the Parquet format: one odd multiplier for each word of a block.
const MULTIPLIERS: BloomBlock =
    [0x47b6_137b, 0x4497_4d91, 0x8824_ad5b, 0xa2b7_289d, 0x7054_95c7, 0x2df1_424b, 0x9efc_4947, 0x5c6b_fb31];

/// The hash of a record's key. It is computed once and reused for all filters.
#[derive(Clone, Copy)]
pub(crate) struct Fingerprint(u64);

impl Fingerprint {
    pub(crate) fn of(key: &[u8]) -> Self {
        Self(SipHasher13::new().hash(key))
    }
}

/// A random seed for each filter, so that clients cannot craft ids that saturate one block of the filter.
#[derive(Clone, Copy)]
pub(super) struct FilterSeed(pub(super) u64);

impl Default for FilterSeed {
    fn default() -> Self {
        Self(RandomState::new().hash_one(()))
    }
}

/// The hash of an id, computed with one filter's seed. It selects a block of the filter and the bits within that block.
#[derive(Clone, Copy)]
pub(super) struct BloomHash(u64);

impl BloomHash {
    /// Mixes the fingerprint and the seed with the SplitMix64 finalizer.
    pub(super) fn of(id: Fingerprint, seed: FilterSeed) -> Self {
        let hash = id.0 ^ seed.0;
        let hash = (hash ^ (hash >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        let hash = (hash ^ (hash >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        Self(hash ^ (hash >> 31))
    }

    /// The index of the id's Bloom block: the hash, scaled to the number of Bloom blocks.
    pub(super) fn block_among(self, blocks: usize) -> usize {
        ((u128::from(self.0) * blocks as u128) >> 64) as usize
    }

    pub(super) fn add_to(self, block: &mut BloomBlock) {
        block.iter_mut().zip(self.bits()).for_each(|(word, bit)| *word |= bit);
    }

    /// Whether all bits of this hash are set in the block. The code is branch-free, so that the processor can fetch the
    /// blocks of many filters at once.
    pub(super) fn is_in(self, block: &BloomBlock) -> bool {
        block.iter().zip(self.bits()).fold(0, |missing, (word, bit)| missing | (bit & !word)) == 0
    }

    fn bits(self) -> BloomBlock {
        MULTIPLIERS.map(|multiplier| 1 << ((self.0 as u32).wrapping_mul(multiplier) >> 27))
    }
}
