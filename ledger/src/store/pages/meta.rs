//! The two meta pages. Transaction N writes meta page `N % 2`, so the other one stays intact during the write.

use super::image::Image;
use super::page::{HEADER, META_PAGES, RawPage, word16, word32, word64};
use crate::store::StoreError;
use crate::store::newer_lmdb::{self, MAGIC};

const DATA_VERSION: u32 = 1;
/// The page flag of meta pages.
const META: u16 = 0x08;
/// The root page number that marks an empty tree.
const NO_PAGE: u64 = u64::MAX;
/// The number of meaningful bytes in a meta page.
const BYTES: usize = 152;
/// The page sizes that LMDB supports.
const PAGE_SIZES: std::ops::RangeInclusive<u32> = 512..=0x8000;
/// The expected flags of the free list: only the flag for integer keys. LMDB also stores the environment's
/// `MDB_NOSUBDIR` flag in the same field.
const FREE_FLAGS: u16 = 0x08;
const NO_SUB_DIR: u16 = 0x4000;

/// A meta page's description of a tree.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Described {
    pub(super) depth: u16,
    pub(super) branch_pages: u64,
    pub(super) leaf_pages: u64,
    pub(super) overflow_pages: u64,
    pub(super) entries: u64,
    /// `None` for an empty tree.
    pub(super) root: Option<u64>,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Meta {
    pub(super) free: Described,
    pub(super) records: Described,
    pub(super) last_page: u64,
    pub(super) transaction: u64,
}

/// One state of the file, together with the meta page that describes that state.
#[derive(Clone, Copy)]
pub(super) struct FileState {
    pub(super) meta: Meta,
    pub(super) page: u64,
    /// Whether the other meta page belongs to the previous transaction and shows an empty database.
    pub(super) follows_empty: bool,
}

/// Reads the file's state as of the LMDB transaction `transaction`, or its newest state if `transaction` is `None`.
pub(super) fn snapshot(image: &mut Image<'_>, transaction: Option<u64>) -> Result<FileState, StoreError> {
    let first = RawPage::new(image.bytes(0, 0, BYTES)?);
    if newer_lmdb::wrote(first.bytes()) {
        return Err(StoreError::NewerLmdb { file: image.name().to_owned() });
    }
    let page_size = word32(first.bytes(), 40);
    if !PAGE_SIZES.contains(&page_size) || !page_size.is_power_of_two() {
        return Err(image.damaged(0, format!("invalid page size {page_size}")));
    }
    image.set_page_size(page_size as usize);
    let read = |number: u64| {
        let page = image.page(number)?;
        parse(&page, page_size).map_err(|reason| image.damaged(number, reason))
    };
    let metas = [read(0)?, read(1)?];
    let [even, odd] = metas.map(|meta| meta.transaction);
    // Both transaction ids are 0 in a file that has never been written to.
    let is_pair = even.is_multiple_of(2) && (odd % 2 == 1 || odd == 0) && even.abs_diff(odd) <= 1;
    if !is_pair && transaction.is_none() {
        return Err(image.damaged(0, format!("transactions {even} and {odd} are not consecutive")));
    }
    let wanted = transaction.unwrap_or(even.max(odd));
    // If the two meta pages have the same transaction id, LMDB uses the first.
    let found = (0..META_PAGES).zip(metas).find(|(_, meta)| meta.transaction == wanted);
    let (page, meta) =
        found.ok_or_else(|| image.damaged(0, format!("no meta page has transaction {wanted}")))?;
    let before = metas[(page ^ 1) as usize];
    let follows_empty = before.transaction.checked_add(1) == Some(wanted) && before.records.root.is_none();
    Ok(FileState { meta, page, follows_empty })
}

fn parse(page: &RawPage, page_size: u32) -> Result<Meta, &'static str> {
    let bytes = page.bytes();
    let free_flags = word16(bytes, 44);
    let record_flags = word16(bytes, 92);
    let last_page = word64(bytes, 136);
    let rules = [
        (page.flags() == META, "not a meta page"),
        (word32(bytes, HEADER) == MAGIC, "not an LMDB file"),
        (word32(bytes, 20) == DATA_VERSION, "unsupported LMDB data version"),
        (word64(bytes, 24) == 0, "the file requests a fixed map address"),
        (word32(bytes, 40) == page_size, "the meta pages have different page sizes"),
        (free_flags & !NO_SUB_DIR == FREE_FLAGS, "the free list has invalid flags"),
        (word32(bytes, 88) == 0 && record_flags == 0, "the main database has unexpected flags"),
        (word64(bytes, 32) / u64::from(page_size) > last_page, "the map is too small to hold all pages"),
    ];
    if let Some((_, reason)) = rules.iter().find(|(holds, _)| !holds) {
        return Err(reason);
    }
    Ok(Meta {
        free: describe(bytes, 40)?,
        records: describe(bytes, 88)?,
        last_page,
        transaction: word64(bytes, 144),
    })
}

fn describe(bytes: &[u8], at: usize) -> Result<Described, &'static str> {
    let root = word64(bytes, at + 40);
    let described = Described {
        depth: word16(bytes, at + 6),
        branch_pages: word64(bytes, at + 8),
        leaf_pages: word64(bytes, at + 16),
        overflow_pages: word64(bytes, at + 24),
        entries: word64(bytes, at + 32),
        root: (root != NO_PAGE).then_some(root),
    };
    let counts = [described.branch_pages, described.leaf_pages, described.overflow_pages, described.entries];
    match described.root {
        None if described.depth != 0 || counts != [0; 4] => Err("an empty tree has pages"),
        Some(_) if described.depth == 0 => Err("a non-empty tree has depth 0"),
        _ => Ok(described),
    }
}
