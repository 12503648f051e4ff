//! Turns a sequence of changes into chunks. Changes are spilled into one file for each nibble of their key hashes, and
//! a file whose values do not fit into a chunk is split by the next nibble.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use bytes::Bytes;
use ledger_types::Address;

use super::chunk::Values;
use super::manifest::ListedChunk;
use super::spill::{Record, Spill, SpillWriter, require_room};
use super::{ChunkPath, SnapshotError};
use crate::progress::ProgressLog;
use crate::state::key_hash;

/// The changes under a path, in a file for each of its 16 children.
pub(super) struct Fan {
    path: ChunkPath,
    children: Vec<(ChunkPath, SpillWriter)>,
}

impl Fan {
    pub(super) fn create(folder: &Path, path: ChunkPath) -> Result<Self, SnapshotError> {
        let child = |nibble| {
            let child = path.child(nibble).ok_or(SnapshotError::TooLarge)?;
            Ok((child, SpillWriter::create(folder.join(format!("{child}.spill")))?))
        };
        Ok(Self { path, children: (0..16).map(child).collect::<Result<_, SnapshotError>>()? })
    }

    /// Adds a change. Of several at one address, the last counts.
    pub(super) fn push(&mut self, address: &Address, value: Option<&[u8]>) -> Result<(), SnapshotError> {
        let nibble = self.path.next_nibble(&key_hash(address)).expect("invariant: a fan's path has children");
        self.children[usize::from(nibble)].1.push(&address.0, value)
    }
}

pub(super) struct ChunkWriter<'a> {
    pub(super) folder: &'a Path,
    pub(super) go_on: &'a dyn Fn() -> bool,
    /// A subtree is split if it has more bytes than this, and more than one value.
    pub(super) chunk_bytes: usize,
}

impl ChunkWriter<'_> {
    pub(super) fn check(&self) -> Result<(), SnapshotError> {
        if (self.go_on)() { Ok(()) } else { Err(SnapshotError::Cancelled) }
    }

    /// Writes the chunks under a fan's path.
    pub(super) fn chunks_of(&self, fan: Fan) -> Result<Vec<ListedChunk>, SnapshotError> {
        // Close all files first, so that the number of open ones does not grow with the depth.
        let spills = fan.children.into_iter().map(|(path, writer)| Ok((path, writer.finish()?)));
        let mut chunks = Vec::new();
        let spills = spills.collect::<Result<Vec<_>, SnapshotError>>()?;
        let mut progress = ProgressLog::begin("writing the chunks of a snapshot", spills.len() as u64);
        for (done, (path, spill)) in (0..).zip(spills) {
            if fan.path == ChunkPath::root() {
                progress.reach(done);
            }
            match self.load(&spill)? {
                Some(values) => chunks.extend(self.write(path, values)?),
                None => chunks.extend(self.chunks_of(self.split(path, spill)?)?),
            }
        }
        // The division must follow from the state alone, so that sources can stand in for each other. But the root is
        // always split at first, and later changes may have shrunk a subtree that was.
        match chunks.iter().map(|chunk| chunk.bytes as usize).sum::<usize>() <= self.chunk_bytes {
            true => Ok(self.write(fan.path, self.take_back(&chunks)?)?.into_iter().collect()),
            false => Ok(chunks),
        }
    }

    /// Applies the changes. `None` as soon as the values do not fit into a chunk.
    fn load(&self, spill: &Spill) -> Result<Option<BTreeMap<Address, Bytes>>, SnapshotError> {
        let mut values = BTreeMap::new();
        let mut bytes = 0;
        for record in spill.read()? {
            let (address, value) = self.change(record?)?;
            bytes += value.as_deref().map_or(0, Values::bytes_of);
            let old = match value {
                Some(value) => values.insert(address, value),
                None => values.remove(&address),
            };
            bytes -= old.as_deref().map_or(0, Values::bytes_of);
            if bytes > self.chunk_bytes && values.len() > 1 {
                return Ok(None);
            }
        }
        Ok(Some(values))
    }

    fn split(&self, path: ChunkPath, spill: Spill) -> Result<Fan, SnapshotError> {
        let mut fan = Fan::create(self.folder, path)?;
        for record in spill.read()? {
            let (address, value) = self.change(record?)?;
            fan.push(&address, value.as_deref())?;
        }
        // Otherwise each level of the tree would keep its own copy on the disk.
        drop(spill);
        Ok(fan)
    }

    pub(super) fn change(&self, (key, value): Record) -> Result<(Address, Option<Bytes>), SnapshotError> {
        self.check()?;
        let address = key.try_into().map_err(|_| std::io::ErrorKind::InvalidData.into());
        Ok((Address(address.map_err(SnapshotError::io(self.folder))?), value))
    }

    /// Writes a chunk, unless there are no values.
    fn write(
        &self,
        path: ChunkPath,
        values: BTreeMap<Address, Bytes>,
    ) -> Result<Option<ListedChunk>, SnapshotError> {
        if values.is_empty() {
            return Ok(None);
        }
        let values = Values(values.into_iter().collect());
        let subtree = values.subtree(&path, 0, &mut |_, _| {})?;
        let encoded = values.encode();
        require_room(self.folder, encoded.len() as u64)?;
        let file = self.file_of(&path);
        fs::write(&file, &encoded).map_err(SnapshotError::io(&file))?;
        Ok(Some(ListedChunk { path, subtree, bytes: encoded.len() as u32 }))
    }

    /// Reads chunks, and removes their files.
    fn take_back(&self, chunks: &[ListedChunk]) -> Result<BTreeMap<Address, Bytes>, SnapshotError> {
        let mut all = BTreeMap::new();
        for ListedChunk { path, .. } in chunks {
            let file = self.file_of(path);
            let encoded = fs::read(&file).map_err(SnapshotError::io(&file))?;
            let values = Values::decode(encoded.into());
            all.extend(
                values.map_err(|error| SnapshotError::Chunk { path: *path, reason: error.to_string() })?.0,
            );
            fs::remove_file(&file).map_err(SnapshotError::io(&file))?;
        }
        Ok(all)
    }

    fn file_of(&self, path: &ChunkPath) -> PathBuf {
        self.folder.join(path.to_string())
    }
}
