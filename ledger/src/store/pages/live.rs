//! Reads and checks the pages of an open file.

use std::io::ErrorKind;

use super::image::Image;
use super::meta::FileState;
use super::{PageCount, Pages, check_seals};
use crate::store::env::PageHold;
use crate::store::{File, FileStats, StoreError};

/// A thread with a low priority may miss its meta page several times in a row, and must not take that for damage.
const HOLD_ATTEMPTS: usize = 16;

/// A consistent view of a file, for long reads. Unlike a snapshot, it does not use the memory map, so it does not stop
/// the map from growing. Freed pages are not reused while the view exists.
pub struct HeldFile<'a> {
    file: &'a File,
    pub(super) state: FileState,
    stats: FileStats,
    _hold: PageHold<'a>,
}

impl File {
    /// Returns a read-only view of the file's latest contents. Works even while the file is being written.
    pub fn hold(&self) -> Result<HeldFile<'_>, StoreError> {
        let source = self.source()?;
        // `hold_pages` protects every page except the meta page, which is overwritten two commits later. Retry if the
        // meta page is overwritten before it has been read.
        let attempt = || {
            let hold = self.hold_pages()?;
            let state = Pages::of(self.name(), &source, Some(hold.transaction_id()))?.snapshot;
            let stats = FileStats { entries: state.meta.records.entries as usize, ..self.read()?.stats()? };
            Ok::<_, StoreError>(HeldFile { file: self, state, stats, _hold: hold })
        };
        (1..HOLD_ATTEMPTS).find_map(|_| attempt().ok()).map_or_else(attempt, Ok)
    }

    /// Checks the pages and record checksums of the file's latest contents. Calls `go_on` for each record, and stops
    /// with an error if `go_on` returns `false`.
    pub fn check_pages(&self, go_on: &dyn Fn() -> bool) -> Result<PageCount, StoreError> {
        self.hold()?.for_each_stored(|_, _| self.unless_stopped(go_on))
    }

    pub(crate) fn unless_stopped(&self, go_on: &dyn Fn() -> bool) -> Result<(), StoreError> {
        if go_on() { Ok(()) } else { Err(self.interrupted()) }
    }

    fn interrupted(&self) -> StoreError {
        self.error("checking", std::io::Error::from(ErrorKind::Interrupted).into())
    }

    /// A handle to the file that LMDB has open. Reopening by path could give a different file, since operators move
    /// closed files.
    pub(in crate::store) fn source(&self) -> Result<std::fs::File, StoreError> {
        self.env.try_clone_inner_file().map_err(|source| self.error("reading", source))
    }
}

impl HeldFile<'_> {
    pub fn name(&self) -> &str {
        self.file.name()
    }

    pub fn stats(&self) -> FileStats {
        self.stats
    }

    /// Calls `visit` with each record in its stored form, in key order. Checks all pages and record checksums along the
    /// way.
    pub fn for_each_stored<E: From<StoreError>>(
        &self,
        mut visit: impl FnMut(&[u8], &[u8]) -> Result<(), E>,
    ) -> Result<PageCount, E> {
        let source = self.file.source()?;
        let image = Image::with_pages_of(self.name(), &source, self.file.page_bytes)?;
        let mut check_seal = check_seals(self.name());
        let mut visitor_error = None;
        let walked = Pages { image, snapshot: self.state }.walk(&mut |page, key, stored| {
            check_seal(page, key, stored)?;
            visit(key, stored).map_err(|error| {
                visitor_error = Some(error);
                self.file.interrupted()
            })
        });
        walked.map_err(|error| visitor_error.unwrap_or_else(|| error.into()))
    }
}
