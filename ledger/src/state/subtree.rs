//! Builds a tree from the bottom up, out of leaves or whole subtrees. Snapshots have no earlier version to update.

use ledger_types::Hash;

use super::branch::{Branch, Child, Leaf};
use super::hashing::{self, EMPTY_ROOT};
use super::key::NodeKey;
use super::node::TreeNode;

/// What a branch knows of everything under one of its slots.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Subtree {
    Empty,
    Leaf(Leaf),
    Branch(Hash),
}

/// A subtree, and a key hash whose first `depth` nibbles are its path. For a leaf, that is its whole key hash.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Placed {
    way: Hash,
    depth: usize,
    subtree: Subtree,
}

impl Placed {
    pub(crate) fn leaf(leaf: Leaf) -> Self {
        Self { way: leaf.key_hash, depth: hashing::NIBBLES, subtree: Subtree::Leaf(leaf) }
    }

    pub(crate) fn at(place: &NodeKey, subtree: Subtree) -> Self {
        Self { way: *place.lowest(), depth: place.depth(), subtree }
    }

    pub(crate) fn way(&self) -> Hash {
        self.way
    }
}

/// Receives each new branch with its key, children before their parent.
pub(crate) type OnBranch<'a> = dyn FnMut(&NodeKey, &Branch) + 'a;

impl Subtree {
    /// The subtree at `place` that consists of `parts`. They must lie under `place`, ascend, and not contain each
    /// other. All branches get the version of `place`.
    pub(crate) fn of(place: &NodeKey, parts: &[Placed], on_branch: &mut OnBranch<'_>) -> Self {
        let depth = place.depth();
        match parts {
            [] => return Self::Empty,
            [only] if matches!(only.subtree, Self::Leaf(_)) => return only.subtree,
            [first, ..] if first.depth == depth => return first.subtree,
            _ => {}
        }
        let version = place.version();
        let nibble_of = |part: &Placed| hashing::nibble(&part.way, depth);
        let mut branch = Branch::empty(0);
        for parts in parts.chunk_by(|a, b| nibble_of(a) == nibble_of(b)) {
            let nibble = nibble_of(&parts[0]);
            let child = match Self::of(&place.child(version, nibble), parts, on_branch) {
                Self::Empty => None,
                Self::Leaf(leaf) => Some(Child::leaf(leaf)),
                Self::Branch(hash) => Some(Child::Branch(version, hash)),
            };
            branch.set(nibble, child);
        }
        branch.hash_ranges(u16::MAX);
        on_branch(place, &branch);
        Self::Branch(branch.hash())
    }

    pub(crate) fn hash(&self) -> Hash {
        match self {
            Self::Empty => EMPTY_ROOT,
            Self::Leaf(leaf) => leaf.hash(),
            Self::Branch(hash) => *hash,
        }
    }

    /// The record of a root that is not a branch. Elsewhere in a tree, only branches have records.
    pub(crate) fn root_record(&self, root: &NodeKey) -> Option<Vec<u8>> {
        match self {
            Self::Empty => Some(record(root, &TreeNode::Empty)),
            Self::Leaf(leaf) => Some(record(root, &TreeNode::Leaf(*leaf))),
            Self::Branch(_) => None,
        }
    }
}

impl Branch {
    pub(crate) fn record(&self, key: &NodeKey) -> Vec<u8> {
        record(key, &TreeNode::Branch(self))
    }
}

fn record(key: &NodeKey, node: &TreeNode<&Branch>) -> Vec<u8> {
    let mut record = Vec::new();
    node.encode(key, &mut record);
    record
}
