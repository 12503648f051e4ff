//! Operations on the state tree: applying a block's changes, and reading roots, leaves and proofs.

use std::collections::BTreeMap;
use std::num::NonZeroU64;

use bytes::Bytes;
use ledger_types::{Address, Hash};

use super::branch::{Child, Leaf};
use super::error::StateError;
use super::hashing;
use super::key::NodeKey;
use super::node::TreeNode;
use super::source::{NodeSource, load_branch, load_root};
use super::update::Update;

pub use super::proof::prove;
pub use super::tree_update::TreeUpdate;

/// Applies a block's changes to version `version - 1`, or to the empty tree if `version` is 0. Setting an address to
/// `None` deletes its value, if it has one. Any other change writes a leaf, even if the value stays the same. The
/// result always includes a root node for `version`, even if there are no changes.
pub fn update(
    source: &dyn NodeSource,
    version: u64,
    changes: &BTreeMap<Address, Option<Bytes>>,
) -> Result<TreeUpdate, StateError> {
    Update::run(source, version, changes)
}

pub fn root(source: &dyn NodeSource, version: u64) -> Result<Hash, StateError> {
    Ok(load_root(source, version)?.hash())
}

/// The leaf of an address at a version; `None` if the address has no value.
pub(crate) fn leaf(
    source: &dyn NodeSource,
    version: u64,
    address: &Address,
) -> Result<Option<Leaf>, StateError> {
    descend(source, version, hashing::key_hash(address), hashing::NIBBLES)
}

/// Reads the branches that all key hashes with these first four nibbles have in common, so that the source caches them.
pub(crate) fn load_upper_nodes(source: &dyn NodeSource, version: u64, prefix: u16) -> Result<(), StateError> {
    let mut target = Hash::ZERO;
    target.0[..2].copy_from_slice(&prefix.to_be_bytes());
    descend(source, version, target, 4).map(drop)
}

/// Follows up to so many nibbles of a key hash, and returns its leaf if it gets there.
fn descend(
    source: &dyn NodeSource,
    version: u64,
    target: Hash,
    nibbles: usize,
) -> Result<Option<Leaf>, StateError> {
    let own = |leaf: &Leaf| (leaf.key_hash == target).then_some(*leaf);
    let mut branch = match load_root(source, version)? {
        TreeNode::Empty => return Ok(None),
        TreeNode::Leaf(leaf) => return Ok(own(&leaf)),
        TreeNode::Branch(root) => root,
    };
    for depth in 0..nibbles {
        match branch.child(hashing::nibble(&target, depth)) {
            None => return Ok(None),
            Some(Child::Leaf(leaf, _)) => return Ok(own(&leaf)),
            Some(Child::Branch(version, hash)) => {
                branch = load_branch(source, &NodeKey::on_way(version, &target, depth + 1), &hash)?;
            }
        }
    }
    Ok(None)
}

/// The oldest version to keep, given the newest version `head` and the number of versions to `keep`. If `keep` is
/// `None`, all versions are kept.
pub fn oldest_kept(head: u64, keep: Option<NonZeroU64>) -> u64 {
    keep.map_or(0, |keep| head.saturating_sub(keep.get() - 1))
}
