//! Checks the LMDB pages of the files. Small stores are checked before LMDB opens them. Large stores are checked while
//! the node runs, so that startup does not have to read the whole disk.

use std::path::Path;

use super::Ledger;
use crate::reader::CommittedStores;
use crate::store::{File, FileKind, FileName, PageCheck, StoreError, existing_files, pages};

/// The default of `store.check_mib`. A larger file might leave the system's cache before the walk has used all of it.
const STREAMED_BYTES: u64 = 256 << 20;

/// Checks the files of a store if their total size is at most `check_bytes`, and the vote store in any case.
pub(crate) fn check_before_opening(
    directory: &Path,
    kind: FileKind,
    check_bytes: u64,
) -> Result<(), StoreError> {
    if kind == FileKind::Consensus {
        return check_vote_store(directory).map(drop);
    }
    let names = written_files(directory, kind)?;
    let is_small = names.iter().map(|name| size(directory, *name)).sum::<u64>() <= check_bytes;
    for name in names.into_iter().filter(|name| is_small || size(directory, *name) == 0) {
        match size(directory, name) <= STREAMED_BYTES {
            true => pages::check_small(&name.path_in(directory))?,
            false => _ = pages::check(&name.path_in(directory), &mut |_| {})?,
        }
    }
    Ok(())
}

/// Checks the pages of the vote store whatever its size, since it determines whether this node may vote. A stale page
/// that lacks a vote may show only in the count of all records. Returns the keys whose checksums (seals) are broken: a
/// damaged vote must prevent the node from voting, but not from starting.
pub(super) fn check_vote_store(directory: &Path) -> Result<Vec<Vec<u8>>, StoreError> {
    let name = written_files(directory, FileKind::Consensus)?.pop();
    name.map_or(Ok(Vec::new()), |name| pages::broken_seals(&name.path_in(directory)))
}

/// An empty file counts as damaged unless the block store is empty too. If both are empty, the file is left out, because
/// the refusal of an empty block store names the likelier cause.
fn written_files(directory: &Path, kind: FileKind) -> Result<Vec<FileName>, StoreError> {
    let is_new =
        size(directory, FileName::first(FileKind::Block)) == 0 && !FileName::has_later_pairs(directory);
    let mut names = existing_files(directory, kind)?;
    names.retain(|name| !is_new || size(directory, *name) > 0);
    Ok(names)
}

fn size(directory: &Path, name: FileName) -> u64 {
    std::fs::metadata(name.path_in(directory)).map_or(0, |found| found.len())
}

impl Ledger {
    /// The checks for the newest file of each store that was too large to be checked before the ledger was opened.
    pub fn unchecked_open_files(&self, check_bytes: u64) -> Vec<PageCheck<'_>> {
        self.large_stores(check_bytes).filter_map(|mut files| files.pop()).map(PageCheck::of).collect()
    }

    /// The closed files of every store that was too large to be checked before the ledger was opened.
    pub fn unchecked_closed_files(&self, check_bytes: u64) -> Vec<&File> {
        self.large_stores(check_bytes).flat_map(|files| files.into_iter().rev().skip(1)).collect()
    }

    /// Returns one list of files, oldest first, for each store that is larger than `check_bytes`.
    fn large_stores(&self, check_bytes: u64) -> impl Iterator<Item = Vec<&File>> {
        let CommittedStores { block, receipts, merkle, .. } = &*self.committed;
        let [block, receipts] =
            [block, receipts].map(|store| store.iter().map(|numbered| &numbered.file).collect());
        let stores = [block, receipts, vec![merkle], vec![self.ids().log().file()]].into_iter();
        stores.filter(move |files| files.iter().map(|file| file.bytes()).sum::<u64>() > check_bytes)
    }
}
