//! Checks the pages of an open file.

use super::{PageCount, Pages, check_seals, open};
use crate::store::{File, StoreError};

impl File {
    /// Checks the pages and seals of the newest state, even while the file is being written. Calls `go_on` for each
    /// record and stops with an error when it returns `false`.
    pub fn check_pages(&self, go_on: &dyn Fn() -> bool) -> Result<PageCount, StoreError> {
        let (name, file) = open(self.path())?;
        let mut check_seal = check_seals(&name);
        // A snapshot protects its pages from being overwritten, except for its meta page, which is reused two commits
        // later. Retry if that has happened.
        let begin = || {
            let held = self.hold()?;
            let pages = Pages::of(&name, &file, Some(held.transaction_id()))?;
            Ok::<_, StoreError>((held, pages))
        };
        let (_held, pages) = begin().or_else(|_| begin()).or_else(|_| begin())?;
        pages.walk(&mut |page, key, stored| {
            if !go_on() {
                let stopped = std::io::Error::from(std::io::ErrorKind::Interrupted);
                return Err(self.error("checking", stopped.into()));
            }
            check_seal(page, key, stored)
        })
    }
}
