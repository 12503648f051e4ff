//! The filter of a closed file, stored beside it (`ledger/FORMAT.md`).
//!
//! A false negative would let a transaction be committed twice. To prevent this, the header identifies the file that
//! the filter was built from, and each page has a seal: a checksum over the page, its number and the header. A page
//! that cannot be read or does not match its seal is treated as containing every id.

use std::fs;
use std::io::{self, Write as _};
use std::os::unix::fs::FileExt as _;
use std::path::Path;
use std::sync::OnceLock;
use std::sync::atomic::{AtomicBool, Ordering};

use ledger_types::Hash;

use super::bloom::{BLOCK_BITS, BloomBlock, BloomHash, FilterSeed, Fingerprint};
use crate::durable::TempFile;

/// Bits per id, for a false positive rate of about 1 in 5,000. The rate must be low because a lookup checks up to 255
/// filters.
const BITS: usize = 24;
const MAGIC: &[u8; 8] = b"dgt-ids1";
const HEADER_BYTES: usize = MAGIC.len() + 32 + 8 + 8;
const PAGE_BLOCKS: usize = 128;
const PAGE_BYTES: usize = size_of::<FilterPage>();
const SEALED_PAGE_BYTES: usize = PAGE_BYTES + 4;

type FilterPage = [BloomBlock; PAGE_BLOCKS];
const EMPTY_PAGE: FilterPage = [[0; 8]; PAGE_BLOCKS];

struct FilterHeader {
    /// The identity of the closed file.
    identity: Hash,
    pages: usize,
    seed: FilterSeed,
}

impl FilterHeader {
    fn encode(&self) -> Vec<u8> {
        [&MAGIC[..], &self.identity.0, &(self.pages as u64).to_be_bytes(), &self.seed.0.to_be_bytes()]
            .concat()
    }

    fn seal(&self, number: usize, page: &[u8]) -> [u8; 4] {
        let mut hasher = crc32fast::Hasher::new();
        hasher.update(&self.encode());
        hasher.update(&(number as u64).to_be_bytes());
        hasher.update(page);
        hasher.finalize().to_be_bytes()
    }

    /// Returns an id's hash, its page number, and the index of its Bloom block within the page.
    fn locate(&self, id: Fingerprint) -> (BloomHash, usize, usize) {
        let hash = BloomHash::of(id, self.seed);
        let block = hash.block_among(self.pages * PAGE_BLOCKS);
        (hash, block / PAGE_BLOCKS, block % PAGE_BLOCKS)
    }
}

fn offset_of(page: usize) -> u64 {
    (HEADER_BYTES + page * SEALED_PAGE_BYTES) as u64
}

/// An id's hash, and a copy of its Bloom block in one filter.
pub(crate) struct Probe {
    hash: BloomHash,
    block: BloomBlock,
}

impl Probe {
    pub(crate) fn is_positive(&self) -> bool {
        self.hash.is_in(&self.block)
    }
}

pub(crate) struct StoredFilter {
    file: fs::File,
    header: FilterHeader,
    /// Caches the filter's first pages once they have been read. Later pages are read from the file each time.
    cache: Vec<OnceLock<Box<FilterPage>>>,
    is_damaged: AtomicBool,
}

impl StoredFilter {
    /// Opens a filter, reading only its header. Returns `None` unless the filter was built from the file with this
    /// `identity`.
    pub(crate) fn open(path: &Path, identity: Hash, cache_bytes: usize) -> Option<Self> {
        let file = fs::File::open(path).ok()?;
        let mut found = [0; HEADER_BYTES];
        file.read_exact_at(&mut found, 0).ok()?;
        let pages = (file.metadata().ok()?.len() as usize).checked_sub(HEADER_BYTES)? / SEALED_PAGE_BYTES;
        let header =
            FilterHeader { identity, pages, seed: FilterSeed(u64::from_be_bytes(*found.last_chunk()?)) };
        (header.encode() == found).then(|| {
            let cache = vec![OnceLock::new(); pages.min(cache_bytes / PAGE_BYTES)];
            Self { file, header, cache, is_damaged: AtomicBool::new(false) }
        })
    }

    pub(crate) fn cache_bytes(&self) -> usize {
        self.cache.len() * PAGE_BYTES
    }

