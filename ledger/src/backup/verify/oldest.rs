//! Checks the oldest kept state in one pass over the records that survived pruning.
//!
//! These records are exactly the nodes and values of that state. So each node but the root must be the child of one
//! other, and each value must be that of one leaf. A parent is one level above its child, so all of them are then
//! reachable from the root.

use ledger_types::Address;

use super::balance::Balance;
use crate::backup::state_record::StateRecord;
use crate::state::{Leaf, Link, NodeCache, NodeKey, Whole, for_each_link, key_hash, value_hash};
use crate::store::{File, StoreError, schema};

pub(super) struct OldestState {
    pub(super) tree: Whole,
    /// The addresses that have a value.
    addresses: Balance,
}

impl OldestState {
    /// Returns `None` if the records do not make up a state. Leaves the tree in `cache`, and calls `progress` with the
    /// number of records that were read.
    pub(super) fn sweep(
        file: &File,
        oldest: u64,
        cache: &NodeCache,
        progress: &mut dyn FnMut(u64),
    ) -> Result<Option<Self>, StoreError> {
        let (mut children, mut values, mut addresses) = (Balance::new(), Balance::new(), Balance::new());
        let (mut records, mut nodes, mut leaves) = (0, 0, 0);
        let mut root = None;
        let mut is_well_formed = true;
        let versions = &*schema::state_version(0)..&*schema::state_version(oldest.saturating_add(1));
        file.scan(versions, |key, record| {
            records += 1;
            progress(records);
            match StateRecord::of(key) {
                Some(StateRecord::Value(version, Some(address))) => {
                    let leaf = Leaf { version, key_hash: key_hash(&address), value_hash: value_hash(record) };
                    values.remove(&[&identity(&leaf)]);
                    addresses.add(&[&address.0]);
                }
                Some(StateRecord::Value(_, None)) => is_well_formed = false,
                Some(StateRecord::Node(node)) => {
                    nodes += 1;
                    cache.put(&node, record);
                    let hash = for_each_link(&node, record, |link| match link {
                        Link::Branch(child, hash) => children.add(&[&child.encode(), &hash.0]),
                        Link::Leaf(leaf) => {
                            leaves += 1;
                            values.add(&[&identity(&leaf)]);
                        }
                    });
                    match hash {
                        Ok(hash) if node == NodeKey::root(oldest) => root = Some(hash),
                        Ok(hash) => children.remove(&[&node.encode(), &hash.0]),
                        Err(_) => is_well_formed = false,
                    }
                }
                // The audit's count finds any that does not belong here.
                None => {}
            }
            Ok::<_, StoreError>(())
        })?;
        let root = root.filter(|_| is_well_formed && children.is_even() && values.is_even());
        Ok(root.map(|root| Self { tree: Whole { root, nodes, leaves }, addresses }))
    }

    /// Ticks off an address that a presence record marks as present.
    pub(super) fn settle(&mut self, address: &Address) {
        self.addresses.remove(&[&address.0]);
    }

    /// Whether exactly the addresses that have a value were ticked off.
    pub(super) fn is_settled(&self) -> bool {
        self.addresses.is_even()
    }
}

fn identity(leaf: &Leaf) -> Vec<u8> {
    [&leaf.version.to_be_bytes()[..], &leaf.key_hash.0, &leaf.value_hash.0].concat()
}
