//! The bodies that a query has got from the node. They come in pages of neighbouring rows and stay until the query ends,
//! so the number of requests hardly depends on the order in which it reads the rows.

use std::collections::BTreeMap;
use std::ops::Bound::{Excluded, Unbounded};
use std::ops::RangeInclusive;
use std::sync::Arc;
use std::sync::atomic::AtomicUsize;
use std::sync::atomic::Ordering::Relaxed;

use ledger_types::{Address, Hash};
use serde::{Deserialize, Serialize};

/// A page of this size takes about as long as a request does anyway.
const LEAST_PAGE_BYTES: usize = 32 << 10;
const KEY_BYTES: usize = Address::LEN + size_of::<Hash>();
const HEAD_BYTES: usize = KEY_BYTES + size_of::<u32>();

/// A row and its commitment.
pub(super) type Version = (Address, Hash);

#[derive(Clone, Debug, Serialize, Deserialize)]
pub enum BodyRequest {
    /// The body of a row, and about so many bytes of its neighbours' within `gap`, as far as the node has them at hand.
    Around { height: u64, row: (Address, Hash), gap: RangeInclusive<Address>, bytes: usize },
    /// The bodies of these rows, which may be only on other nodes.
    Rows { height: u64, rows: Vec<(Address, Hash)> },
}

pub struct BodySource {
    /// Returns the bytes of a [`BodyPage`]. `None` fails the query.
    pub ask: Box<dyn FnMut(BodyRequest) -> Option<Vec<u8>> + Send>,
    /// How much of the answers is kept.
    pub memory_bytes: usize,
}

/// The first and the last address that it spans, and then in any order: an address, a commitment, a size and a body.
pub struct BodyPage(Vec<u8>);

impl BodyPage {
    pub fn new(rows: &RangeInclusive<Address>) -> Self {
        Self([rows.start().0, rows.end().0].concat())
    }

    pub fn add(&mut self, row: &Address, commitment: &Hash, body: &[u8]) {
        for part in [&row.0[..], &commitment.0, &(body.len() as u32).to_be_bytes(), body] {
            self.0.extend_from_slice(part);
        }
    }

    pub fn as_bytes(&self) -> &[u8] {
        &self.0
    }
}

/// A page that can be searched.
struct Page {
    rows: RangeInclusive<Address>,
    bytes: Vec<u8>,
    /// Where each record begins and ends, in the order of their rows.
    records: Vec<(usize, usize)>,
    /// The record that was found last. Most queries want its neighbour next.
    last: AtomicUsize,
}

impl Page {
    fn parse(bytes: Vec<u8>) -> Option<Self> {
        let (first, rest) = bytes.split_first_chunk()?;
        let rows = Address(*first)..=Address(*rest.first_chunk()?);
        let (mut records, mut start) = (Vec::new(), 2 * Address::LEN);
        while start < bytes.len() {
            let size = u32::from_be_bytes(*bytes.get(start + KEY_BYTES..)?.first_chunk()?);
            let end = Some(start + HEAD_BYTES + size as usize).filter(|end| *end <= bytes.len())?;
            records.push((start, end));
            start = end;
        }
        // They come in a few runs, which this kind of sort only merges.
        records.sort_by_key(|(start, _)| &bytes[*start..start + KEY_BYTES]);
        Some(Self { rows, bytes, records, last: AtomicUsize::new(0) })
    }

    fn body(&self, (row, commitment): &Version) -> Option<&[u8]> {
        let mut key = [0; KEY_BYTES];
        key[..Address::LEN].copy_from_slice(&row.0);
        key[Address::LEN..].copy_from_slice(&commitment.0);
        let key_of = |(start, _): &(usize, usize)| &self.bytes[*start..start + KEY_BYTES];
        let last = self.last.load(Relaxed);
        let near = [last + 1, last.wrapping_sub(1)]
            .into_iter()
            .find(|at| self.records.get(*at).is_some_and(|it| key_of(it) == key));
        let found = near.or_else(|| self.records.binary_search_by(|it| key_of(it).cmp(&key)).ok())?;
        self.last.store(found, Relaxed);
        let (start, end) = self.records[found];
        Some(&self.bytes[start + HEAD_BYTES..end])
    }
}

/// How much the node has sent of a container.
#[derive(Clone, Copy, Default)]
pub(super) struct Loaded {
    pub(super) rows: usize,
    pub(super) bytes: usize,
}

pub(super) struct Bodies {
    source: BodySource,
    height: u64,
    /// By their first rows.
    pages: BTreeMap<Address, Arc<Page>>,
    current: Option<Arc<Page>>,
    bytes: usize,
    /// What the pages lacked.
    fetched: Vec<Page>,
    /// How much was read since the last request. The more of the pages a query uses, the larger they become.
    used_bytes: usize,
}

impl Bodies {
    pub(super) fn new(source: BodySource, height: u64) -> Self {
        Self {
            source,
            height,
            pages: BTreeMap::new(),
            current: None,
            bytes: 0,
            fetched: Vec::new(),
            used_bytes: 0,
        }
    }

    pub(super) fn memory_bytes(&self) -> usize {
        self.source.memory_bytes
    }

    /// `None` if the node fails the query, and `Some(None)` if it does not have the body at hand.
    pub(super) fn body(&mut self, row: &Version, loaded: &mut Loaded) -> Option<Option<&[u8]>> {
        if !self.current.as_ref().is_some_and(|page| page.rows.contains(&row.0)) {
            self.current = self.pages.range(..=row.0).next_back().map(|(_, page)| page.clone());
        }
        let below = self.current.as_ref().map(|page| *page.rows.end());
        if below.is_none_or(|last| last < row.0) {
            let above = self.pages.range((Excluded(row.0), Unbounded)).next().map(|(first, _)| *first);
            let gap = below.unwrap_or(Address::ZERO)..=above.unwrap_or(Address([0xff; Address::LEN]));
            let bytes = LEAST_PAGE_BYTES.max(4 * std::mem::take(&mut self.used_bytes));
            let page = self.ask(BodyRequest::Around { height: self.height, row: *row, gap, bytes })?;
            *loaded =
                Loaded { rows: loaded.rows + page.records.len(), bytes: loaded.bytes + page.bytes.len() };
            let size = page.bytes.len() + size_of::<(Address, Page)>() + size_of_val(&page.records[..]);
            if self.bytes + size > self.source.memory_bytes {
                (self.pages, self.bytes) = (BTreeMap::new(), 0);
            }
            self.bytes += size;
            let page = self.current.insert(Arc::new(page));
            self.pages.insert(*page.rows.start(), page.clone());
        }
        let body = self.current.as_deref().into_iter().chain(&self.fetched).find_map(|page| page.body(row));
        self.used_bytes += body.map_or(0, |body| HEAD_BYTES + body.len());
        Some(body)
    }

    /// Asks for bodies that the pages lack. Returns whether any came, or `None` if the node fails the query.
    pub(super) fn fetch(&mut self, rows: Vec<Version>) -> Option<bool> {
        let page = self.ask(BodyRequest::Rows { height: self.height, rows })?;
        let has_any = !page.records.is_empty();
        self.fetched.push(page);
        Some(has_any)
    }

    pub(super) fn fetches(&self) -> usize {
        self.fetched.len()
    }

    fn ask(&mut self, request: BodyRequest) -> Option<Page> {
        Page::parse((self.source.ask)(request)?)
    }
}
