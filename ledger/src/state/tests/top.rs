//! Tests that caching the top of the tree does not change the result of an update, and never mutates a shared branch.

use std::collections::BTreeMap;
use std::sync::Arc;

use bytes::Bytes;
use proptest::prelude::*;

use super::{any_history, trees};
use crate::state::branch::Branch;
use crate::state::key::NodeKey;
use crate::state::source::{LoadedBranch, NodeSource};
use crate::state::{StateError, Top};

/// A store that keeps the top levels of the tree in memory.
struct WithTop<'a> {
    nodes: &'a BTreeMap<Vec<u8>, Bytes>,
    top: &'a Top,
}

impl NodeSource for WithTop<'_> {
    fn record(&self, key: &NodeKey) -> Result<Option<&[u8]>, StateError> {
        self.nodes.record(key)
    }

    fn known(&self, key: &NodeKey) -> Option<LoadedBranch<'_>> {
        self.top.get(key).map(LoadedBranch::Shared)
    }

    fn learn(&self, key: &NodeKey, branch: &Arc<Branch>) {
        self.top.put(key, branch);
    }
}

proptest! {
    #[test]
    fn updates_are_the_same_with_the_top_in_memory(history in any_history(), lost in any::<u16>(), is_scarce in any::<bool>()) {
        let new_top = || Top::within(is_scarce.then_some(0));
        let mut top = new_top();
        let mut nodes = BTreeMap::new();
        let mut held = Vec::new();
        let mut numbers = (0..16u32).cycle();
        for (version, changes) in (0u64..).zip(&history.changes) {
            let update = trees::update(&WithTop { nodes: &nodes, top: &top }, version, changes).unwrap();
            prop_assert_eq!(&update, &history.updates[version as usize]);
            nodes.extend(update.records());
            top.commit(&update);
            for (key, branch) in update.top() {
                let Some(kept) = top.get(key) else {
                    prop_assert!(is_scarce && key.depth() == 4, "the node is missing from the cache");
                    continue;
                };
                prop_assert_eq!(&*kept, branch);
                // Keep extra references to some branches while later versions are committed; the rest are held only by
                // the cache.
                if numbers.next().is_some_and(|number| lost >> number & 1 == 0) {
                    held.push((kept, Branch::clone(branch)));
                }
            }
            // Simulate a restart: the cache starts empty and is refilled by reads.
            if lost >> (version % 16) & 1 == 1 {
                top = new_top();
            }
        }
        for (kept, then) in held {
            prop_assert_eq!(&*kept, &then);
        }
    }
}
