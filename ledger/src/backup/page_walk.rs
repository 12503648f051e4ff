//! Reads a whole file of a stopped node in large requests, and says how far it has come.

use std::path::Path;

use super::progress::{Advance, OnAdvance};
use crate::store::pages::Pages;
use crate::store::{FileKind, StoreError, existing_files};

/// Checks the pages of a file, and calls `visit` with each record as it is stored, in key order. The seals are not
/// checked. Nothing may write to the file meanwhile.
pub(super) fn for_each_stored<E: From<StoreError>>(
    path: &Path,
    action: &str,
    progress: &mut OnAdvance<'_>,
    mut visit: impl FnMut(&[u8], &[u8]) -> Result<(), E>,
) -> Result<(), E> {
    let name = path.file_name().unwrap_or(path.as_os_str()).to_string_lossy();
    let unreadable = |error: std::io::Error| StoreError::Failed {
        file: name.to_string(),
        operation: "reading pages",
        source: error.into(),
    };
    let file = std::fs::File::open(path).map_err(unreadable)?;
    let total = file.metadata().map_err(unreadable)?.len() >> 20;
    let task = format!("{action} {name}");
    let page_bytes = page_size::get();
    let (mut last_page, mut read_bytes) = (0, 0u64);
    let mut visitor_error = None;
    let walked = Pages::of(&name, &file, None)?.walk(&mut |page, key, stored| {
        if std::mem::replace(&mut last_page, page) != page {
            read_bytes += page_bytes.max(stored.len()) as u64;
            progress(Advance { task: &task, unit: "MiB", done: total.min(read_bytes >> 20), total });
        }
        visit(key, stored).map_err(|error| {
            visitor_error = Some(error);
            StoreError::Abandoned
        })
    });
    walked.map(drop).map_err(|error| visitor_error.unwrap_or_else(|| error.into()))
}

/// Checks the pages of a file. LMDB must not read it before, because a damaged page could crash it.
pub(super) fn check(path: &Path, progress: &mut OnAdvance<'_>) -> Result<(), StoreError> {
    for_each_stored(path, "checking", progress, |_, _| Ok(()))
}

/// Like [`check`], for all files of a store.
pub(super) fn check_store(
    directory: &Path,
    kind: FileKind,
    progress: &mut OnAdvance<'_>,
) -> Result<(), StoreError> {
    existing_files(directory, kind)?.iter().try_for_each(|name| check(&name.path_in(directory), progress))
}
