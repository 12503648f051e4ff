//! A compact set of ids with false positives but no false negatives. Nearly all ids looked up in the block store are
//! new, and the filter recognizes most of them without a search in the file.
//!
//! It is a split block Bloom filter as defined by Apache Parquet (parquet-format, `BloomFilter.md`): an id sets one
//! bit in each of the eight words of one block. The hash has a secret key, so nobody can choose ids that fill a
//! block.

use std::collections::hash_map::RandomState;
use std::hash::{BuildHasher as _, Hash};

/// Bits per id. About one of 200 unknown ids is reported as present.
const BITS: usize = 12;
/// The number of blocks in the first part (half a megabyte). Each further part has four times as many.
const FIRST_BLOCKS: usize = 1 << 14;
/// The maximum number of blocks of a part, 128 MiB. Once such a part is full, further ids only raise the
/// false positive rate.
const MOST_BLOCKS: usize = 1 << 22;
/// The odd constants of the Parquet format, one for each word of a block.
const SALT: [u32; 8] =
    [0x47b6_137b, 0x4497_4d91, 0x8824_ad5b, 0xa2b7_289d, 0x7054_95c7, 0x2df1_424b, 0x9efc_4947, 0x5c6b_fb31];

type BloomBlock = [u32; 8];
const BLOCK_BITS: usize = 256;

/// A set of ids with rare false positives. It takes 1.5 bytes per id, up to four times as much just after it grew,
/// and never more than 171 MiB.
#[derive(Default)]
pub(crate) struct Filter {
    key: RandomState,
    parts: Vec<Part>,
}

/// A filter of fixed size. Filters cannot grow, so a full one is followed by a larger one.
struct Part {
    blocks: Vec<BloomBlock>,
    /// The remaining capacity, in ids.
    room: usize,
}

impl Part {
    fn of(blocks: usize) -> Self {
        Self { blocks: vec![[0; 8]; blocks], room: blocks * BLOCK_BITS / BITS }
    }

    /// The index of an id's block: the upper half of the hash, scaled to the number of blocks.
    fn at(&self, hash: u64) -> usize {
        (((hash >> 32) * self.blocks.len() as u64) >> 32) as usize
    }
}

/// The bits of an id within its block, from the lower half of the hash.
fn bits(hash: u64) -> BloomBlock {
    SALT.map(|salt| 1 << ((hash as u32).wrapping_mul(salt) >> 27))
}

impl Filter {
    /// An empty filter with the same hash function.
    pub(crate) fn of_same_hash(&self) -> Self {
        Self { key: self.key.clone(), parts: Vec::new() }
    }

    /// The hash by which an id is added and looked up.
    pub(crate) fn hash(&self, id: &impl Hash) -> u64 {
        self.key.hash_one(id)
    }

    /// Adds an id by its hash.
    pub(crate) fn add(&mut self, hash: u64) {
        let blocks = match self.parts.last() {
            Some(part) if part.room > 0 || part.blocks.len() == MOST_BLOCKS => None,
            Some(part) => Some(4 * part.blocks.len()),
            None => Some(FIRST_BLOCKS),
        };
        self.parts.extend(blocks.map(Part::of));
        if let Some(part) = self.parts.last_mut() {
            part.room = part.room.saturating_sub(1);
            let at = part.at(hash);
            part.blocks[at].iter_mut().zip(bits(hash)).for_each(|(word, bit)| *word |= bit);
        }
    }

    /// Whether an id with this hash may have been added. Never `false` for an id that was.
    pub(crate) fn may_have(&self, hash: u64) -> bool {
        let bits = bits(hash);
        let is_in =
            |part: &Part| part.blocks[part.at(hash)].iter().zip(bits).all(|(word, bit)| word & bit != 0);
        self.parts.iter().any(is_in)
    }
}

#[cfg(test)]
mod tests {
    use super::{BITS, BLOCK_BITS, FIRST_BLOCKS, Filter};

    #[test]
    fn all_added_ids_are_found_and_few_others() {
        // Enough ids to overflow the first two parts.
        let count = FIRST_BLOCKS * BLOCK_BITS / BITS * 5 + 2;
        let mut filter = Filter::default();
        assert!(!filter.may_have(filter.hash(&0_usize)));
        for id in 0..count {
            filter.add(filter.hash(&id));
        }
        assert_eq!(filter.parts.len(), 3);
        assert!((0..count).all(|id| filter.may_have(filter.hash(&id))));
        let others = 100_000;
        let wrong = (count..count + others).filter(|id| filter.may_have(filter.hash(id))).count();
        assert!(wrong < others / 50, "{wrong} of {others}");
    }
}
