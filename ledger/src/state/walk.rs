//! Tree traversals that `dgt verify` uses to check a version of the state.

use std::collections::{BTreeMap, BTreeSet};

use ledger_types::Hash;

use super::branch::{Branch, Child, Leaf};
use super::error::StateError;
use super::key::NodeKey;
use super::node::TreeNode;
use super::source::{LoadedBranch, NodeSource, load_branch, load_root};

/// How a version's tree differs from that of the previous version.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct VersionChange {
    pub(crate) root: Hash,
    /// The number of tree nodes that were written for this version.
    pub(crate) written: u64,
    /// Keys of the nodes reachable from the previous version but not from this one.
    pub(crate) stale: BTreeSet<NodeKey>,
    /// Leaves that the version wrote, by key hash.
    pub(crate) added: BTreeMap<Hash, Leaf>,
    /// Leaves that the previous version has and this one does not, by key hash.
    pub(crate) removed: BTreeMap<Hash, Leaf>,
}

/// Compares a version's tree with the previous version's, skipping the subtrees that they share. Each node written by
/// this version is checked against its key and against the hash stored in its parent. Also checks that any older node
/// or leaf that this version refers to is part of the previous version.
///
/// To validate a series of versions, check the first with [`whole`] and each later one with this function. The total
/// cost is linear in the number of stored nodes.
pub(crate) fn compare_with_previous(
    source: &dyn NodeSource,
    version: u64,
) -> Result<VersionChange, StateError> {
    // The old root comes first, because the new one takes its place in a cache.
    let before = version.checked_sub(1);
    let old = before.map_or(Ok(TreeNode::Empty), |before| load_root(source, before))?;
    let new = load_root(source, version)?;
    let change = VersionChange {
        root: new.hash(),
        written: 1,
        stale: before.map(NodeKey::root).into_iter().collect(),
        added: BTreeMap::new(),
        removed: BTreeMap::new(),
    };
    let mut walk = TreeWalk { source, version, change };
    let place = NodeKey::root(version);
    match (&old, &new) {
        (TreeNode::Branch(old), TreeNode::Branch(new)) => walk.branches(&place, Some(old), Some(new))?,
        (old, new) => {
            walk.root(&place, old, |walk, place, branch| walk.branches(place, Some(branch), None), removed)?;
            walk.root(&place, new, |walk, place, branch| walk.branches(place, None, Some(branch)), added)?;
        }
    }
    walk.finish()
}

fn removed(change: &mut VersionChange) -> &mut BTreeMap<Hash, Leaf> {
    &mut change.removed
}

fn added(change: &mut VersionChange) -> &mut BTreeMap<Hash, Leaf> {
    &mut change.added
}

struct TreeWalk<'a> {
    source: &'a dyn NodeSource,
    version: u64,
    change: VersionChange,
}

