//! Checks the pages of all files and the checksums (seals) of their records, before LMDB opens any file.

use std::path::Path;

use crate::store::{FileKind, StoreError, existing_files, pages};

/// Checks the files one after the other and returns the number of pages. Calls `progress` with the number of bytes
/// checked and the total.
pub(super) fn check(directory: &Path, progress: &mut dyn FnMut(u64, u64)) -> Result<u64, StoreError> {
    let mut paths = Vec::new();
    for kind in FileKind::ALL {
        paths.extend(existing_files(directory, kind)?.into_iter().map(|name| name.path_in(directory)));
    }
    let sizes: Vec<_> =
        paths.iter().map(|path| std::fs::metadata(path).map_or(0, |found| found.len())).collect();
    let all = sizes.iter().sum();
    let mut before = 0;
    let mut found = 0;
    for (path, size) in paths.iter().zip(sizes) {
        let mut done = before;
        let report = &mut |record: u64| {
            // There are millions of small records, so the caller hears only of each MiB.
            let is_next_mib = (done + record) >> 20 > done >> 20;
            done += record;
            if is_next_mib {
                progress(done.min(all), all);
            }
        };
        found += pages::check(path, report)?.all;
        before += size;
    }
    progress(all, all);
    Ok(found)
}
