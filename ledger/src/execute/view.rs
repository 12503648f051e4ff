//! The data that a block can read during execution: committed data up to a base height, plus the effects of the
//! executed but uncommitted blocks above that height.

use std::cell::RefCell;
use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;

use bytes::Bytes;
use ledger_types::{Address, Batch, BatchId, BlockHeader, Hash, NetworkId, TransactionId, setting};

use super::Executed;
use crate::ids::IdKey;
use crate::index::{ChainPosition as _, Id};
use crate::reader::Reader;
use crate::state::{Branch, LayeredSource, LoadedBranch, NodeKey, NodeSource, StateError, TreeUpdate, tree};
use crate::state_file::{StateView, require_kept};
use crate::store::{Snapshot, StoreError};

/// A thread remembers this many of the committed values that it has read for a block, each up to this size. The values
/// that most transactions need, such as a table's definition, are among the first.
const KEPT_VALUES: usize = 256;
const KEPT_VALUE_BYTES: usize = 16 << 10;

/// The chain on which a block is executed: its parent and all earlier ancestors.
#[derive(Clone)]
pub(crate) struct ParentView {
    reader: Reader,
    /// The height of the newest committed ancestor, or `None` before genesis. Committed data above this height is
    /// ignored, and `layers` is read instead.
    base_height: Option<u64>,
    /// Executed ancestors above the base, newest first.
    layers: Vec<Arc<Executed>>,
}

impl ParentView {
    pub(crate) fn new(reader: Reader, base_height: Option<u64>, layers: Vec<Arc<Executed>>) -> Self {
        Self { reader, base_height, layers }
    }

    /// The height of the newest committed ancestor; `None` before genesis.
    pub(crate) fn base_height(&self) -> Option<u64> {
        self.base_height
    }

    /// Whether there is no ancestor, so that the block to execute is block 0.
    pub(crate) fn is_empty(&self) -> bool {
        self.base_height.is_none() && self.layers.is_empty()
    }

    /// Opens a snapshot of the state, so that one thread's many small reads share a single read transaction.
    pub(crate) fn open(&self) -> Result<Past<'_>, StoreError> {
        let merkle = self.reader.committed().merkle.read()?;
        Ok(Past { parent: self, merkle, branches: RefCell::default(), values: RefCell::default() })
    }
}

/// One thread's view of a block's ancestors. Drop it after executing the block, because its snapshot prevents LMDB from
/// reusing freed pages.
pub(crate) struct Past<'a> {
    parent: &'a ParentView,
    merkle: Snapshot<'a>,
    branches: RefCell<Branches>,
    /// Reading a value again would walk the tree and verify its hash again.
    values: RefCell<BTreeMap<Address, Option<Bytes>>>,
}

/// A cache of verified branches below the top levels of the state tree. A block usually needs each branch twice: once
/// to read an address and once to write it. The cache avoids verifying the branch again, which costs more than reading
/// it.
pub(crate) type Branches = HashMap<NodeKey, Arc<Branch>>;

/// The committed state. Each branch is read and verified only once.
struct StateOnce<'a> {
    stored: StateView<'a>,
    branches: &'a RefCell<Branches>,
}

impl NodeSource for StateOnce<'_> {
    fn record(&self, key: &NodeKey) -> Result<Option<&[u8]>, StateError> {
        self.stored.record(key)
    }

    fn known(&self, key: &NodeKey) -> Option<LoadedBranch<'_>> {
        self.stored.known(key).or_else(|| self.branches.borrow().get(key).cloned().map(LoadedBranch::Shared))
    }

    fn learn(&self, key: &NodeKey, branch: &Arc<Branch>) {
        self.stored.learn(key, branch);
        self.branches.borrow_mut().insert(*key, branch.clone());
    }
}

