//! Loads a dump into a new file.

use std::fs;
use std::io::BufRead;
use std::path::Path;

use super::{DumpError, DumpReader};
use crate::durable::TempFile;
use crate::store::{Durability, File, FileOptions, StoreError, Writer, is_open_somewhere};

/// How many bytes of records are written in one transaction. The records stay in memory until the commit, so that the
/// write can be retried with a larger map.
const CHUNK_BYTES: usize = 8 << 20;
/// The map size to use if the dump does not specify one. This is LMDB's default.
const DEFAULT_MAP_BYTES: u64 = 1 << 20;

/// Whether to replace an existing file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Replace {
    No,
    Yes,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LoadReport {
    pub records: u64,
    pub map_bytes: u64,
}

/// Creates a file from a dump. The file is written as `TARGET.tmp`, checked, synced and renamed, so the target is
/// either unchanged or complete. The caller must ensure that no node starts during the load. Calls `progress` with the
/// number of records processed.
///
/// # Errors
/// After an error the target is unchanged, and `TARGET.tmp` is removed.
pub fn load<R: BufRead>(
    mut dump: DumpReader<R>,
    target: &Path,
    replace: Replace,
    progress: &mut dyn FnMut(u64),
) -> Result<LoadReport, DumpError> {
    check_target(target, replace)?;
    // Owner-only permissions, as for files that LMDB creates itself.
    let unfinished = TempFile::create(target, 0o600).map_err(DumpError::io(target, "creating"))?;
    let asked = dump.map_bytes().filter(|bytes| *bytes > 0);
    // LMDB stores the map size in the file, and the size can never shrink. So start with the one in the dump's header.
    let map_bytes = usize::try_from(asked.unwrap_or(DEFAULT_MAP_BYTES)).unwrap_or(usize::MAX);
    let options = FileOptions { durability: Durability::OnlySync, map_bytes, must_exist: false };
    let file = File::open(unfinished.path(), options)?.growing_up_to(usize::MAX)?;
    let mut chunk = Chunk::default();
    while chunk.fill(&mut dump)? {
        file.change(|writer| chunk.put_all(writer))?;
        progress(dump.records());
    }
    let map_bytes = file.map_bytes() as u64;
    let found = file.read()?.len()?;
    let expected = dump.records();
    if found != expected {
        return Err(DumpError::Count { path: unfinished.path().to_owned(), expected, found });
    }
    file.sync()?;
    drop(file);
    unfinished.publish().map_err(DumpError::io(target, "moving the new file into place"))?;
    Ok(LoadReport { records: expected, map_bytes })
}

fn check_target(target: &Path, replace: Replace) -> Result<(), DumpError> {
    let io = |operation| DumpError::io(target, operation);
    match fs::metadata(target) {
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => {}
        Err(error) => return Err(io("reading")(error)),
        Ok(found) if found.len() > 0 && replace == Replace::No => {
            return Err(DumpError::Exists { path: target.to_owned() });
        }
        Ok(_) => {}
    }
    match is_open_somewhere(target).map_err(io("checking whether the file is open"))? {
        true => Err(DumpError::Open { path: target.to_owned() }),
        false => Ok(()),
    }
}

/// Records read from the dump and not yet written to the file.
#[derive(Default)]
struct Chunk {
    bytes: Vec<u8>,
    /// The lengths of each record's key and value.
    lens: Vec<(usize, usize)>,
}

impl Chunk {
    /// Replaces the chunk's contents with the next records of `dump`. Returns `false` if no records are left.
    fn fill<R: BufRead>(&mut self, dump: &mut DumpReader<R>) -> Result<bool, DumpError> {
        self.bytes.clear();
        self.lens.clear();
        while self.bytes.len() < CHUNK_BYTES {
            let Some((key, value)) = dump.next_record()? else { break };
            self.bytes.extend_from_slice(key);
            self.bytes.extend_from_slice(value);
            self.lens.push((key.len(), value.len()));
        }
        Ok(!self.lens.is_empty())
    }

    fn put_all(&self, writer: &mut Writer<'_>) -> Result<(), StoreError> {
        let mut rest = self.bytes.as_slice();
        for (key_len, value_len) in &self.lens {
            let (key, behind) = rest.split_at(*key_len);
            let (value, behind) = behind.split_at(*value_len);
            writer.append_stored(key, value)?;
            rest = behind;
        }
        Ok(())
    }
}
