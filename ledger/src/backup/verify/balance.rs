//! Compares two multisets without keeping their items.

use std::hash::{BuildHasher as _, Hasher as _, RandomState};

use siphasher::sip128::{Hasher128 as _, SipHasher24};

/// A multiset hash: the sum of the keyed hashes of the added items, less those of the removed ones. The key is random
/// and never leaves the process, so whoever wrote the files cannot make different items cancel out.
pub(super) struct Balance {
    hasher: SipHasher24,
    sum: u128,
}

impl Balance {
    pub(super) fn new() -> Self {
        let random = RandomState::new();
        Self { hasher: SipHasher24::new_with_keys(random.hash_one(0u8), random.hash_one(1u8)), sum: 0 }
    }

    pub(super) fn add(&mut self, fields: &[&[u8]]) {
        self.sum = self.sum.wrapping_add(self.hash(fields));
    }

    pub(super) fn remove(&mut self, fields: &[&[u8]]) {
        self.sum = self.sum.wrapping_sub(self.hash(fields));
    }

    /// Whether each item was removed as often as it was added.
    pub(super) fn is_even(&self) -> bool {
        self.sum == 0
    }

    fn hash(&self, fields: &[&[u8]]) -> u128 {
        let mut hasher = self.hasher;
        for field in fields {
            hasher.write_usize(field.len());
            hasher.write(field);
        }
        hasher.finish128().as_u128()
    }
}