impl<'a> Past<'a> {
    pub(crate) fn parent(&self) -> &'a ParentView {
        self.parent
    }

    pub(crate) fn state(&self, address: &Address) -> Result<Option<Bytes>, StoreError> {
        if let Some(changed) = self.parent.layers.iter().find_map(|layer| layer.state_change(address)) {
            return Ok(changed.clone());
        }
        if let Some(kept) = self.values.borrow().get(address) {
            return Ok(kept.clone());
        }
        let value = self.committed_value(address)?;
        let mut values = self.values.borrow_mut();
        if values.len() < KEPT_VALUES && value.as_ref().is_none_or(|it| it.len() <= KEPT_VALUE_BYTES) {
            values.insert(*address, value.clone());
        }
        Ok(value)
    }

    fn committed_value(&self, address: &Address) -> Result<Option<Bytes>, StoreError> {
        let Some(height) = self.parent.base_height else { return Ok(None) };
        let state = self.committed_state();
        let leaf = tree::leaf(&self.cached(&state), height, address);
        let value = leaf.and_then(|leaf| leaf.map(|leaf| state.stored.value_of(address, &leaf)).transpose());
        value.map_err(|error| state.stored.fault(error))
    }

    /// Whether the address has a value. It does not read the value.
    pub(super) fn has_state(&self, address: &Address) -> Result<bool, StoreError> {
        if let Some(changed) = self.parent.layers.iter().find_map(|layer| layer.state_change(address)) {
            return Ok(changed.is_some());
        }
        let Some(height) = self.parent.base_height else { return Ok(false) };
        let state = self.committed_state();
        let leaf = tree::leaf(&self.cached(&state), height, address);
        leaf.map(|leaf| leaf.is_some()).map_err(|error| state.stored.fault(error))
    }

    pub(super) fn setting(&self, key: &str) -> Result<Option<String>, StoreError> {
        let value = self.state(&setting::address(key))?;
        Ok(value.and_then(|value| setting::value_of(key, &value)))
    }

    /// The parent's header; `None` for genesis.
    pub(super) fn header(&self) -> Result<Option<BlockHeader>, StoreError> {
        match (self.parent.layers.first(), self.parent.base_height) {
            (Some(parent), _) => Ok(Some(parent.header().clone())),
            (None, Some(height)) => self.parent.reader.header(height),
            (None, None) => Ok(None),
        }
    }

    /// The id that the network had before any rollback; `None` for genesis.
    pub(super) fn first_network_id(&self) -> Result<Option<NetworkId>, StoreError> {
        Ok(match self.parent.base_height {
            Some(_) => self.parent.reader.header(0)?.map(|first| first.network_id),
            None => self.parent.layers.last().map(|first| first.header().network_id),
        })
    }

    /// The committed state, for reads at or below the base height.
    fn committed_state(&self) -> StateOnce<'_> {
        let stored = StateView::with_top(&self.merkle, &self.parent.reader.committed().top);
        StateOnce { stored, branches: &self.branches }
    }

    fn cached<'s>(&'s self, state: &'s dyn NodeSource) -> impl NodeSource + 's {
        self.parent.reader.committed().nodes.over(state)
    }

    /// Fails if the state at the base height was pruned before the snapshot was opened.
    pub(super) fn require_base(&self) -> Result<(), StoreError> {
        self.parent.base_height.map_or(Ok(()), |base| require_kept(&self.merkle, base))
    }

    /// Applies the changes of the block at this height to the parent's state tree.
    pub(crate) fn update_tree(
        &self,
        height: u64,
        changes: &BTreeMap<Address, Option<Bytes>>,
    ) -> Result<TreeUpdate, StoreError> {
        self.require_base()?;
        let committed = self.committed_state();
        let cached = self.cached(&committed);
        let source = LayeredSource::new(self.parent.layers.iter().map(|layer| layer.tree()), &cached);
        tree::update(&source, height, changes).map_err(|error| committed.stored.fault(error))
    }

    /// Closes the snapshot and returns the cached branches.
    pub(super) fn into_branches(self) -> Branches {
        self.branches.into_inner()
    }

    /// Adds branches that another reader of the same parent state has verified.
    pub(super) fn adopt(&self, branches: Branches) {
        self.branches.borrow_mut().extend(branches);
    }

    pub(crate) fn has_batch(&self, id: &BatchId) -> Result<bool, StoreError> {
        self.is_committed(id)
    }

    /// Whether an ancestor has committed the batch, or rejected it finally.
    pub(super) fn is_closed(&self, batch: &Batch) -> Result<bool, StoreError> {
        Ok(self.has_batch(&batch.id)? || batch.has_round() && self.has_final_rejection(&batch.id)?)
    }

    fn has_final_rejection(&self, id: &BatchId) -> Result<bool, StoreError> {
        let key = IdKey::final_rejection(id);
        if self.parent.layers.iter().any(|layer| layer.commits(&key)) {
            return Ok(true);
        }
        let height = self.parent.reader.committed().logged_height(&key)?;
        Ok(height.is_some() && height <= self.parent.base_height)
    }

    /// Whether the batch was rejected in a block above `height`. Only a leader may call this, to skip batches when it
    /// builds a block. Voters must not use it to validate a block, because the result depends on this node's head.
    pub(super) fn has_rejection_above(&self, id: &BatchId, height: u64) -> Result<bool, StoreError> {
        if self.parent.layers.iter().any(|layer| layer.decides(id)) {
            return Ok(true);
        }
        Ok(self.parent.reader.rejection_height(id)?.is_some_and(|rejected| rejected > height))
    }

    pub(crate) fn has_transaction(&self, id: &TransactionId) -> Result<bool, StoreError> {
        self.is_committed(id)
    }

    pub(crate) fn has_content(&self, hash: &Hash) -> Result<bool, StoreError> {
        self.is_committed(hash)
    }

    /// Whether an ancestor commits the item with this id. The layers are asked by key, like the id log, so that the
    /// answer cannot depend on which ancestors this node has committed.
    fn is_committed<I: Id>(&self, id: &I) -> Result<bool, StoreError> {
        let key = id.log_key();
        if self.parent.layers.iter().any(|layer| layer.commits(&key)) {
            return Ok(true);
        }
        let Some(base) = self.parent.base_height else { return Ok(false) };
        Ok(self.parent.reader.committed().place_of(id, &key)?.is_some_and(|place| place.height() <= base))
    }

    /// Fails unless the id log covers all committed ancestors.
    pub(super) fn require_ids(&self) -> Result<(), StoreError> {
        match self.parent.reader.committed().complete_ids() {
            None if self.parent.base_height.is_some() => Err(StoreError::IdsBehind),
            _ => Ok(()),
        }
    }

    /// The parent's ids hash, for a parent whose header has none.
    pub(super) fn ids_hash(&self) -> Result<Hash, StoreError> {
        let ids = self.parent.reader.committed().complete_ids();
        let committed = match self.parent.base_height {
            Some(base) => ids.ok_or(StoreError::IdsBehind)?.log().hash_at(base)?,
            None => Hash::ZERO,
        };
        Ok(self.parent.layers.iter().rev().fold(committed, |before, layer| layer.ids().hash_after(&before)))
    }
}
