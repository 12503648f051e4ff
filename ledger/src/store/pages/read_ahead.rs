//! Read-ahead for walks over a B-tree.
//!
//! LMDB reuses free pages, so neighbours in the tree are near each other in the file, but not in order. The system's
//! read-ahead does not recognize that, and a cloud disk that allows 3,000 requests a second then yields 12 MB/s. But
//! the branch pages say which leaves come next. So a walk sorts a window of them by their place in the file, and reads
//! those that are close together in one request.
//!
//! The requests are made one at a time. A queue of them would delay the syncs of the node's votes.

use std::ops::Range;

/// The first window is small, because a walk may end with its first record.
const FIRST_WINDOW_LEAVES: usize = 16;
/// The memory for the leaves of a window. It must exceed the free pages among which LMDB has scattered them.
const WINDOW_BYTES: usize = 32 << 20;
/// A disk with 3,000 requests and 125 MB a second transfers so much in the time of one request.
const GAP_BYTES: usize = 40 << 10;
/// Whoever else needs the disk waits for one request at most.
const REQUEST_BYTES: usize = 1 << 20;

/// The number of leaves that are read ahead. It grows with each use.
pub(super) struct Window {
    leaves: usize,
    most_leaves: usize,
}

impl Window {
    pub(super) fn new(page_bytes: usize) -> Self {
        Self { leaves: FIRST_WINDOW_LEAVES, most_leaves: WINDOW_BYTES / page_bytes }
    }

    pub(super) fn next_size(&mut self) -> usize {
        let leaves = self.leaves;
        self.leaves = self.most_leaves.min(4 * leaves);
        leaves
    }
}

/// Coalesces ascending page numbers into the ranges that are worth one request. Lone pages are left out: reading them
/// early saves nothing.
pub(super) fn requests(pages: &[u64], page_bytes: usize) -> Vec<Range<u64>> {
    let gap = (GAP_BYTES / page_bytes) as u64;
    let most = (REQUEST_BYTES / page_bytes) as u64;
    let mut requests: Vec<Range<u64>> = Vec::new();
    for page in pages.iter().copied() {
        match requests.last_mut() {
            Some(last) if page <= last.end + gap && page < last.start + most => last.end = page + 1,
            _ => requests.push(page..page + 1),
        }
    }
    requests.retain(|request| request.end - request.start > 1);
    requests
}