    /// Whether a damaged page has been found so far.
    pub(crate) fn is_damaged(&self) -> bool {
        self.is_damaged.load(Ordering::Relaxed)
    }

    /// Whether the closed file may contain the id. There are no false negatives.
    pub(crate) fn may_have(&self, id: Fingerprint) -> bool {
        self.probe(id).is_positive()
    }

    /// Fetches the bits for an id, but does not test them. In a large filter they are rarely in the processor's cache.
    /// Whoever probes all filters first lets it wait for them together.
    #[inline]
    pub(crate) fn probe(&self, id: Fingerprint) -> Probe {
        let (hash, page, block) = self.header.locate(id);
        Probe { hash, block: self.with_page(page, |page| page[block]).unwrap_or([u32::MAX; 8]) }
    }

    /// Fills the cache by reading pages sequentially, which is faster than the random reads that lookups cause.
    pub(crate) fn preload(&self, go_on: &dyn Fn() -> bool) {
        for number in (0..self.cache.len()).take_while(|_| go_on()) {
            self.with_page(number, |_| ());
        }
    }

    fn with_page<T>(&self, number: usize, read: impl FnOnce(&FilterPage) -> T) -> Option<T> {
        let slot = self.cache.get(number);
        if let Some(page) = slot.and_then(OnceLock::get) {
            return Some(read(page));
        }
        let page = self.read_page(number)?;
        Some(match slot {
            Some(slot) => read(slot.get_or_init(|| page)),
            None => read(&page),
        })
    }

    #[cold]
    fn read_page(&self, number: usize) -> Option<Box<FilterPage>> {
        let mut sealed = [0; SEALED_PAGE_BYTES];
        let read = self.file.read_exact_at(&mut sealed, offset_of(number));
        let (bytes, seal) = sealed.split_at(PAGE_BYTES);
        if read.is_err() || seal != self.header.seal(number, bytes) {
            self.is_damaged.store(true, Ordering::Relaxed);
            return None;
        }
        let mut page = Box::new(EMPTY_PAGE);
        for (word, bytes) in page.as_flattened_mut().iter_mut().zip(bytes.as_chunks().0) {
            *word = u32::from_be_bytes(*bytes);
        }
        Some(page)
    }
}

/// Writes a filter using a bounded amount of memory. Only one window (a range of pages) is in memory at a time, so the
/// caller must supply all ids again for each window.
pub(crate) struct FilterWriter {
    file: TempFile,
    header: FilterHeader,
    written_pages: usize,
    window: Vec<FilterPage>,
}

impl FilterWriter {
    pub(crate) fn create(path: &Path, identity: Hash, ids: usize, window_bytes: usize) -> io::Result<Self> {
        let pages = ids * BITS / (PAGE_BLOCKS * BLOCK_BITS) + 1;
        let header = FilterHeader { identity, pages, seed: FilterSeed::default() };
        let mut file = TempFile::create(path, 0o600)?;
        file.write_all(&header.encode())?;
        let window = vec![EMPTY_PAGE; (window_bytes / PAGE_BYTES).clamp(1, pages)];
        Ok(Self { file, header, written_pages: 0, window })
    }

    /// The size of the complete file.
    pub(crate) fn bytes(&self) -> u64 {
        offset_of(self.header.pages)
    }

    pub(crate) fn add(&mut self, id: Fingerprint) {
        let (hash, page, block) = self.header.locate(id);
        if let Some(page) = page.checked_sub(self.written_pages).and_then(|at| self.window.get_mut(at)) {
            hash.add_to(&mut page[block]);
        }
    }

    /// Ends a pass; call it once all ids have been added. Publishes the filter if it is complete, and otherwise returns
    /// the writer for another pass.
    pub(crate) fn end_pass(mut self) -> io::Result<Option<Self>> {
        for page in &mut self.window {
            let mut bytes: Vec<u8> = page.as_flattened().iter().flat_map(|word| word.to_be_bytes()).collect();
            bytes.extend(self.header.seal(self.written_pages, &bytes));
            self.file.write_all(&bytes)?;
            self.written_pages += 1;
            *page = EMPTY_PAGE;
        }
        self.window.truncate(self.header.pages - self.written_pages);
        if self.window.is_empty() { self.file.publish().map(|()| None) } else { Ok(Some(self)) }
    }
}

#[cfg(test)]
mod tests;
