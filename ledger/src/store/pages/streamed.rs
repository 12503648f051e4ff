//! Reads a file from its beginning to its end, just ahead of a walk.
//!
//! A start waits for the checks of the vote store and of the small stores. Their records are mostly appended, so a walk
//! moves through the file in about its order, and needs every page. Nothing else of the node uses the disk yet. So
//! unlike [`super::read_ahead`], this need not know which pages come next, and its requests can be as large as the disk
//! allows. The system keeps the pages until the walk asks for them.

use std::cell::Cell;
use std::io;

use super::PageSource;

const CHUNK_BYTES: u64 = 16 << 20;
/// A page that is further ahead, such as the tree's root, is read by itself.
const NEAR_BYTES: u64 = 2 * CHUNK_BYTES;

pub(super) struct Streamed<S> {
    source: S,
    /// The same file, opened once more. The system watches each opening for sequential reads, and after any other read
    /// it begins again with small requests.
    stream: S,
    /// All bytes before this were read once.
    frontier: Cell<u64>,
}

impl<S> Streamed<S> {
    pub(super) fn new(source: S, stream: S) -> Self {
        Self { source, stream, frontier: Cell::new(0) }
    }
}

impl<S: PageSource> PageSource for Streamed<S> {
    fn len(&self) -> io::Result<u64> {
        self.source.len()
    }

    fn read_exact_at(&self, buffer: &mut [u8], offset: u64) -> io::Result<()> {
        let end = offset.saturating_add(buffer.len() as u64);
        while (1..=NEAR_BYTES).contains(&end.saturating_sub(self.frontier.get())) {
            let start = self.frontier.replace(self.frontier.get() + CHUNK_BYTES);
            let bytes = CHUNK_BYTES.min(self.len()?.saturating_sub(start));
            // The cause of a failure may be a page that nobody needs.
            let _ = self.stream.read_exact_at(&mut vec![0; bytes as usize], start);
        }
        self.source.read_exact_at(buffer, offset)
    }
}
