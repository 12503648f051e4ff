//! Checks a file that is being written, without letting it swell.
//!
//! To show that each page is used exactly once, the check must hold one version of the file from beginning to end.
//! Meanwhile LMDB reuses no freed page, and the file never shrinks again. So an attempt gives up when the file has
//! swollen by its allowance. The next has twice as much, so that one of them finishes under any steady load.

use super::PageCount;
use crate::store::{File, FileStats, StoreError};

/// The first allowance is this part of the file, but at least [`LEAST_BYTES`].
const PARTS: u64 = 20;
const LEAST_BYTES: u64 = if cfg!(test) { 1 << 20 } else { 64 << 20 };
/// The file's size is looked at whenever so many bytes of records are checked.
const UNWATCHED_BYTES: usize = if cfg!(test) { 16 << 10 } else { 1 << 20 };

pub struct PageCheck<'a> {
    file: &'a File,
    allowance_bytes: u64,
}

/// Why a walk ends early.
enum Stop {
    Swollen,
    Failed(StoreError),
}

impl From<StoreError> for Stop {
    fn from(error: StoreError) -> Self {
        Self::Failed(error)
    }
}

impl<'a> PageCheck<'a> {
    pub fn of(file: &'a File) -> Self {
        Self { file, allowance_bytes: LEAST_BYTES.max(file.bytes() / PARTS) }
    }

    pub fn name(&self) -> &str {
        self.file.name()
    }

    /// Like [`File::check_pages`], but returns `None` if it gives up.
    pub fn attempt(&mut self, go_on: &dyn Fn() -> bool) -> Result<Option<PageCount>, StoreError> {
        let held = self.file.hold()?;
        let mut unwatched_bytes = 0;
        let checked = held.for_each_stored(|key, stored| {
            self.file.unless_stopped(go_on)?;
            unwatched_bytes += key.len() + stored.len();
            if unwatched_bytes >= UNWATCHED_BYTES {
                unwatched_bytes = 0;
                if self.has_swollen(&held.stats())? {
                    return Err(Stop::Swollen);
                }
            }
            Ok(())
        });
        match checked {
            Ok(found) => Ok(Some(found)),
            Err(Stop::Failed(error)) => Err(error),
            Err(Stop::Swollen) => {
                self.allowance_bytes = self.allowance_bytes.saturating_mul(2);
                Ok(None)
            }
        }
    }

    /// Whether the file has grown by more than the allowance, apart from its new records.
    fn has_swollen(&self, before: &FileStats) -> Result<bool, StoreError> {
        let page_bytes = u64::from(before.page_bytes);
        let limit_bytes = (before.last_page as u64 + 1) * page_bytes + self.allowance_bytes;
        // This thread has a low priority, so it takes the locks of a read only when it must.
        let file_bytes = self.file.path().metadata().map_or(0, |found| found.len());
        if file_bytes <= limit_bytes {
            return Ok(false);
        }
        let record_pages = |stats: &FileStats| stats.branch_pages + stats.leaf_pages + stats.overflow_pages;
        let new_pages = record_pages(&self.file.read()?.stats()?).saturating_sub(record_pages(before));
        Ok(file_bytes > limit_bytes + new_pages as u64 * page_bytes)
    }
}
