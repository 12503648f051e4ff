//! Sources of tree nodes: either a store alone, or a store overlaid with updates that are not stored yet.

use std::collections::BTreeMap;
use std::ops::Deref;
use std::sync::Arc;

use bytes::Bytes;
use ledger_types::Hash;

use super::branch::Branch;
use super::error::StateError;
use super::key::NodeKey;
use super::node::TreeNode;
use super::tree_update::TreeUpdate;

/// A branch that is in memory.
pub enum LoadedBranch<'a> {
    /// Shared by reference counting.
    Shared(Arc<Branch>),
    /// Borrowed from an update that is not stored yet.
    Pending(&'a Branch),
}

impl Deref for LoadedBranch<'_> {
    type Target = Branch;

    fn deref(&self) -> &Branch {
        match self {
            Self::Shared(branch) => branch,
            Self::Pending(branch) => branch,
        }
    }
}

impl LoadedBranch<'_> {
    /// Converts the branch into an `Arc`, cloning it if it is borrowed from an update.
    pub(super) fn share(self) -> Arc<Branch> {
        match self {
            Self::Shared(branch) => branch,
            Self::Pending(branch) => Arc::new(branch.clone()),
        }
    }
}

/// A store of tree nodes.
pub trait NodeSource {
    /// Returns the stored record of a tree node, or `None` if there is none.
    fn record(&self, key: &NodeKey) -> Result<Option<&[u8]>, StateError>;

    /// Returns the tree node if it is in memory, either because this process wrote it or because it was already read
    /// and checked.
    fn known(&self, _: &NodeKey) -> Option<LoadedBranch<'_>> {
        None
    }

    /// Called for each branch that was read and checked, so that the source can keep it in memory.
    fn learn(&self, _: &NodeKey, _: &Arc<Branch>) {}
}

impl NodeSource for BTreeMap<Vec<u8>, Bytes> {
    fn record(&self, key: &NodeKey) -> Result<Option<&[u8]>, StateError> {
        Ok(self.get(&*key.encode()).map(Bytes::as_ref))
    }
}

/// A store overlaid with updates that are not stored yet. It provides the state for a block whose ancestors are
/// notarized but not committed.
#[derive(Clone)]
pub struct LayeredSource<'a> {
    pending: Vec<&'a TreeUpdate>,
    base: &'a dyn NodeSource,
}

impl<'a> LayeredSource<'a> {
    /// `pending` must contain the updates of a **single** chain of blocks, newest first.
    ///
    /// Nodes of a pending version are never read from the store, so it is harmless if the store already contains that
    /// version.
    pub fn new(pending: impl IntoIterator<Item = &'a TreeUpdate>, base: &'a dyn NodeSource) -> Self {
        Self { pending: pending.into_iter().collect(), base }
    }

    fn layer(&self, key: &NodeKey) -> Option<&'a TreeUpdate> {
        self.pending.iter().copied().find(|update| update.version == key.version())
    }
}

impl NodeSource for LayeredSource<'_> {
    fn record(&self, key: &NodeKey) -> Result<Option<&[u8]>, StateError> {
        match self.layer(key) {
            Some(update) => Ok(update.record(key)),
            None => self.base.record(key),
        }
    }

    fn known(&self, key: &NodeKey) -> Option<LoadedBranch<'_>> {
        match self.layer(key) {
            Some(update) => update.top_node(key).map(LoadedBranch::Pending),
            None => self.base.known(key),
        }
    }

    fn learn(&self, key: &NodeKey, branch: &Arc<Branch>) {
        if self.layer(key).is_none() {
            self.base.learn(key, branch);
        }
    }
}

pub(super) fn load_root(
    source: &dyn NodeSource,
    version: u64,
) -> Result<TreeNode<LoadedBranch<'_>>, StateError> {
    let key = NodeKey::root(version);
    if let Some(known) = source.known(&key) {
        return Ok(TreeNode::Branch(known));
    }
    let record = source.record(&key)?.ok_or(StateError::NoVersion { version })?;
    let node = TreeNode::decode(&key, record)?;
    if let TreeNode::Branch(branch) = &node {
        source.learn(&key, branch);
    }
    Ok(node.map(LoadedBranch::Shared))
}

/// Reads a node below the root and checks its hash against the one in its parent.
pub(super) fn load_branch<'a>(
    source: &'a dyn NodeSource,
    key: &NodeKey,
    expected: &Hash,
) -> Result<LoadedBranch<'a>, StateError> {
    if let Some(known) = source.known(key) {
        return if known.hash() == *expected { Ok(known) } else { Err(not_meant(key)) };
    }
    let record = source.record(key)?.ok_or(StateError::MissingNode { key: *key })?;
    match TreeNode::decode(key, record)? {
        TreeNode::Branch(branch) if branch.hash() == *expected => {
            source.learn(key, &branch);
            Ok(LoadedBranch::Shared(branch))
        }
        _ => Err(not_meant(key)),
    }
}

fn not_meant(key: &NodeKey) -> StateError {
    StateError::DamagedNode { key: *key, reason: "not the node its parent refers to" }
}
