//! Merges a dump into an existing file.

use std::io::BufRead;
use std::path::Path;

use super::{DumpError, DumpReader, Replace, load};
use crate::store::{File, FileOptions, pages};

/// What to do with an existing record whose key is also in the dump.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Existing {
    Overwrite,
    Keep,
}

/// Adds a dump's records to a file, like `mdb_load`, but atomically. Falls back to [`load`] if the file is missing or
/// empty. Returns the number of records in the dump.
pub fn merge<R: BufRead>(
    mut dump: DumpReader<R>,
    target: &Path,
    existing: Existing,
    progress: &mut dyn FnMut(u64),
) -> Result<u64, DumpError> {
    if std::fs::metadata(target).map_or(0, |found| found.len()) == 0 {
        return load(dump, target, Replace::No, progress).map(|loaded| loaded.records);
    }
    // Check the pages first, because reading a damaged one could crash LMDB.
    pages::check_structure(target)?;
    let file = open(target, dump.map_bytes())?;
    let mut writer = file.write()?;
    while let Some((key, value)) = dump.next_record()? {
        match existing {
            Existing::Overwrite => writer.put_stored(key, value)?,
            Existing::Keep => writer.put_new_stored(key, value)?,
        }
        if dump.records().is_multiple_of(1 << 14) {
            progress(dump.records());
        }
    }
    writer.commit()?;
    // The dump can be read only once, so the map could not grow during the write.
    file.growing_up_to(usize::MAX)?;
    Ok(dump.records())
}

/// Opens `target` with the larger of two map sizes: the file's current one and the one in the dump's header.
fn open(target: &Path, asked: Option<u64>) -> Result<File, DumpError> {
    let file = File::open(target, FileOptions::EXISTING)?;
    let asked = usize::try_from(asked.unwrap_or(0)).unwrap_or(usize::MAX);
    if asked <= file.map_bytes() {
        return Ok(file);
    }
    drop(file);
    Ok(File::open(target, FileOptions { map_bytes: asked, ..FileOptions::EXISTING })?)
}
