//! Finds a state by its root, as Sawtooth's clients name it.
//!
//! The ledger has no index of roots, and a search of the whole chain would take time without bound. But a client has its
//! root from a block that it was shown. So those roots are remembered, and only the newest blocks are searched for others.

use std::collections::BTreeMap;

use ledger::Reader;
use ledger::reader::ReadError;
use ledger_types::Hash;
use parking_lot::Mutex;

use crate::reading::committed::{header_at, oldest_header};

/// A root is remembered at least until this many others have been shown.
const REMEMBERED: usize = 32 * 1024;
/// A search reads the headers of this many pages of blocks.
const SEARCHED_PAGES: usize = 10;

#[derive(Default)]
pub(super) struct Roots(Mutex<Shown>);

/// The heights of roots. When `newer` is full, it replaces `older`.
#[derive(Default)]
struct Shown {
    newer: BTreeMap<Hash, u64>,
    older: BTreeMap<Hash, u64>,
}

impl Shown {
    fn height_of(&self, root: Hash) -> Option<u64> {
        self.newer.get(&root).or_else(|| self.older.get(&root)).copied()
    }
}

impl Roots {
    pub(super) fn note(&self, root: Hash, height: u64) {
        let mut shown = self.0.lock();
        // Blocks can have the same root, and the state of the newest is kept longest.
        let height = shown.height_of(root).map_or(height, |known| known.max(height));
        shown.newer.insert(root, height);
        if shown.newer.len() >= REMEMBERED {
            shown.older = std::mem::take(&mut shown.newer);
        }
    }

    /// The height of a kept state with this root. `page` is the largest number of blocks on a page.
    pub(super) fn search(&self, reader: &Reader, root: Hash, page: usize) -> Result<Option<u64>, ReadError> {
        let kept = reader.oldest_state()?.max(oldest_header(reader))..=reader.head().height;
        let shown = self.0.lock().height_of(root).filter(|height| kept.contains(height));
        for height in shown.into_iter().chain(kept.rev().take(page.saturating_mul(SEARCHED_PAGES))) {
            if header_at(reader, height)?.state_root == root {
                return Ok(Some(height));
            }
        }
        Ok(None)
    }
}

#[cfg(test)]
mod tests {
    use super::{Hash, REMEMBERED, Roots};

    #[test]
    fn a_root_keeps_its_newest_height_until_many_others_are_shown() {
        let roots = Roots::default();
        let root = |number: usize| format!("{number:064x}").parse::<Hash>().unwrap();
        roots.note(root(0), 7);
        (1..=REMEMBERED).for_each(|number| roots.note(root(number), 1));
        roots.note(root(0), 6);
        assert_eq!(roots.0.lock().height_of(root(0)), Some(7));
        (REMEMBERED..=3 * REMEMBERED).for_each(|number| roots.note(root(number), 1));
        assert_eq!(roots.0.lock().height_of(root(0)), None);
    }
}
