//! Leaves and branches of the state tree.

use std::sync::Arc;

use ledger_types::Hash;

use super::hashing::{self, EMPTY_ROOT};

/// A leaf of the tree: an address that has a value.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Leaf {
    /// The state version in which the value was set.
    pub(crate) version: u64,
    /// SHA-256 of the address.
    pub(crate) key_hash: Hash,
    /// SHA-256 of the value.
    pub(crate) value_hash: Hash,
}

impl Leaf {
    pub(super) fn hash(&self) -> Hash {
        hashing::leaf(&self.key_hash, &self.value_hash)
    }
}

/// What a branch stores for one of its 16 slots.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Child {
    /// A leaf and its hash. The leaf is stored inside the branch and has no record of its own.
    Leaf(Leaf, Hash),
    /// A child branch: the version that wrote it (never newer than the parent's version) and its hash.
    Branch(u64, Hash),
}

impl Child {
    pub(super) fn leaf(leaf: Leaf) -> Self {
        Self::Leaf(leaf, leaf.hash())
    }
}

/// The children of a branch, by nibble.
#[cfg(test)]
pub(super) type Children = [Option<Child>; 16];

/// An inner node with 16 slots. It covers four levels of the binary tree. Many branches are kept in memory, so only the
/// slots that hold a leaf allocate space for a key hash and a value hash.
#[derive(Debug, PartialEq, Eq)]
pub struct Branch {
    /// The hashes of the four binary levels, laid out like a binary heap. Index 1 covers all 16 slots, 2 and 3 cover
    /// the halves, and so on: 8 to 15 cover pairs of slots, and 16 to 31 single slots. Index 0 is unused.
    hashes: [Hash; 32],
    /// For each child, the version in which it was written.
    versions: [u64; 16],
    /// A bitmap of the slots that have a child: bit `n` stands for nibble `n`.
    present: u16,
    /// A bitmap of the slots that have a leaf.
    leaves: u16,
    /// The key hash and the value hash of each leaf, in slot order.
    preimages: Vec<[Hash; 2]>,
}

impl Clone for Branch {
    fn clone(&self) -> Self {
        Self { preimages: self.preimages.clone(), ..*self }
    }

    /// Reuses the memory of `self`.
    fn clone_from(&mut self, other: &Self) {
        let Self { hashes, versions, present, leaves, preimages } = other;
        (self.hashes, self.versions, self.present, self.leaves) = (*hashes, *versions, *present, *leaves);
        self.preimages.clone_from(preimages);
    }
}

impl Branch {
    /// A branch without children, with room for `leaves` leaves.
    pub(super) fn empty(leaves: usize) -> Self {
        Self {
            hashes: [EMPTY_ROOT; 32],
            versions: [0; 16],
            present: 0,
            leaves: 0,
            preimages: Vec::with_capacity(leaves),
        }
    }

    /// Creates a branch with room for `leaves` leaves, and calls `set` to fill in its children. A branch is larger than
    /// a kilobyte and expensive to move, so it is built in place.
    pub(super) fn build<T>(leaves: usize, set: impl FnOnce(&mut Self) -> T) -> (Arc<Self>, T) {
        let mut branch = Arc::new(Self::empty(leaves));
        // Nothing else refers to the branch yet, so `make_mut` copies nothing.
        let place = Arc::make_mut(&mut branch);
        let given = set(place);
        place.hash_ranges(u16::MAX);
        (branch, given)
    }

    #[cfg(test)]
    pub(super) fn of(children: Children) -> Arc<Self> {
        Self::build(0, |branch| (0..).zip(children).for_each(|(nibble, child)| branch.set(nibble, child))).0
    }

    #[cfg(test)]
    pub(super) fn children(&self) -> Children {
        std::array::from_fn(|nibble| self.child(nibble as u8))
    }

