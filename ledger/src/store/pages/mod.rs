//! Checks the pages of an LMDB file without using the LMDB library.
//!
//! LMDB trusts its file: it follows any page number into its memory map, so one bad byte can crash the process. This
//! check trusts nothing. It uses ordinary reads and checks every number before using it, and its memory use is bounded
//! by the size of the file. A bad page causes an error that names the page, never a crash, so the check does not need
//! to run in a child process.
//!
//! It checks the newest state of the file:
//!
//! - Both meta pages are valid.
//! - Every page is used exactly once: by the records, by the free list, or as a free page.
//! - Every page has the right page number and kind, and valid bounds. Its nodes fill it without gaps or overlaps.
//! - Keys ascend, within pages and between them.
//! - The depth and all counts match the meta page.
//!
//! The format is that of LMDB 0.9 (data version 1) on 64-bit little-endian machines.

mod allowance;
mod image;
mod leaves;
mod live;
mod meta;
mod page;
mod read_ahead;
mod scan;
mod streamed;
#[cfg(test)]
mod tests;
mod tree;

use std::path::Path;

pub use self::allowance::PageCheck;
pub use self::image::PageSource;
use self::image::{Image, Used};
pub use self::live::HeldFile;
use self::meta::FileState;
use self::streamed::Streamed;
pub use self::tree::Visit;
use self::tree::{KeyOrder, Tree};
use super::schema;
use super::{FileKind, StoreError, existing_files, seal};
use crate::progress::ProgressLog;

/// The page counts of an intact file. Every page except the meta pages is counted in exactly one of `records`,
/// `free_list` and `free`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct PageCount {
    pub page_size: u64,
    /// The total number of pages, including the meta pages and any free pages past the end of the file.
    pub all: u64,
    /// The number of pages that hold records: branch, leaf and overflow pages.
    pub records: u64,
    /// The number of pages that hold the free list.
    pub free_list: u64,
    pub free: u64,
    pub entries: u64,
}

/// Checks the pages and seals (record checksums) of a file that is not being written to. Calls `progress` with the size
/// of each record. Stops at the first error.
pub fn check(path: &Path, progress: &mut dyn FnMut(u64)) -> Result<PageCount, StoreError> {
    let (name, file) = open(path)?;
    let mut check_seal = check_seals(&name);
    Pages::of(&name, &file, None)?.walk(&mut |page, key, stored| {
        progress((key.len() + stored.len()) as u64);
        check_seal(page, key, stored)
    })
}

/// Checks a file's pages, but not its seals. Nothing may write to the file during the check.
pub fn check_structure(path: &Path) -> Result<PageCount, StoreError> {
    let (name, file) = open(path)?;
    Pages::of(&name, &file, None)?.walk(&mut |_, _, _| Ok(()))
}

/// Like [`check`], for a file that fits into memory.
pub(crate) fn check_small(path: &Path) -> Result<(), StoreError> {
    let (name, file) = open_streamed(path)?;
    Pages::of(&name, &file, None)?.walk(&mut check_seals(&name)).map(drop)
}

/// Like [`check_structure`], for the vote store. In the same pass, it finds the keys whose seals are broken.
pub(crate) fn broken_seals(path: &Path) -> Result<Vec<Vec<u8>>, StoreError> {
    let (name, file) = open_streamed(path)?;
    let pages = Pages::of(&name, &file, None)?;
    let mut progress = ProgressLog::begin("checking the vote store", pages.snapshot.meta.records.entries);
    let (mut broken, mut records) = (Vec::new(), 0u64);
    pages.walk(&mut |_, key, stored| {
        if seal::open(key, stored).is_none() {
            broken.push(key.to_vec());
        }
        records += 1;
        progress.reach(records);
        Ok(())
    })?;
    Ok(broken)
}

/// Checks that a file is not truncated: reading a mapped page beyond its end would kill the process.
pub(crate) fn check_length(path: &Path) -> Result<(), StoreError> {
    let (name, file) = open(path)?;
    let pages = Pages::of(&name, &file, None)?;
    // The file may be shorter than its meta page says, provided that all missing pages are free. Only the full check
    // can confirm this.
    if pages.snapshot.meta.last_page >= pages.image.pages() {
        pages.walk(&mut |_, _, _| Ok(()))?;
    }
    Ok(())
}

/// Whether a file has no records. Reads only its meta pages.
pub(crate) fn is_empty(path: &Path) -> Result<bool, StoreError> {
    let (name, file) = open(path)?;
    if file.is_empty().map_err(|error| image::unreadable(&name, error))? {
        return Ok(true);
    }
    Ok(Pages::of(&name, &file, None)?.snapshot.meta.records.entries == 0)
}

/// The format version of a file that a node may be writing. `None` if it cannot be read at this moment.
pub(crate) fn format_of(path: &Path) -> Option<u32> {
    let (name, file) = open(path).ok()?;
    let mut format = None;
    // The meta record is the first.
    let _ = Pages::of(&name, &file, None).ok()?.walk(&mut |_, _, meta| {
        format = schema::format_in(meta);
        Err(StoreError::Abandoned)
    });
    format
}

/// Whether the original DGT has written this file. Reads no further than the first record.
pub fn is_of_original_dgt(path: &Path) -> bool {
    let Ok((name, file)) = open(path) else { return false };
    let walked =
        Pages::of(&name, &file, None).and_then(|pages| pages.walk(&mut |_, _, _| Err(StoreError::Abandoned)));
    matches!(walked, Err(StoreError::OriginalDgt { .. }))
}