impl TreeWalk<'_> {
    /// Processes the old or the new root on its own. Used when at least one of the two is not a branch.
    fn root(
        &mut self,
        place: &NodeKey,
        node: &TreeNode<LoadedBranch<'_>>,
        branches: impl FnOnce(&mut Self, &NodeKey, &Branch) -> Result<(), StateError>,
        leaves: fn(&mut VersionChange) -> &mut BTreeMap<Hash, Leaf>,
    ) -> Result<(), StateError> {
        match node {
            TreeNode::Empty => Ok(()),
            TreeNode::Leaf(leaf) => {
                leaves(&mut self.change).insert(leaf.key_hash, *leaf);
                Ok(())
            }
            TreeNode::Branch(branch) => branches(self, place, branch),
        }
    }

    /// Compares the old and the new branch at a position. The new branch must have been written in state version
    /// `self.version`.
    fn branches(
        &mut self,
        place: &NodeKey,
        old: Option<&Branch>,
        new: Option<&Branch>,
    ) -> Result<(), StateError> {
        for nibble in 0..16 {
            let child = |branch: Option<&Branch>| branch.and_then(|branch| branch.child(nibble));
            let old = child(old);
            let new = child(new);
            if old != new {
                self.children(&place.child(self.version, nibble), old, new)?;
            }
        }
        Ok(())
    }

    /// Compares the old and the new child in a slot.
    fn children(
        &mut self,
        place: &NodeKey,
        old: Option<Child>,
        new: Option<Child>,
    ) -> Result<(), StateError> {
        let old = match old {
            None => None,
            Some(Child::Leaf(leaf, _)) => {
                self.change.removed.insert(leaf.key_hash, leaf);
                None
            }
            Some(Child::Branch(version, hash)) => {
                let key = place.of_version(version);
                self.change.stale.insert(key);
                Some(load_branch(self.source, &key, &hash)?)
            }
        };
        let new = match new {
            None => None,
            Some(Child::Leaf(leaf, _)) => {
                self.change.added.insert(leaf.key_hash, leaf);
                None
            }
            Some(Child::Branch(version, _)) if version != self.version => {
                return Err(foreign(place.of_version(version)));
            }
            Some(Child::Branch(_, hash)) => {
                self.change.written += 1;
                Some(load_branch(self.source, place, &hash)?)
            }
        };
        self.branches(place, old.as_deref(), new.as_deref())
    }

    /// Removes from `added` and `removed` the leaves that are in both trees. These leaves did not change; they only
    /// moved because the tree around them grew or shrank.
    fn finish(mut self) -> Result<VersionChange, StateError> {
        let VersionChange { added, removed, .. } = &mut self.change;
        added.retain(|key_hash, leaf| {
            let has_moved = removed.get(key_hash) == Some(leaf);
            if has_moved {
                removed.remove(key_hash);
            }
            !has_moved
        });
        match added.values().find(|leaf| leaf.version != self.version) {
            Some(leaf) => {
                Err(foreign(NodeKey::on_way(leaf.version, &leaf.key_hash, super::hashing::NIBBLES)))
            }
            None => Ok(self.change),
        }
    }
}

fn foreign(key: NodeKey) -> StateError {
    let reason = "a newer node refers to it, but it is not part of the preceding version's tree";
    StateError::DamagedNode { key, reason }
}

/// The root hash and size of a version's whole tree.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Whole {
    pub(crate) root: Hash,
    /// The number of nodes in the tree, regardless of which version wrote them.
    pub(crate) nodes: u64,
    /// The number of leaves in the tree.
    pub(crate) leaves: u64,
}

/// Walks a version's whole tree. Checks every node against its key and against the hash stored in its parent.
pub(crate) fn whole(source: &dyn NodeSource, version: u64) -> Result<Whole, StateError> {
    let root = load_root(source, version)?;
    let mut found =
        Whole { root: root.hash(), nodes: 1, leaves: u64::from(matches!(root, TreeNode::Leaf(_))) };
    let mut open = Vec::new();
    if let TreeNode::Branch(branch) = root {
        open.push((NodeKey::root(version), branch));
    }
    while let Some((place, branch)) = open.pop() {
        for (nibble, child) in branch.iter() {
            match child {
                Child::Leaf(..) => found.leaves += 1,
                Child::Branch(version, hash) => {
                    found.nodes += 1;
                    let key = place.child(version, nibble);
                    open.push((key, load_branch(source, &key, &hash)?));
                }
            }
        }
    }
    Ok(found)
}

/// What a tree node refers to.
pub(crate) enum Link {
    Leaf(Leaf),
    /// The key of a child branch, and the hash that it must have.
    Branch(NodeKey, Hash),
}

/// Checks a record against its key, visits what it refers to, and returns its hash. With this, a tree can be checked
/// in the order in which its nodes are stored.
pub(crate) fn for_each_link(
    key: &NodeKey,
    record: &[u8],
    mut visit: impl FnMut(Link),
) -> Result<Hash, StateError> {
    let node = TreeNode::decode(key, record)?;
    match &node {
        TreeNode::Empty => {}
        TreeNode::Leaf(leaf) => visit(Link::Leaf(*leaf)),
        TreeNode::Branch(branch) => {
            for (nibble, child) in branch.iter() {
                visit(match child {
                    Child::Leaf(leaf, _) => Link::Leaf(leaf),
                    Child::Branch(version, hash) => Link::Branch(key.child(version, nibble), hash),
                });
            }
        }
    }
    Ok(node.hash())
}

#[cfg(test)]
mod tests {
    use std::collections::{BTreeMap, BTreeSet};

    use bytes::Bytes;
    use ledger_types::Address;
    use proptest::prelude::*;

    use super::{compare_with_previous, whole};
    use crate::state::{StateError, tree};

