//! A segment: the keys of consecutive blocks, sorted, in a plain file that never changes (`ledger/FORMAT.md`).
//!
//! A key that a segment lacked could be committed twice. So a segment names the log from which it was made, and each
//! of its pages has a checksum.

use std::fs;
use std::io::{self, BufWriter, ErrorKind, Write as _};
use std::ops::{Range, RangeInclusive};
use std::os::unix::fs::FileExt as _;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};

use ledger_types::Hash;
use ledger_types::hash::sha256;

use super::salt::Salt;
use crate::durable::TempFile;
use crate::store::filter::{FilterWriter, Fingerprint, StoredFilter};

const PAGE_BYTES: usize = 4096;
const RECORD_BYTES: usize = size_of::<Record>();
/// The rest of a page is padding and the checksum.
const PAGE_RECORDS: usize = PAGE_BYTES / RECORD_BYTES - 1;
/// The end of the file: identity, number of records, checksum.
const TRAILER_BYTES: usize = Hash::LEN + 8 + 4;
/// The part of a filter that is built in one pass over the segment.
const FILTER_WINDOW_BYTES: usize = 64 << 20;
/// One large sync would delay the votes of a node that uses the same disk.
const PAGES_PER_SYNC: usize = 4096;

/// Where the log has a key: its [short form](Salt::short) in 8 bytes, the height in 5 bytes, and the part in 3.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Record(u128);

impl Record {
    pub(super) fn new(short: u64, height: u64, part: u32) -> Self {
        Self(u128::from(short) << 64 | u128::from(height << 24) | u128::from(part))
    }

    /// All records whose keys begin with one of `shorts`.
    pub(super) fn all_of(shorts: &RangeInclusive<u64>) -> RangeInclusive<Self> {
        Self(u128::from(*shorts.start()) << 64)..=Self(u128::from(*shorts.end()) << 64 | u128::from(u64::MAX))
    }

    pub(super) fn short(self) -> u64 {
        (self.0 >> 64) as u64
    }

    pub(super) fn height(self) -> u64 {
        self.0 as u64 >> 24
    }

    pub(super) fn part(self) -> u32 {
        self.0 as u32 & 0x00ff_ffff
    }
}

/// The blocks that a segment covers, and the chain to which they belong.
#[derive(Clone)]
pub(super) struct Extent {
    pub(super) heights: Range<u64>,
    identity: Hash,
}

impl Extent {
    /// `last` is the ids hash of the last block.
    pub(super) fn new(heights: Range<u64>, last: &Hash, salt: Salt) -> Self {
        Self { identity: sha256(&[b"dgt-segment", &salt.0, &heights.start.to_be_bytes(), &last.0]), heights }
    }

    /// The heights in the name of a segment's file.
    pub(super) fn heights_of(path: &Path) -> Option<Range<u64>> {
        let (first, last) = path.file_name()?.to_str()?.strip_suffix(".segment")?.split_once('-')?;
        Some(first.parse().ok()?..last.parse::<u64>().ok()?.checked_add(1)?).filter(|it| !it.is_empty())
    }

    fn path_in(&self, folder: &Path) -> PathBuf {
        folder.join(format!("{}-{}.segment", self.heights.start, self.heights.end - 1))
    }

    fn seal(&self, page: u64, bytes: &[u8]) -> [u8; 4] {
        let mut hasher = crc32fast::Hasher::new();
        [&self.identity.0[..], &page.to_be_bytes(), bytes].into_iter().for_each(|it| hasher.update(it));
        hasher.finalize().to_be_bytes()
    }
}

pub(super) struct Segment {
    pages: Pages,
    filter: StoredFilter,
    path: PathBuf,
}

/// The file of a segment.
struct Pages {
    file: fs::File,
    extent: Extent,
    records: usize,
    /// The last key of each page, so that a search reads one page.
    fences: Vec<u64>,
    is_damaged: AtomicBool,
}

impl Segment {
    /// `None` unless both files are there, and were made for this extent. The filter may use `cache_bytes` of memory.
    pub(super) fn open(folder: &Path, extent: &Extent, cache_bytes: usize) -> Option<Self> {
        let path = extent.path_in(folder);
        let pages = Pages::open(&path, extent).ok()?;
        let filter = StoredFilter::open(&filter_of(&path), extent.identity, cache_bytes)?;
        Some(Self { pages, filter, path })
    }

    /// Writes a segment and its filter. `records` must ascend.
    pub(super) fn create(
        folder: &Path,
        extent: &Extent,
        records: impl Iterator<Item = io::Result<Record>>,
        cache_bytes: usize,
        go_on: &dyn Fn() -> bool,
    ) -> io::Result<Self> {
        let path = extent.path_in(folder);
        Pages::write(&path, extent, records, go_on)?;
        let pages = Pages::open(&path, extent)?;
        let filter =
            FilterWriter::create(&filter_of(&path), extent.identity, pages.records, FILTER_WINDOW_BYTES)?;
        let mut next_pass = Some(filter);
        while let Some(mut filter) = next_pass {
            for page in 0..pages.fences.len() {
                if page.is_multiple_of(PAGES_PER_SYNC) {
                    unless_stopped(go_on)?;
                }
                pages.read(page)?.into_iter().for_each(|record| filter.add(fingerprint(record.short())));
            }
            next_pass = filter.end_pass()?;
        }
        Self::open(folder, extent, cache_bytes).ok_or_else(|| ErrorKind::InvalidData.into())
    }

