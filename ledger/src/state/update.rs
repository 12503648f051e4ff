//! Applies a block's changes to the tree. Each ancestor of a changed leaf is read, updated and hashed only once, no
//! matter how many leaves change below it.

use std::collections::BTreeMap;

use bytes::Bytes;
use ledger_types::{Address, Hash};

use super::branch::{Branch, Child, Leaf};
use super::error::StateError;
use super::hashing;
use super::key::NodeKey;
use super::node::TreeNode;
use super::source::{NodeSource, load_branch, load_root};
use super::top;
use super::tree_update::TreeUpdate;

/// A change and its position in the tree.
struct TreeChange<'a> {
    key_hash: Hash,
    address: &'a Address,
    value_hash: Option<Hash>,
}

/// An update in progress. Branches that are too deep to be cached use `made.branches` as a stack: each is pushed when
/// it is created, and popped as soon as it is encoded.
pub(super) struct Update<'a> {
    source: &'a dyn NodeSource,
    made: TreeUpdate,
}

/// A tree node under construction. A branch is represented by its index in the update's `branches`.
type Made = TreeNode<usize>;

impl Update<'_> {
    pub(super) fn run(
        source: &dyn NodeSource,
        version: u64,
        changes: &BTreeMap<Address, Option<Bytes>>,
    ) -> Result<TreeUpdate, StateError> {
        let mut changes: Vec<_> = changes
            .iter()
            .map(|(address, value)| TreeChange {
                key_hash: hashing::key_hash(address),
                address,
                value_hash: value.as_ref().map(|value| hashing::value_hash(value)),
            })
            .collect();
        changes.sort_unstable_by_key(|change| change.key_hash);
        let made = TreeUpdate {
            version,
            root: Hash::ZERO,
            nodes: Vec::with_capacity(3 * changes.len() + 1),
            records: Vec::with_capacity(1_400 * changes.len()),
            top: Vec::with_capacity(2 * changes.len()),
            branches: Vec::with_capacity(2 * changes.len()),
            stale: Vec::with_capacity(3 * changes.len() + 1),
            stale_values: Vec::new(),
            presence: Vec::new(),
        };
        let mut update = Update { source, made };
        update.root(&changes)?;
        let mut made = update.made;
        made.nodes.sort_unstable_by_key(|(key, _)| *key);
        made.top.sort_unstable_by_key(|(key, _)| *key);
        made.stale.sort_unstable();
        made.stale_values.sort_unstable();
        made.presence.sort_unstable();
        Ok(made)
    }

    fn root(&mut self, changes: &[TreeChange<'_>]) -> Result<(), StateError> {
        let version = self.made.version;
        let old = match version.checked_sub(1) {
            None => TreeNode::Empty,
            Some(parent) => {
                self.made.stale.push(NodeKey::root(parent));
                load_root(self.source, parent)?
            }
        };
        let node = match old {
            TreeNode::Empty => self.leaves(0, None, changes),
            TreeNode::Leaf(leaf) => self.leaves(0, Some(leaf), changes),
            TreeNode::Branch(branch) => match self.below(0, &branch, changes)? {
                Some(at) => self.settled(at),
                None => Made::Branch(self.take(&branch)),
            },
        };
        self.made.root = node.map(|at| &self.made.branches[at]).hash();
        self.write(NodeKey::root(version), node);
        Ok(())
    }

    /// Applies changes to one child slot of a branch, and returns the slot's new content. There must be at least one
    /// change.
    fn place(
        &mut self,
        depth: usize,
        old: Option<Child>,
        changes: &[TreeChange<'_>],
    ) -> Result<Option<Child>, StateError> {
        let way = &changes[0].key_hash;
        let node = match old {
            None => self.leaves(depth, None, changes),
            Some(Child::Leaf(leaf, _)) => self.leaves(depth, Some(leaf), changes),
            Some(Child::Branch(version, hash)) => {
                let key = NodeKey::on_way(version, way, depth);
                let branch = load_branch(self.source, &key, &hash)?;
                let Some(at) = self.below(depth, &branch, changes)? else { return Ok(old) };
                self.made.stale.push(key);
                self.settled(at)
            }
        };
        Ok(self.attach(depth, way, node))
    }

    /// Applies changes below a branch. Returns the index of the branch's modified copy, or `None` if nothing changed.
    fn below(
        &mut self,
        depth: usize,
        branch: &Branch,
        changes: &[TreeChange<'_>],
    ) -> Result<Option<usize>, StateError> {
        let mut copy = None;
        let mut changed = 0;
        let nibble = |change: &TreeChange<'_>| hashing::nibble(&change.key_hash, depth);
        for group in changes.chunk_by(|a, b| nibble(a) == nibble(b)) {
            let nibble = nibble(&group[0]);
            let old = branch.child(nibble);
            let new = self.place(depth + 1, old, group)?;
            if new != old {
                let at = copy.unwrap_or_else(|| self.take(branch));
                self.made.branches[at].set(nibble, new);
                (copy, changed) = (Some(at), changed | 1 << nibble);
            }
        }
        if let Some(at) = copy {
            self.made.branches[at].hash_ranges(changed);
        }
        Ok(copy)
    }

    /// Copies a branch into the update and returns its index. The branch is cloned directly into the vector, without a
    /// temporary.
    fn take(&mut self, branch: &Branch) -> usize {
        self.made.branches.extend_from_slice(std::slice::from_ref(branch));
        self.made.branches.len() - 1
    }

    /// Removes the branch at index `at` if it is the last one in `made.branches`.
    fn give_back(&mut self, at: usize) {
        if at + 1 == self.made.branches.len() {
            self.made.branches.pop();
        }
    }

    /// Collapses a changed branch that is now empty or holds only a leaf.
    fn settled(&mut self, at: usize) -> Made {
        let branch = &self.made.branches[at];
        let made = match branch.only() {
            None if branch.present() == 0 => Made::Empty,
            Some(Child::Leaf(leaf, _)) => Made::Leaf(leaf),
            _ => return Made::Branch(at),
        };
        self.give_back(at);
        made
    }

    /// Builds the new subtree for a slot that was empty or held a leaf.
    fn leaves(&mut self, depth: usize, old: Option<Leaf>, changes: &[TreeChange<'_>]) -> Made {
        let mut leaves = Vec::with_capacity(changes.len() + 1);
        let mut untouched = old;
        for change in changes {
            let replaced = old.filter(|old| old.key_hash == change.key_hash);
            if let Some(replaced) = replaced {
                self.made.stale_values.push((replaced.version, *change.address));
                untouched = None;
            }
            if replaced.is_some() != change.value_hash.is_some() {
                self.made.presence.push((*change.address, change.value_hash.is_some()));
            }
            leaves.extend(change.value_hash.map(|value_hash| Leaf {
                version: self.made.version,
                key_hash: change.key_hash,
                value_hash,
            }));
        }
        if let Some(untouched) = untouched {
            let at = leaves.partition_point(|leaf| leaf.key_hash < untouched.key_hash);
            leaves.insert(at, untouched);
        }
        self.grow(depth, &leaves)
    }

    /// Builds a subtree from leaves, which must be sorted.
    fn grow(&mut self, depth: usize, leaves: &[Leaf]) -> Made {
        match leaves {
            [] => Made::Empty,
            [leaf] => Made::Leaf(*leaf),
            _ => {
                let nibble = |leaf: &Leaf| hashing::nibble(&leaf.key_hash, depth);
                let at = self.made.branches.len();
                self.made.branches.push(Branch::empty(leaves.len().min(16)));
                for group in leaves.chunk_by(|a, b| nibble(a) == nibble(b)) {
                    let node = self.grow(depth + 1, group);
                    let child = self.attach(depth + 1, &group[0].key_hash, node);
                    self.made.branches[at].set(nibble(&group[0]), child);
                }
                self.made.branches[at].hash_ranges(u16::MAX);
                Made::Branch(at)
            }
        }
    }

    /// Returns the child entry that a parent stores for this non-root node. If the node is a branch, also writes its
    /// record.
    fn attach(&mut self, depth: usize, way: &Hash, node: Made) -> Option<Child> {
        match node {
            Made::Empty => None,
            Made::Leaf(leaf) => Some(Child::leaf(leaf)),
            Made::Branch(at) => {
                let version = self.made.version;
                let hash = self.made.branches[at].hash();
                self.write(NodeKey::on_way(version, way, depth), node);
                Some(Child::Branch(version, hash))
            }
        }
    }

    fn write(&mut self, key: NodeKey, node: Made) {
        let from = self.made.records.len();
        node.map(|at| &self.made.branches[at]).encode(&key, &mut self.made.records);
        self.made.nodes.push((key, from..self.made.records.len()));
        match node {
            Made::Branch(at) if top::holds(&key) => self.made.top.push((key, at)),
            Made::Branch(at) => self.give_back(at),
            Made::Empty | Made::Leaf(_) => {}
        }
    }
}