    fn changes() -> impl Strategy<Value = BTreeMap<Address, Option<Bytes>>> {
        let address = (0..40u8).prop_map(|byte| Address([byte; Address::LEN]));
        let value = prop::option::weighted(0.6, (0..3u8).prop_map(|byte| Bytes::from(vec![byte])));
        prop::collection::btree_map(address, value, 0..12)
    }

    #[test]
    fn a_reference_to_a_node_that_the_previous_version_lacks_is_damage() {
        let all = |byte: u8| {
            (0..40u8).map(move |it| (Address([it; Address::LEN]), Some(Bytes::from(vec![byte])))).collect()
        };
        let one = BTreeMap::from([(Address([0; Address::LEN]), Some(Bytes::from_static(b"new")))]);
        let first = tree::update(&BTreeMap::new(), 0, &all(0)).unwrap().records().collect::<Vec<_>>();
        let [mut changed, mut unchanged] = [0, 1].map(|_| first.iter().cloned().collect::<BTreeMap<_, _>>());
        let update = tree::update(&changed, 1, &all(1)).unwrap();
        changed.extend(update.records());
        let update = tree::update(&unchanged, 1, &BTreeMap::new()).unwrap();
        unchanged.extend(update.records());
        let third = tree::update(&unchanged, 2, &one).unwrap();
        unchanged.extend(third.records());
        changed.extend(third.records());
        assert!(compare_with_previous(&unchanged, 2).is_ok());
        let error = compare_with_previous(&changed, 2).unwrap_err();
        assert!(error.to_string().contains("not part of the preceding version's tree"), "{error}");
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(64))]
        #[test]
        fn a_walk_finds_exactly_what_each_update_wrote(history in prop::collection::vec(changes(), 1..12)) {
            let mut store = BTreeMap::new();
            let mut state = BTreeMap::new();
            for (version, changes) in (0u64..).zip(&history) {
                let update = tree::update(&store, version, changes).unwrap();
                store.extend(update.records());
                let mut presence = Vec::new();
                for (address, value) in changes {
                    let before = match value {
                        Some(value) => state.insert(*address, value.clone()),
                        None => state.remove(address),
                    };
                    if before.is_some() != value.is_some() {
                        presence.push((*address, value.is_some()));
                    }
                }
                let found = compare_with_previous(&store, version).unwrap();
                prop_assert_eq!(found.root, update.root);
                prop_assert_eq!(found.written, update.nodes().count() as u64);
                prop_assert_eq!(found.stale, update.stale.iter().copied().collect::<BTreeSet<_>>());
                let sets = changes.values().filter(|value| value.is_some()).count();
                prop_assert_eq!(found.added.len(), sets);
                prop_assert_eq!(found.removed.len(), update.stale_values.len());
                prop_assert_eq!(&update.presence, &presence);
                let whole = whole(&store, version).unwrap();
                prop_assert_eq!((whole.root, whole.leaves), (update.root, state.len() as u64));
            }
        }

        #[test]
        fn a_damaged_or_missing_node_gives_an_error_or_another_change(
            history in prop::collection::vec(changes(), 1..8),
            at in any::<prop::sample::Index>(),
            byte in any::<prop::sample::Index>(),
            bit in 0..8u8,
            is_missing in any::<bool>(),
        ) {
            let mut store = BTreeMap::new();
            for (version, changes) in (0u64..).zip(&history) {
                let update = tree::update(&store, version, changes).unwrap();
                store.extend(update.records());
            }
            // The root is not enough. No hash covers a leaf's version, so a flipped bit can make an old leaf look newly
            // written. `dgt verify` then misses its value.
            let changes = |store: &BTreeMap<Vec<u8>, Bytes>| {
                let changes = (0..history.len() as u64).map(|version| compare_with_previous(store, version));
                changes.collect::<Result<Vec<_>, StateError>>()
            };
            let clean = changes(&store).unwrap();
            let key: Vec<u8> = store.keys().nth(at.index(store.len())).cloned().unwrap();
            if is_missing {
                store.remove(&key);
            } else {
                let mut record = store[&key].to_vec();
                record[byte.index(store[&key].len())] ^= 1 << bit;
                store.insert(key, record.into());
            }
            prop_assert_ne!(changes(&store).ok(), Some(clean));
        }
    }
}