    /// The disk space for a segment of so many records, with its filter.
    pub(super) fn bytes_for(records: usize) -> u64 {
        records as u64 * (RECORD_BYTES as u64 + 4)
    }

    pub(super) fn heights(&self) -> &Range<u64> {
        &self.pages.extent.heights
    }

    pub(super) fn len(&self) -> usize {
        self.pages.records
    }

    pub(super) fn files(&self) -> [PathBuf; 2] {
        [self.path.clone(), filter_of(&self.path)]
    }

    pub(super) fn filter(&self) -> &StoredFilter {
        &self.filter
    }

    /// Whether damage has been found so far.
    pub(super) fn is_damaged(&self) -> bool {
        self.pages.is_damaged.load(Ordering::Relaxed) || self.filter.is_damaged()
    }

    /// Up to `limit` records of a range.
    pub(super) fn range(&self, range: &RangeInclusive<Record>, limit: usize) -> io::Result<Vec<Record>> {
        let fences = &self.pages.fences;
        let mut found = Vec::new();
        let first = fences.partition_point(|last| *last < range.start().short());
        for (page, last) in fences.iter().enumerate().skip(first) {
            found.extend(self.pages.read(page)?.into_iter().filter(|record| range.contains(record)));
            if *last > range.end().short() || found.len() >= limit {
                break;
            }
        }
        found.truncate(limit);
        Ok(found)
    }

    /// All records, ascending.
    pub(super) fn records(&self) -> impl Iterator<Item = io::Result<Record>> {
        (0..self.pages.fences.len()).flat_map(|page| {
            let (records, error) =
                self.pages.read(page).map_or_else(|it| (Vec::new(), Some(it)), |it| (it, None));
            records.into_iter().map(Ok).chain(error.map(Err))
        })
    }
}

impl Pages {
    fn open(path: &Path, extent: &Extent) -> io::Result<Self> {
        let file = fs::File::open(path)?;
        let invalid = || io::Error::from(ErrorKind::InvalidData);
        let pages = file.metadata()?.len().checked_sub(TRAILER_BYTES as u64).ok_or_else(invalid)?;
        let pages = pages as usize / (PAGE_BYTES + 8);
        let mut end = vec![0; pages * 8 + TRAILER_BYTES];
        file.read_exact_at(&mut end, (pages * PAGE_BYTES) as u64)?;
        let (fences, trailer) = end.split_at(pages * 8);
        let fences: Vec<u64> = fences.as_chunks().0.iter().copied().map(u64::from_be_bytes).collect();
        let records = u64::from_be_bytes(std::array::from_fn(|at| trailer[Hash::LEN + at])) as usize;
        if Self::end(extent, &fences, records) != end || records.div_ceil(PAGE_RECORDS) != pages {
            return Err(invalid());
        }
        Ok(Self { file, extent: extent.clone(), records, fences, is_damaged: AtomicBool::new(false) })
    }

    fn write(
        path: &Path,
        extent: &Extent,
        mut records: impl Iterator<Item = io::Result<Record>>,
        go_on: &dyn Fn() -> bool,
    ) -> io::Result<()> {
        let mut file = BufWriter::with_capacity(64 * PAGE_BYTES, TempFile::create(path, 0o600)?);
        let (mut fences, mut count) = (Vec::new(), 0);
        loop {
            let next: Vec<Record> = records.by_ref().take(PAGE_RECORDS).collect::<io::Result<_>>()?;
            let Some(last) = next.last() else { break };
            let mut page = [0; PAGE_BYTES - 4];
            page.as_chunks_mut().0.iter_mut().zip(&next).for_each(|(slot, it)| *slot = it.0.to_be_bytes());
            file.write_all(&page)?;
            file.write_all(&extent.seal(fences.len() as u64, &page))?;
            fences.push(last.short());
            count += next.len();
            if fences.len().is_multiple_of(PAGES_PER_SYNC) {
                unless_stopped(go_on)?;
                file.get_ref().sync()?;
            }
        }
        file.write_all(&Self::end(extent, &fences, count))?;
        file.into_inner()?.publish()
    }

    /// What follows the pages.
    fn end(extent: &Extent, fences: &[u64], records: usize) -> Vec<u8> {
        let mut end: Vec<u8> = fences.iter().flat_map(|fence| fence.to_be_bytes()).collect();
        end.extend(extent.identity.0.into_iter().chain((records as u64).to_be_bytes()));
        end.extend(extent.seal(fences.len() as u64, &end));
        end
    }

    fn read(&self, page: usize) -> io::Result<Vec<Record>> {
        let mut sealed = [0; PAGE_BYTES];
        let read = self.file.read_exact_at(&mut sealed, (page * PAGE_BYTES) as u64);
        let (bytes, seal) = sealed.split_at(PAGE_BYTES - 4);
        if read.is_err() || seal != self.extent.seal(page as u64, bytes) {
            self.is_damaged.store(true, Ordering::Relaxed);
            return Err(io::Error::new(ErrorKind::InvalidData, format!("page {page} is damaged")));
        }
        let records = bytes.as_chunks().0.iter().take(self.records - page * PAGE_RECORDS);
        Ok(records.map(|record| Record(u128::from_be_bytes(*record))).collect())
    }
}

pub(super) fn fingerprint(short: u64) -> Fingerprint {
    Fingerprint::of(&short.to_be_bytes())
}

fn filter_of(segment: &Path) -> PathBuf {
    segment.with_extension("filter")
}

fn unless_stopped(go_on: &dyn Fn() -> bool) -> io::Result<()> {
    if go_on() { Ok(()) } else { Err(io::Error::other("stopped")) }
}