/// Like [`check_structure`], for all files of these stores.
pub(crate) fn check_stores(directory: &Path, kinds: &[FileKind]) -> Result<(), StoreError> {
    for kind in kinds {
        for name in existing_files(directory, *kind)? {
            check_structure(&name.path_in(directory))?;
        }
    }
    Ok(())
}

/// Opens a file. Also returns the file name to use in errors.
fn open(path: &Path) -> Result<(String, std::fs::File), StoreError> {
    let name = super::env::file_name(path);
    match std::fs::File::open(path) {
        Ok(file) => Ok((name, file)),
        Err(error) => Err(image::unreadable(&name, error)),
    }
}

fn open_streamed(path: &Path) -> Result<(String, Streamed<std::fs::File>), StoreError> {
    let (name, file) = open(path)?;
    let (_, stream) = open(path)?;
    Ok((name, Streamed::new(file, stream)))
}

/// The pages of a file as of one transaction, ready to be checked.
pub struct Pages<'a> {
    image: Image<'a>,
    snapshot: FileState,
}

impl<'a> Pages<'a> {
    /// Reads the meta pages and selects the state written by `transaction`, or the newest state if it is `None`. If the
    /// file may be written concurrently, pass the id of an open read transaction. Fails if that transaction's meta page
    /// has been overwritten.
    pub fn of(
        name: &'a str,
        source: &'a dyn PageSource,
        transaction: Option<u64>,
    ) -> Result<Self, StoreError> {
        let mut image = Image::new(name, source)?;
        let snapshot = meta::snapshot(&mut image, transaction)?;
        Ok(Self { image, snapshot })
    }

    /// Checks all pages and calls `visit` for each record, in key order. Each value still includes its seal (checksum),
    /// which is not verified.
    pub fn walk(self, visit: &mut Visit<'_>) -> Result<PageCount, StoreError> {
        let image = &self.image;
        let FileState { meta, page: meta_page, follows_empty } = self.snapshot;
        let mut used = Used::new(image, meta.last_page, meta_page)?;
        let mut free = FreeList { image, newest: None, pages: Vec::new() };
        let free_list = Tree::new(image, &meta.free, KeyOrder::Integer).walk(
            &mut used,
            meta_page,
            &mut |page, key, value| free.take(page, key, value),
        )?;
        free.check_newest(meta.transaction, follows_empty, meta_page)?;
        for (page, number) in &free.pages {
            used.take(image, *number, *page)?;
        }
        let records = Tree::new(image, &meta.records, KeyOrder::Bytes).walk(&mut used, meta_page, visit)?;
        if let Some(left) = used.first_unused() {
            return Err(image.damaged(left, "it is neither in use nor free"));
        }
        Ok(PageCount {
            page_size: image.page_size() as u64,
            all: meta.last_page + 1,
            records: records.pages(),
            free_list: free_list.pages(),
            free: free.pages.len() as u64,
            entries: records.entries,
        })
    }
}

/// Returns a visitor that checks seals. If the file has an unsupported format version, the visitor checks nothing,
/// since opening the file will fail anyway.
fn check_seals(name: &str) -> impl FnMut(u64, &[u8], &[u8]) -> Result<(), StoreError> + use<> {
    let name = name.to_owned();
    let mut is_sealed = false;
    move |page, key, stored| {
        if key == schema::META {
            is_sealed = schema::is_of_this_format(stored);
        } else if is_sealed {
            unsealed(&name, page, key, stored)?;
        }
        Ok(())
    }
}

/// Checks the seal of a record in a page, and returns the value without it.
fn unsealed<'v>(file: &str, page: u64, key: &[u8], stored: &'v [u8]) -> Result<&'v [u8], StoreError> {
    seal::open(key, stored).ok_or_else(|| {
        let record = data_encoding::HEXLOWER.encode(key);
        StoreError::damaged(file, record, format!("{} (page {page})", seal::BROKEN))
    })
}

/// The free list in one version of the file. It maps each LMDB transaction to the pages that the transaction freed.
struct FreeList<'a> {
    image: &'a Image<'a>,
    /// The last LMDB transaction that freed a page.
    newest: Option<u64>,
    /// One pair per free page: the number of the free-list page that lists it, and the number of the free page itself.
    pages: Vec<(u64, u64)>,
}

impl FreeList<'_> {
    fn take(&mut self, page: u64, key: &[u8], value: &[u8]) -> Result<(), StoreError> {
        self.newest = key.try_into().ok().map(u64::from_le_bytes);
        let mut words = value.as_chunks().0.iter().map(|word| u64::from_le_bytes(*word));
        let count = words.next().and_then(|count| usize::try_from(count).ok());
        let Some(count) = count.filter(|count| *count <= words.len()) else {
            return Err(self.image.damaged(page, "a free-list record is too short for its page count"));
        };
        let mut above = u64::MAX;
        for number in words.take(count) {
            if number >= above {
                return Err(self.image.damaged(page, "the free list is not in order"));
            }
            above = number;
            self.pages.push((page, number));
        }
        Ok(())
    }

    /// Checks that `transaction` is the newest transaction in the free list. This holds in an intact file, because
    /// every transaction frees the previous root page, if there was one. The check catches a corrupted transaction id
    /// that makes the older meta page look like the newer one.
    fn check_newest(&self, transaction: u64, follows_empty: bool, meta_page: u64) -> Result<(), StoreError> {
        let frees_nothing = transaction <= 1 || follows_empty;
        match self.newest {
            Some(newest) if newest == transaction => Ok(()),
            newest if frees_nothing && newest.is_none_or(|newest| newest < transaction) => Ok(()),
            _ => Err(self.image.damaged(meta_page, "its transaction is not the last one that freed pages")),
        }
    }
}
