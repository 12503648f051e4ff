//! Reads a range of keys without the memory map. A map reads either one page for each fault, which is slow for a long
//! range, or hundreds of neighbours, which is wasteful for a single record.

use std::ops::Range;

use super::image::Image;
use super::read_ahead::Window;
use super::tree::{KeyOrder, Tree};
use super::{Pages, unsealed};
use crate::store::{File, Snapshot, StoreError};

impl File {
    /// Calls `visit` with each record in a range of keys, in key order. The pages are checked as they are read, so a
    /// damaged one gives an error even if the file was never checked.
    ///
    /// This is no snapshot: each window of leaves is read from the file's newest contents, so that the file does not
    /// swell meanwhile. A record that exists throughout is visited exactly once.
    pub(crate) fn scan<E: From<StoreError>>(
        &self,
        keys: Range<&[u8]>,
        mut visit: impl FnMut(&[u8], &[u8]) -> Result<(), E>,
    ) -> Result<(), E> {
        let source = self.source()?;
        let mut window = Window::new(self.page_bytes);
        let mut rest = Some(keys.start.to_vec());
        while let Some(from) = &rest {
            let held = self.hold()?;
            let image = Image::with_pages_of(self.name(), &source, self.page_bytes)?;
            let tree = Tree::new(&image, &held.state.meta.records, KeyOrder::Bytes);
            let mut visitor_error = None;
            let scanned = tree.scan(from..keys.end, window.next_size(), &mut |page, key, stored| {
                visit(key, unsealed(self.name(), page, key, stored)?).map_err(|error| {
                    visitor_error = Some(error);
                    StoreError::Abandoned
                })
            });
            rest = scanned.map_err(|error| visitor_error.unwrap_or_else(|| error.into()))?;
        }
        Ok(())
    }
}

impl Snapshot<'_> {
    /// Brings the pages on the way to a key into the system's cache, with its value and nothing else. A failure only
    /// costs time, and whoever then reads the key through the map meets its cause.
    pub(crate) fn prefetch(&self, key: &[u8]) {
        let behind = [key, &[0]].concat();
        self.try_without_map(|tree| tree.scan(key..&behind, 1, &mut |_, _, _| Ok(())).map(drop));
    }

    /// Like [`Self::prefetch`], for the first leaves of a range and their small values.
    pub(crate) fn prefetch_first(&self, keys: Range<&[u8]>, leaves: usize) {
        self.try_without_map(|tree| tree.warm(keys, leaves));
    }

    fn try_without_map(&self, read: impl FnOnce(&Tree<'_>) -> Result<(), StoreError>) {
        let Ok(source) = self.file.source() else { return };
        let Ok(pages) = Pages::of(self.file.name(), &source, Some(self.transaction.id() as u64)) else {
            return;
        };
        let _ = read(&Tree::new(&pages.image, &pages.snapshot.meta.records, KeyOrder::Bytes));
    }
}
