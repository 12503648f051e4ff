//! The file of a workbook, as the zip readers see it.

use std::cell::RefCell;
use std::collections::BTreeSet;
use std::io::{self, Read, Seek, SeekFrom};

use zip::ZipArchive;
use zip::result::ZipResult;

/// Where a part's time stamp is in its own header and in the directory, and its length.
const LOCAL_STAMP: u64 = 10;
const CENTRAL_STAMP: u64 = 12;
const STAMP_BYTES: u64 = 4;

/// Lets two zip readers take turns with a file. Each seeks before it reads a part.
///
/// The time stamps read as zeros. A part's two stamps differ if the clock ticked while some programs wrote it, and
/// `calamine` would then skip the other checks of the part's headers.
pub(super) struct SharedArchive<F> {
    file: RefCell<F>,
    stamps: BTreeSet<u64>,
}

impl<F: Read + Seek> SharedArchive<F> {
    pub(super) fn new(mut file: F) -> ZipResult<Self> {
        let zip = ZipArchive::new(&mut file)?;
        let mut stamps = BTreeSet::new();
        for index in 0..zip.len() {
            let part = zip.by_index_data(index)?;
            stamps.insert(part.header_start().saturating_add(LOCAL_STAMP));
            stamps.insert(part.central_header_start().saturating_add(CENTRAL_STAMP));
        }
        Ok(Self { file: RefCell::new(file), stamps })
    }
}

impl<F: Read + Seek> Read for &SharedArchive<F> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let mut file = self.file.borrow_mut();
        let start = file.stream_position()?;
        let count = file.read(buffer)?;
        let index = |position: u64| position.saturating_sub(start).min(count as u64) as usize;
        for stamp in self.stamps.range(start.saturating_sub(STAMP_BYTES)..start + count as u64) {
            buffer[index(*stamp)..index(stamp.saturating_add(STAMP_BYTES))].fill(0);
        }
        Ok(count)
    }
}

impl<F: Seek> Seek for &SharedArchive<F> {
    fn seek(&mut self, to: SeekFrom) -> io::Result<u64> {
        self.file.borrow_mut().seek(to)
    }
}
