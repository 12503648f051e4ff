//! The file of a workbook, as the zip readers see it.

use std::cell::RefCell;
use std::io::{self, Read, Seek, SeekFrom};

/// Lets two zip readers take turns with a file. Each seeks before it reads a part.
pub(super) struct SharedArchive<F>(RefCell<F>);

impl<F> SharedArchive<F> {
    pub(super) fn new(file: F) -> Self {
        Self(RefCell::new(file))
    }
}

impl<F: Read> Read for &SharedArchive<F> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        self.0.borrow_mut().read(buffer)
    }
}

impl<F: Seek> Seek for &SharedArchive<F> {
    fn seek(&mut self, to: SeekFrom) -> io::Result<u64> {
        self.0.borrow_mut().seek(to)
    }
}
