//! Temporary files for records that do not fit into memory. They are never synced, and never outlive their process.

use std::fs::{self, File};
use std::io::{self, BufRead as _, BufReader, BufWriter, Read as _, Write as _};
use std::path::{Path, PathBuf};

use bytes::Bytes;

use super::SnapshotError;
use crate::store::{RESERVE_BYTES, free_bytes};

/// The disk space that snapshots leave free. A running node stops at [`RESERVE_BYTES`], and must not get there by
/// serving one.
pub(super) const MARGIN_BYTES: u64 = 8 * RESERVE_BYTES;
const BUFFER_BYTES: usize = 64 << 10;
/// A spill checks the free space whenever it has written this much.
const UNCHECKED_BYTES: usize = 1 << 20;
/// Takes the place of the length if a record has no value.
const NO_VALUE: u32 = u32::MAX;

/// A key of at most 255 bytes, and its value if it has one.
pub(super) type Record = (Vec<u8>, Option<Bytes>);

/// Fails unless the disk of `folder` has room for `bytes` and the margin.
pub(super) fn require_room(folder: &Path, bytes: u64) -> Result<(), SnapshotError> {
    let needed_bytes = bytes.saturating_add(MARGIN_BYTES);
    match free_bytes(folder).map_err(SnapshotError::io(folder))? {
        free_bytes if free_bytes >= needed_bytes => Ok(()),
        free_bytes => Err(SnapshotError::NoRoom { folder: folder.to_owned(), free_bytes, needed_bytes }),
    }
}

pub(super) struct SpillWriter {
    file: BufWriter<File>,
    spill: Spill,
    unchecked_bytes: usize,
}

impl SpillWriter {
    pub(super) fn create(path: PathBuf) -> Result<Self, SnapshotError> {
        let file = File::create(&path).map_err(SnapshotError::io(&path))?;
        Ok(Self {
            file: BufWriter::with_capacity(BUFFER_BYTES, file),
            spill: Spill(path),
            unchecked_bytes: 0,
        })
    }

    pub(super) fn push(&mut self, key: &[u8], value: Option<&[u8]>) -> Result<(), SnapshotError> {
        let path = &self.spill.0;
        let key_len =
            u8::try_from(key.len()).expect("invariant: keys are addresses or keys of the state store");
        let value_len = value.map_or(NO_VALUE, |value| value.len() as u32);
        for field in [&[key_len], key, &value_len.to_be_bytes(), value.unwrap_or_default()] {
            self.file.write_all(field).map_err(SnapshotError::io(path))?;
            self.unchecked_bytes += field.len();
        }
        if self.unchecked_bytes >= UNCHECKED_BYTES {
            self.unchecked_bytes = 0;
            require_room(path.parent().unwrap_or(path), 0)?;
        }
        Ok(())
    }

    pub(super) fn finish(mut self) -> Result<Spill, SnapshotError> {
        self.file.flush().map_err(SnapshotError::io(&self.spill.0))?;
        Ok(self.spill)
    }
}

/// A complete file of records. Dropping it removes the file.
pub(super) struct Spill(PathBuf);

impl Spill {
    /// The records, in the order in which they were written.
    pub(super) fn read(&self) -> Result<impl Iterator<Item = Result<Record, SnapshotError>>, SnapshotError> {
        let failed = SnapshotError::io(&self.0);
        let mut file = BufReader::with_capacity(BUFFER_BYTES, File::open(&self.0).map_err(&failed)?);
        Ok(std::iter::from_fn(move || next_record(&mut file).map_err(&failed).transpose()))
    }
}

impl Drop for Spill {
    fn drop(&mut self) {
        // What cannot be removed now goes with its folder.
        let _ = fs::remove_file(&self.0);
    }
}

fn next_record(file: &mut BufReader<File>) -> io::Result<Option<Record>> {
    let Some(key_len) = file.fill_buf()?.first().copied() else { return Ok(None) };
    file.consume(1);
    let mut key = vec![0; key_len.into()];
    file.read_exact(&mut key)?;
    let mut value_len = [0; 4];
    file.read_exact(&mut value_len)?;
    let value_len = u32::from_be_bytes(value_len);
    if value_len == NO_VALUE {
        return Ok(Some((key, None)));
    }
    let mut value = vec![0; value_len as usize];
    file.read_exact(&mut value)?;
    Ok(Some((key, Some(value.into()))))
}
