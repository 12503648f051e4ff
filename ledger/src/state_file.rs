//! Reads and writes the state store: tree nodes, values and presence records.
//!
//! Values are stored by height, then by address, and the leaves of the tree tell the height of each. So a block's
//! writes go to one place at the end of the file, and not to a random page for each update. In return, each read goes
//! through the tree, which also proves it. Scans in address order need the presence records, which are written only
//! when an address gains or loses its value.

mod prune;
mod stale;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;
use std::sync::Arc;

use bytes::Bytes;
use ledger_types::Address;

use crate::state::presence::{self, PresenceCursor, StoredRecord};
use crate::state::{
    Branch, Leaf, LoadedBranch, NodeKey, NodeSource, StateError, Top, TreeUpdate, tree, value_hash,
};
use crate::store::{Snapshot, StoreError, Writer, schema};

pub(crate) use prune::oldest;
pub use prune::prune;
pub(crate) use stale::Stale;

/// Reads the state from a snapshot of the state store.
pub struct StateView<'a> {
    view: &'a Snapshot<'a>,
    top: Option<&'a Top>,
}

impl<'a> StateView<'a> {
    /// A view without a cache: every tree node is read from the store and checked.
    pub fn new(view: &'a Snapshot<'a>) -> Self {
        Self { view, top: None }
    }

    /// A view that takes the newest tree's top levels from the cache `top`.
    pub fn with_top(view: &'a Snapshot<'a>, top: &'a Top) -> Self {
        Self { view, top: Some(top) }
    }

    /// Converts a state error into a store error. Returns [`StoreError::NoState`] if the requested height was pruned.
    pub(crate) fn fault(&self, error: StateError) -> StoreError {
        let file = self.view.file_name();
        match (error, oldest(self.view)) {
            (StateError::NoVersion { version: height }, Ok(oldest)) if height < oldest => {
                StoreError::NoState { file: file.to_owned(), height, oldest }
            }
            (error, _) => store_error(file, &error),
        }
    }

    /// The value of an address at a height, or `None` if the tree has no leaf for the address. The value is verified
    /// against the leaf, and it is an error if the stored value is wrong or missing.
    pub fn value(&self, address: &Address, height: u64) -> Result<Option<Bytes>, StateError> {
        let Some(leaf) = tree::leaf(self, height, address)? else { return Ok(None) };
        self.value_of(address, &leaf).map(Some)
    }

    /// The value that a leaf refers to.
    pub(crate) fn value_of(&self, address: &Address, leaf: &Leaf) -> Result<Bytes, StateError> {
        let value = self.view.get(&schema::state_value(leaf.version, address)).map_err(unreadable)?;
        let damaged = |reason: &str| StateError::DamagedRecord {
            record: format!("value at {address} of height {}", leaf.version),
            reason: reason.to_owned(),
        };
        let value = value.ok_or_else(|| damaged("missing"))?;
        match value_hash(value) == leaf.value_hash {
            true => Ok(Bytes::copy_from_slice(value)),
            false => Err(damaged("not the value in the state tree")),
        }
    }
}

impl NodeSource for StateView<'_> {
    fn record(&self, key: &NodeKey) -> Result<Option<&[u8]>, StateError> {
        self.view.get(&schema::state_node(key)).map_err(unreadable)
    }

    fn known(&self, key: &NodeKey) -> Option<LoadedBranch<'_>> {
        self.top?.get(key).map(LoadedBranch::Shared)
    }

    fn learn(&self, key: &NodeKey, branch: &Arc<Branch>) {
        if let Some(top) = self.top {
            top.put(key, branch);
        }
    }
}

impl PresenceCursor for StateView<'_> {
    fn at_or_after(&self, key: &[u8]) -> Result<StoredRecord<'_>, StateError> {
        self.view.at_or_after(&tagged(key)).map(untagged).map_err(unreadable)
    }

    fn before(&self, key: &[u8]) -> Result<StoredRecord<'_>, StateError> {
        self.view.before(&tagged(key)).map(untagged).map_err(unreadable)
    }
}

/// Prepends the tag of the presence table. Takes a slice, because a seek key may be longer than a stored key.
fn tagged(key: &[u8]) -> Vec<u8> {
    [&[schema::STATE_PRESENCE], key].concat()
}

/// Removes the tag from a record; `None` if the record belongs to another table.
fn untagged<'a>(found: Option<(&'a [u8], &'a [u8])>) -> StoredRecord<'a> {
    let (key, value) = found?;
    Some((key.strip_prefix(&[schema::STATE_PRESENCE])?, value))
}

fn unreadable(error: StoreError) -> StateError {
    match error {
        StoreError::Damaged { record, reason, .. } => StateError::DamagedRecord { record, reason },
        other => StateError::Store(other.to_string()),
    }
}

/// Fails if the state at `height` is no longer kept. This gives a clearer error than a missing tree node would.
pub(crate) fn require_kept(view: &Snapshot<'_>, height: u64) -> Result<(), StoreError> {
    match oldest(view)? {
        oldest if height < oldest => {
            Err(StoreError::NoState { file: view.file_name().to_owned(), height, oldest })
        }
        _ => Ok(()),
    }
}

/// Calls `put` with each record that a block adds to the state store, in key order.
pub(crate) fn for_each_record<E>(
    changes: &BTreeMap<Address, Option<Bytes>>,
    tree: &TreeUpdate,
    mut put: impl FnMut(&[u8], &[u8]) -> Result<(), E>,
) -> Result<(), E> {
    let height = tree.version;
    for (address, is_present) in &tree.presence {
        let key = schema::state_presence(&presence::key(address, height));
        put(&key, &presence::encode(*is_present))?;
    }
    put(&schema::state_root(height), &tree.root.0)?;
    for (address, value) in changes {
        if let Some(value) = value {
            put(&schema::state_value(height, address), value)?;
        }
    }
    for (part, list) in (0..).zip(Stale::of(tree).encode()) {
        put(&schema::state_stale(height, part), &list)?;
    }
    tree.nodes().try_for_each(|(key, record)| put(&schema::state_node(key), record))
}

/// Writes the records that a block adds to the state store.
pub fn put(
    writer: &mut Writer<'_>,
    changes: &BTreeMap<Address, Option<Bytes>>,
    tree: &TreeUpdate,
) -> Result<(), StoreError> {
    for_each_record(changes, tree, |key, value| match key[0] {
        schema::STATE_VERSION => writer.append(key, value),
        _ => writer.put(key, value),
    })
}

/// Converts a state error into a store error for `file`.
pub(crate) fn store_error(file: &str, error: &StateError) -> StoreError {
    match error {
        StateError::DamagedRecord { record, reason } => StoreError::damaged(file, record, reason),
        other => StoreError::damaged(file, "state", other),
    }
}
