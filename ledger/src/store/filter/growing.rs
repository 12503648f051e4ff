//! The Bloom filter for a file that is still being written. The filter exists only in memory.

use super::bloom::{BLOCK_BITS, BloomBlock, BloomHash, FilterSeed, Fingerprint};

/// Bits per id, for a false positive rate of about 1 in 200.
const BITS: usize = 12;
/// The number of Bloom blocks in the filter's first part (half a megabyte). Each further part has four times as many as
/// the one before.
const FIRST_BLOCKS: usize = 1 << 14;
/// The maximum number of filter blocks in a part (128 MiB). Once a part of this size is full, further ids are still
/// added to it, which raises the false positive rate.
const MOST_BLOCKS: usize = 1 << 22;

/// A Bloom filter that grows by adding parts. It uses 1.5 bytes per id when full, and four to five times as much just
/// after a part is added. It never uses more than 171 MiB.
#[derive(Default)]
pub(in crate::store) struct GrowingFilter {
    seed: FilterSeed,
    parts: Vec<Part>,
}

/// A filter of fixed size. Bloom filters cannot grow, so when one is full, a larger one is added.
struct Part {
    blocks: Vec<BloomBlock>,
    /// The remaining capacity, in ids.
    room: usize,
}

impl Part {
    fn of(blocks: usize) -> Self {
        Self { blocks: vec![[0; 8]; blocks], room: blocks * BLOCK_BITS / BITS }
    }
}

impl GrowingFilter {
    pub(in crate::store) fn add(&mut self, id: Fingerprint) {
        let blocks = match self.parts.last() {
            Some(part) if part.room > 0 || part.blocks.len() == MOST_BLOCKS => None,
            Some(part) => Some(4 * part.blocks.len()),
            None => Some(FIRST_BLOCKS),
        };
        self.parts.extend(blocks.map(Part::of));
        if let Some(part) = self.parts.last_mut() {
            part.room = part.room.saturating_sub(1);
            let hash = BloomHash::of(id, self.seed);
            let at = hash.block_among(part.blocks.len());
            hash.add_to(&mut part.blocks[at]);
        }
    }

    /// Whether the id may have been added. There are no false negatives.
    pub(in crate::store) fn may_have(&self, id: Fingerprint) -> bool {
        let hash = BloomHash::of(id, self.seed);
        self.parts.iter().any(|part| hash.is_in(&part.blocks[hash.block_among(part.blocks.len())]))
    }
}

#[cfg(test)]
mod tests {
    use super::{BITS, BLOCK_BITS, FIRST_BLOCKS, Fingerprint, GrowingFilter};

    #[test]
    fn all_added_ids_are_found_and_few_others() {
        let id = |number: usize| Fingerprint::of(&number.to_be_bytes());
        // Enough ids to overflow the first two parts.
        let count = FIRST_BLOCKS * BLOCK_BITS / BITS * 5 + 2;
        let mut filter = GrowingFilter::default();
        assert!(!filter.may_have(id(0)));
        (0..count).for_each(|number| filter.add(id(number)));
        assert_eq!(filter.parts.len(), 3);
        assert!((0..count).all(|number| filter.may_have(id(number))));
        let others = 100_000;
        let wrong = (count..count + others).filter(|number| filter.may_have(id(*number))).count();
        assert!(wrong < others / 50, "{wrong} of {others}");
    }
}
