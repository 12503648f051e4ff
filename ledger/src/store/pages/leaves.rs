//! Finds the leaves of a range of keys from the branch pages alone.

use std::cmp::Ordering;

use super::page::Content;
use super::tree::{Bounds, Tree};
use crate::store::StoreError;

/// Consecutive leaves of a tree.
#[derive(Default)]
pub(super) struct Leaves {
    /// Their page numbers, in key order.
    pub(super) pages: Vec<u64>,
    /// The key at which the next leaf begins, if the range goes on.
    pub(super) rest: Option<Vec<u8>>,
}

/// A search for up to `count` leaves.
struct Search<'a> {
    tree: &'a Tree<'a>,
    bounds: Bounds<'a>,
    count: usize,
    found: Leaves,
}

impl Tree<'_> {
    /// The first `count` leaves that may have keys within the bounds. The caller must have checked the tree's depth.
    pub(super) fn leaves(&self, bounds: Bounds<'_>, count: usize) -> Result<Leaves, StoreError> {
        let mut search = Search { tree: self, bounds, count, found: Leaves::default() };
        if let Some(root) = self.described.root {
            search.below(root, self.described.depth)?;
        }
        Ok(search.found)
    }
}

impl Search<'_> {
    fn below(&mut self, number: u64, levels: u16) -> Result<(), StoreError> {
        if levels == 1 {
            self.found.pages.push(number);
            return Ok(());
        }
        let (tree, Bounds(low, high)) = (self.tree, self.bounds);
        let page = tree.image.page(number)?;
        let nodes = tree.nodes_in_order(&page, false, Bounds(None, None))?;
        let is_below = |a: &[u8], b: &[u8]| tree.compare(a, b) == Ordering::Less;
        // The first key of a branch page has no meaning.
        let first = low.map_or(0, |low| nodes[1..].partition_point(|node| !is_below(low, node.key)));
        for (at, node) in nodes.iter().enumerate().skip(first) {
            if at > first && high.is_some_and(|high| !is_below(node.key, high)) {
                break;
            }
            if self.found.pages.len() >= self.count {
                self.found.rest.get_or_insert_with(|| node.key.to_vec());
                break;
            }
            if let Content::Child(child) = node.content {
                self.below(child, levels - 1)?;
            }
        }
        Ok(())
    }
}
