//! Walks one B-tree of a file: the records or the free list.

use std::cmp::Ordering;
use std::ops::Range;

use super::image::{Image, Used};
use super::meta::Described;
use super::page::{Content, HEADER, PageEntry, RawPage};
use super::read_ahead::Window;
use crate::store::StoreError;

/// Called with the page number, the key and the stored value of a record.
pub type Visit<'a> = dyn FnMut(u64, &[u8], &[u8]) -> Result<(), StoreError> + 'a;

/// The maximum tree depth that LMDB can read.
const MOST_LEVELS: u16 = 32;
/// Values in up to so many overflow pages are read together. A larger one fills a request by itself.
const SMALL_VALUE_PAGES: u64 = 16;
/// Larger values are worth the system's read-ahead, and copying them first would only cost time.
const OVERFLOW_PAGES_PER_LEAF: u64 = 5;

/// How keys are compared.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum KeyOrder {
    Bytes,
    /// As little-endian 64-bit integers.
    Integer,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct PageCounts {
    branch_pages: u64,
    leaf_pages: u64,
    overflow_pages: u64,
    pub(super) entries: u64,
}

impl PageCounts {
    pub(super) fn pages(&self) -> u64 {
        self.branch_pages + self.leaf_pages + self.overflow_pages
    }
}

pub(super) struct Tree<'a> {
    pub(super) image: &'a Image<'a>,
    pub(super) described: &'a Described,
    order: KeyOrder,
}

/// The range of keys that a page may have: the first bound is inclusive, the second exclusive.
#[derive(Clone, Copy)]
pub(super) struct Bounds<'a>(pub(super) Option<&'a [u8]>, pub(super) Option<&'a [u8]>);

struct PageWalk<'a, 'v> {
    tree: &'a Tree<'a>,
    used: &'a mut Used,
    visit: &'a mut Visit<'v>,
    found: PageCounts,
    window: Window,
    /// How many of the next leaves were read ahead.
    leaves_ahead: usize,
}

impl<'a> Tree<'a> {
    pub(super) fn new(image: &'a Image<'a>, described: &'a Described, order: KeyOrder) -> Self {
        Self { image, described, order }
    }

    /// Visits every record in key order. `from` is the number of the meta page that describes the tree.
    pub(super) fn walk(
        &self,
        used: &mut Used,
        from: u64,
        visit: &mut Visit<'_>,
    ) -> Result<PageCounts, StoreError> {
        self.check_depth(from)?;
        let window = Window::new(self.image.page_size());
        let mut walk =
            PageWalk { tree: self, used, visit, found: PageCounts::default(), window, leaves_ahead: 0 };
        if let Some(root) = self.described.root {
            walk.page(root, from, self.described.depth, Bounds(None, None))?;
        }
        let found = walk.found;
        let Described { branch_pages, leaf_pages, overflow_pages, entries, .. } = *self.described;
        match found == (PageCounts { branch_pages, leaf_pages, overflow_pages, entries }) {
            true => Ok(found),
            false => Err(self.image.damaged(from, "its page and entry counts do not match the tree")),
        }
    }

    /// Visits the records in a range of keys, as far as `count` leaves reach, and returns the key at which the rest
    /// begins. Each page is checked by itself, but nothing is counted.
    pub(super) fn scan(
        &self,
        keys: Range<&[u8]>,
        count: usize,
        visit: &mut Visit<'_>,
    ) -> Result<Option<Vec<u8>>, StoreError> {
        self.check_depth(0)?;
        let leaves = self.leaves(Bounds(Some(keys.start), Some(keys.end)), count)?;
        self.image.read_ahead(&leaves.pages);
        for number in leaves.pages {
            let page = self.image.page(number)?;
            let mut nodes = self.nodes_in_order(&page, true, Bounds(None, None))?;
            nodes.retain(|node| keys.contains(&node.key));
            self.warm_small_values(&nodes);
            for node in nodes {
                match node.content {
                    Content::Value(value) => visit(number, node.key, value)?,
                    Content::Large { page, len } => {
                        self.overflow_pages(page, len)?;
                        visit(page, node.key, &self.large_value(page, len)?)?;
                    }
                    Content::Child(_) => unreachable!("invariant: a leaf has no children"),
                }
            }
        }
        Ok(leaves.rest)
    }

    /// Brings up to `count` leaves of a range into the system's cache, with the values in up to
    /// [`OVERFLOW_PAGES_PER_LEAF`] times as many pages.
    pub(super) fn warm(&self, keys: Range<&[u8]>, count: usize) -> Result<(), StoreError> {
        self.check_depth(0)?;
        let mut overflow_pages = 0;
        let leaves = self.leaves(Bounds(Some(keys.start), Some(keys.end)), count)?.pages;
        self.image.read_ahead(&leaves);
        for number in leaves {
            let leaf = self.image.page(number)?;
            let nodes = self.nodes_in_order(&leaf, true, Bounds(None, None))?;
            for node in nodes.iter().filter(|node| keys.contains(&node.key)) {
                let Content::Large { page, len } = node.content else { continue };
                overflow_pages += self.pages_for(len);
                if overflow_pages > count as u64 * OVERFLOW_PAGES_PER_LEAF {
                    return Ok(());
                }
                self.overflow_pages(page, len)?;
                self.large_value(page, len)?;
            }
        }
        Ok(())
    }

    fn check_depth(&self, meta_page: u64) -> Result<(), StoreError> {
        match self.described.depth {
            ..=MOST_LEVELS => Ok(()),
            depth => Err(self.image.damaged(meta_page, format!("a tree is too deep: {depth} levels"))),
        }
    }