    /// Sets the child at a nibble. The caller must then update the hashes with [`Branch::hash_ranges`].
    pub(super) fn set(&mut self, nibble: u8, child: Option<Child>) {
        let place = usize::from(nibble);
        let bit = 1 << nibble;
        let leaf = match child {
            Some(Child::Leaf(leaf, _)) => Some([leaf.key_hash, leaf.value_hash]),
            Some(Child::Branch(..)) | None => None,
        };
        let at = self.leaves_before(bit);
        match (self.leaves & bit != 0, leaf) {
            (true, Some(leaf)) => self.preimages[at] = leaf,
            (true, None) => _ = self.preimages.remove(at),
            (false, Some(leaf)) => self.preimages.insert(at, leaf),
            (false, None) => {}
        }
        self.leaves = self.leaves & !bit | if leaf.is_some() { bit } else { 0 };
        self.present = self.present & !bit | if child.is_some() { bit } else { 0 };
        (self.versions[place], self.hashes[16 + place]) = match child {
            Some(Child::Leaf(leaf, hash)) => (leaf.version, hash),
            Some(Child::Branch(version, hash)) => (version, hash),
            None => (0, EMPTY_ROOT),
        };
    }

    /// The index in `preimages` where a slot's leaf is stored, or would be inserted.
    fn leaves_before(&self, bit: u16) -> usize {
        (self.leaves & (bit - 1)).count_ones() as usize
    }

    pub(super) fn present(&self) -> u16 {
        self.present
    }

    pub(super) fn leaves(&self) -> u16 {
        self.leaves
    }

    /// The children with their nibbles, in nibble order.
    pub(super) fn iter(&self) -> impl Iterator<Item = (u8, Child)> {
        (0..16).filter_map(|nibble| Some((nibble, self.child(nibble)?)))
    }

    /// The only child; `None` if there is none or more than one.
    pub(super) fn only(&self) -> Option<Child> {
        let nibble = self.present.trailing_zeros();
        if self.present.is_power_of_two() { self.child(nibble as u8) } else { None }
    }

    pub(super) fn child(&self, nibble: u8) -> Option<Child> {
        let place = usize::from(nibble);
        let bit = 1 << nibble;
        let version = self.versions[place];
        let hash = self.hashes[16 + place];
        if self.leaves & bit != 0 {
            let [key_hash, value_hash] = self.preimages[self.leaves_before(bit)];
            Some(Child::Leaf(Leaf { version, key_hash, value_hash }, hash))
        } else if self.present & bit != 0 {
            Some(Child::Branch(version, hash))
        } else {
            None
        }
    }

    pub(super) fn hash(&self) -> Hash {
        self.hashes[1]
    }

    /// Descends the four binary levels towards a nibble's slot and returns the child in that slot. Appends each level's
    /// sibling hash to `siblings`, top level first. Stops early in two cases: returns `None` if the remaining range of
    /// slots is empty, and returns the leaf if the range contains nothing but one leaf.
    pub(super) fn descend(&self, nibble: u8, siblings: &mut Vec<Hash>) -> Option<Child> {
        let mut range = 1;
        for level in (0..4).rev() {
            range = 2 * range + usize::from(nibble >> level & 1);
            siblings.push(self.hashes[range ^ 1]);
            let held = self.present & places(range);
            if held == 0 {
                return None;
            }
            if held.is_power_of_two() && (level == 0 || self.leaves & held != 0) {
                return self.child(held.trailing_zeros() as u8);
            }
        }
        None
    }

    /// Updates the hashes of all ranges that contain a changed slot. Bit `n` of `changed` is set if the slot for nibble
    /// `n` changed.
    pub(super) fn hash_ranges(&mut self, changed: u16) {
        for range in (1..16).rev() {
            let places = places(range);
            if changed & places == 0 {
                continue;
            }
            let held = self.present & places;
            self.hashes[range] = if held == 0 {
                EMPTY_ROOT
            } else if held.is_power_of_two() && self.leaves & held != 0 {
                // If a range's only child is a leaf, the range takes that leaf's hash. This does not apply if the only
                // child is a branch.
                self.hashes[16 + held.trailing_zeros() as usize]
            } else {
                hashing::inner(&self.hashes[2 * range], &self.hashes[2 * range + 1])
            };
        }
    }
}

/// A bitmap of the slots covered by the hash `Branch::hashes[range]`. Bit `n` stands for nibble `n`.
fn places(range: usize) -> u16 {
    let width = 16 >> range.ilog2();
    (u16::MAX >> (16 - width)) << (range * width - 16)
}
