//! Reads the pages of a file and tracks which of them are in use.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::io;

use super::page::{META_PAGES, RawPage};
use super::read_ahead::requests;
use crate::store::StoreError;

/// Anything that can be read like a file.
pub trait PageSource {
    fn len(&self) -> io::Result<u64>;

    fn is_empty(&self) -> io::Result<bool> {
        Ok(self.len()? == 0)
    }

    /// Fills `buffer` with the bytes starting at `offset`. Fails if the source is too short.
    fn read_exact_at(&self, buffer: &mut [u8], offset: u64) -> io::Result<()>;
}

impl PageSource for std::fs::File {
    fn len(&self) -> io::Result<u64> {
        Ok(self.metadata()?.len())
    }

    fn read_exact_at(&self, buffer: &mut [u8], offset: u64) -> io::Result<()> {
        std::os::unix::fs::FileExt::read_exact_at(self, buffer, offset)
    }
}

impl PageSource for Vec<u8> {
    fn len(&self) -> io::Result<u64> {
        Ok(self.as_slice().len() as u64)
    }

    fn read_exact_at(&self, buffer: &mut [u8], offset: u64) -> io::Result<()> {
        let start = usize::try_from(offset).ok();
        let found = start.and_then(|start| self.get(start..start.checked_add(buffer.len())?));
        buffer.copy_from_slice(found.ok_or(io::ErrorKind::UnexpectedEof)?);
        Ok(())
    }
}

/// A view of a file as a sequence of pages.
pub(super) struct Image<'a> {
    name: &'a str,
    source: &'a dyn PageSource,
    bytes: u64,
    page_size: usize,
    /// The pages that were read ahead, until they are asked for.
    ahead: RefCell<BTreeMap<u64, RawPage>>,
}

impl<'a> Image<'a> {
    /// Creates an image with a page size of 0. The real size is unknown until the first meta page has been read.
    pub(super) fn new(name: &'a str, source: &'a dyn PageSource) -> Result<Self, StoreError> {
        let bytes = source.len().map_err(|error| unreadable(name, error))?;
        Ok(Self { name, source, bytes, page_size: 0, ahead: RefCell::default() })
    }

    pub(super) fn with_pages_of(
        name: &'a str,
        source: &'a dyn PageSource,
        page_size: usize,
    ) -> Result<Self, StoreError> {
        Ok(Self { page_size, ..Self::new(name, source)? })
    }

    pub(super) fn set_page_size(&mut self, page_size: usize) {
        self.page_size = page_size;
    }

    pub(super) fn name(&self) -> &str {
        self.name
    }

    pub(super) fn page_size(&self) -> usize {
        self.page_size
    }

    /// The number of whole pages.
    pub(super) fn pages(&self) -> u64 {
        self.bytes / self.page_size as u64
    }

    /// Reads `len` bytes at `offset`. `page` is the page number to report in errors.
    pub(super) fn bytes(&self, page: u64, offset: u64, len: usize) -> Result<Vec<u8>, StoreError> {
        if offset.checked_add(len as u64).is_none_or(|end| end > self.bytes) {
            return Err(self.damaged(page, "it extends past the end of the file"));
        }
        let mut buffer = vec![0; len];
        self.source.read_exact_at(&mut buffer, offset).map_err(|error| unreadable(self.name, error))?;
        Ok(buffer)
    }

    /// Reads a page and checks that the page number in its header is `number`.
    pub(super) fn page(&self, number: u64) -> Result<RawPage, StoreError> {
        if number >= self.pages() {
            return Err(self.damaged(number, "it extends past the end of the file"));
        }
        let page = match self.ahead.borrow_mut().remove(&number) {
            Some(page) => page,
            None => RawPage::new(self.bytes(number, number * self.page_size as u64, self.page_size)?),
        };
        if page.number() != number {
            return Err(
                self.damaged(number, format!("its header has the wrong page number, {}", page.number()))
            );
        }
        Ok(page)
    }

    /// Reads pages that will soon be asked for, in few requests, and forgets those that were read ahead before.
    pub(super) fn read_ahead(&self, pages: &[u64]) {
        let mut ahead = self.ahead.borrow_mut();
        ahead.clear();
        self.read_coalesced(pages, |number, page| _ = ahead.insert(number, RawPage::new(page.to_vec())));
    }

    /// Like [`Self::read_ahead`], but leaves it to the system to keep the pages.
    pub(super) fn warm(&self, pages: &[u64]) {
        self.read_coalesced(pages, |_, _| {});
    }

    /// A request that fails is ignored. The cause may be a page that nobody needs, and each of the others is read again.
    fn read_coalesced(&self, pages: &[u64], mut found: impl FnMut(u64, &[u8])) {
        let mut pages: Vec<u64> = pages.iter().copied().filter(|page| *page < self.pages()).collect();
        pages.sort_unstable();
        let mut buffer = Vec::new();
        for request in requests(&pages, self.page_size) {
            buffer.resize((request.end - request.start) as usize * self.page_size, 0);
            if self.source.read_exact_at(&mut buffer, request.start * self.page_size as u64).is_ok() {
                let read = request.zip(buffer.chunks_exact(self.page_size));
                let wanted = read.filter(|(number, _)| pages.binary_search(number).is_ok());
                wanted.for_each(|(number, page)| found(number, page));
            }
        }
    }

    pub(super) fn damaged(&self, page: u64, reason: impl std::fmt::Display) -> StoreError {
        StoreError::DamagedPage { file: self.name.to_owned(), page, reason: reason.to_string() }
    }
}

pub(super) fn unreadable(file: &str, error: io::Error) -> StoreError {
    StoreError::Failed { file: file.to_owned(), operation: "reading pages", source: error.into() }
}

/// A bitmap of the pages that are in use.
pub(super) struct Used {
    words: Vec<u64>,
    last_page: u64,
}

impl Used {
    pub(super) fn new(image: &Image<'_>, last_page: u64, meta_page: u64) -> Result<Self, StoreError> {
        // Check that `last_page` is plausible. Free pages may be past the end of the file, but each takes 8 bytes in
        // the free list, so the file's size limits how many there can be.
        let most = image.pages().saturating_add(image.bytes / 8);
        if last_page < META_PAGES - 1 || last_page > most {
            return Err(
                image.damaged(meta_page, format!("its last page number, {last_page}, is out of range"))
            );
        }
        let words =
            usize::try_from(last_page / 64 + 1).map_err(|_| image.damaged(meta_page, "too many pages"))?;
        let mut used = Self { words: vec![0; words], last_page };
        used.words[0] = (1 << META_PAGES) - 1;
        Ok(used)
    }

    /// Marks a page as used. `from` is the page that refers to it.
    pub(super) fn take(&mut self, image: &Image<'_>, page: u64, from: u64) -> Result<(), StoreError> {
        if page < META_PAGES || page > self.last_page {
            return Err(image.damaged(
                from,
                format!("it refers to page {page}, outside the valid range 2 to {}", self.last_page),
            ));
        }
        let bit = 1u64 << (page % 64);
        let word = usize::try_from(page / 64).ok().and_then(|at| self.words.get_mut(at));
        match word {
            Some(word) if *word & bit == 0 => *word |= bit,
            _ => {
                return Err(
                    image.damaged(page, format!("it is referenced twice, the second time by page {from}"))
                );
            }
        }
        Ok(())
    }

    pub(super) fn first_unused(&self) -> Option<u64> {
        let first = (0..)
            .zip(&self.words)
            .find_map(|(at, word)| (*word != u64::MAX).then(|| 64 * at + u64::from(word.trailing_ones())));
        first.filter(|page| *page <= self.last_page)
    }
}