    /// The nodes of a page, whose keys must ascend within the bounds.
    pub(super) fn nodes_in_order<'p>(
        &self,
        page: &'p RawPage,
        is_leaf: bool,
        bounds: Bounds<'_>,
    ) -> Result<Vec<PageEntry<'p>>, StoreError> {
        let nodes = page.nodes(is_leaf).map_err(|reason| {
            if page.lists_database_main() {
                StoreError::OriginalDgt { file: self.image.name().to_owned() }
            } else {
                self.image.damaged(page.number(), reason)
            }
        })?;
        match self.is_in_order(&nodes, usize::from(!is_leaf), bounds) {
            true => Ok(nodes),
            false => Err(self.image.damaged(page.number(), "its keys are not in order")),
        }
    }

    fn warm_small_values(&self, nodes: &[PageEntry<'_>]) {
        let mut pages = Vec::new();
        for node in nodes {
            if let Content::Large { page, len } = node.content
                && let count @ ..=SMALL_VALUE_PAGES = self.pages_for(len)
            {
                pages.extend(page..page.saturating_add(count));
            }
        }
        self.image.warm(&pages);
    }

    fn pages_for(&self, len: u32) -> u64 {
        (HEADER as u64 + u64::from(len)).div_ceil(self.image.page_size() as u64)
    }

    /// The number of overflow pages that a value occupies. It may be more than its current length requires.
    fn overflow_pages(&self, number: u64, len: u32) -> Result<u64, StoreError> {
        let image = self.image;
        let pages = image.page(number)?.large_pages();
        match u64::from(pages.ok_or_else(|| image.damaged(number, "not an overflow page"))?) {
            pages if pages < self.pages_for(len) => {
                Err(image.damaged(number, format!("{pages} pages cannot hold a value of {len} bytes")))
            }
            pages => Ok(pages),
        }
    }

    /// Reads a value from its overflow pages. Only the first of them has a header.
    fn large_value(&self, number: u64, len: u32) -> Result<Vec<u8>, StoreError> {
        self.image.bytes(number, number * self.image.page_size() as u64 + HEADER as u64, len as usize)
    }

    pub(super) fn compare(&self, a: &[u8], b: &[u8]) -> Ordering {
        let number = |key: &[u8]| key.try_into().map(u64::from_le_bytes).ok();
        match self.order {
            KeyOrder::Bytes => a.cmp(b),
            KeyOrder::Integer => number(a).cmp(&number(b)),
        }
    }

    /// Whether a page's keys are in ascending order and within the page's bounds. Keys before index `first` are
    /// ignored.
    fn is_in_order(&self, nodes: &[PageEntry<'_>], first: usize, bounds: Bounds<'_>) -> bool {
        let keys = nodes.get(first..).unwrap_or_default();
        let is_below = |a: &[u8], b: &[u8]| self.compare(a, b) == Ordering::Less;
        let has_form = |key: &[u8]| !key.is_empty() && (self.order == KeyOrder::Bytes || key.len() == 8);
        let Bounds(low, high) = bounds;
        keys.iter().all(|node| has_form(node.key))
            && keys.windows(2).all(|pair| is_below(pair[0].key, pair[1].key))
            && low.zip(keys.first()).is_none_or(|(low, first)| !is_below(first.key, low))
            && high.zip(keys.last()).is_none_or(|(high, last)| is_below(last.key, high))
    }
}

impl PageWalk<'_, '_> {
    /// Walks a page and everything below it. `levels` is the height of this subtree, which is 1 for a leaf page.
    fn page(&mut self, number: u64, from: u64, levels: u16, bounds: Bounds<'_>) -> Result<(), StoreError> {
        let image = self.tree.image;
        self.used.take(image, number, from)?;
        let is_leaf = levels == 1;
        if is_leaf {
            self.read_ahead(bounds.0);
        }
        let page = image.page(number)?;
        let nodes = self.tree.nodes_in_order(&page, is_leaf, bounds)?;
        self.tree.warm_small_values(&nodes);
        match is_leaf {
            true => self.found.leaf_pages += 1,
            false => self.found.branch_pages += 1,
        }
        for (at, node) in nodes.iter().enumerate() {
            let low = if at == 0 { bounds.0 } else { Some(node.key) };
            let high = nodes.get(at + 1).map_or(bounds.1, |next| Some(next.key));
            match node.content {
                Content::Child(child) => self.page(child, number, levels - 1, Bounds(low, high))?,
                Content::Value(value) => self.record(number, node.key, value)?,
                Content::Large { page, len } => {
                    let value = self.large(page, number, len)?;
                    self.record(page, node.key, &value)?;
                }
            }
        }
        Ok(())
    }

    fn record(&mut self, page: u64, key: &[u8], value: &[u8]) -> Result<(), StoreError> {
        self.found.entries += 1;
        (self.visit)(page, key, value)
    }

    /// Called for each leaf, with its lower bound.
    fn read_ahead(&mut self, from: Option<&[u8]>) {
        if self.leaves_ahead == 0 {
            self.leaves_ahead = self.window.next_size();
            // The walk reports a damaged branch page when it gets there.
            let leaves = self.tree.leaves(Bounds(from, None), self.leaves_ahead).unwrap_or_default();
            self.tree.image.read_ahead(&leaves.pages);
        }
        self.leaves_ahead -= 1;
    }

    /// Reads a value from its overflow pages, and counts them.
    fn large(&mut self, number: u64, from: u64, len: u32) -> Result<Vec<u8>, StoreError> {
        let image = self.tree.image;
        self.used.take(image, number, from)?;
        let pages = self.tree.overflow_pages(number, len)?;
        for further in 1..pages {
            self.used.take(image, number + further, from)?;
        }
        self.found.overflow_pages += pages;
        self.tree.large_value(number, len)
    }
}
