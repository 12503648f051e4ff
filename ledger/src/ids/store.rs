//! The id log of a data folder, kept in step with its blocks.

use std::hash::{BuildHasher as _, RandomState};
use std::os::unix::fs::DirBuilderExt as _;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::{fs, io};

use ledger_types::NetworkId;
use parking_lot::Mutex;

use super::lookup::{FOLDER, Lookup};
use super::{IdKey, IdList, IdLog, IdPlace, LogEnd};
use crate::store::{Durability, File, FileKind, NumberedStore, StoreError, schema};

/// One step of computing the log from the blocks reads so many blocks, or so many bytes of lists.
const STEP_BLOCKS: u64 = if cfg!(test) { 8 } else { 4096 };
const STEP_BYTES: usize = 2 << 20;
/// If more tables than this wait for [`IdStore::tend`], whoever appends writes them. That bounds the memory.
const BACKLOG: usize = 4;

pub(crate) struct IdStore {
    log: IdLog,
    lookup: Lookup,
    /// Held while lists are appended.
    end: Mutex<LogEnd>,
    /// The height in `end`, for those who must not wait for a write.
    next: AtomicU64,
    /// Whether the log has reached the block store. From then on, commits keep it there.
    is_complete: AtomicBool,
    /// Held during a step of [`Self::extend`].
    extending: Mutex<()>,
    // Declared last, so that the files in it are closed first.
    _scratch: Option<Scratch>,
}

impl IdStore {
    /// Cuts the log back to what it has in common with the blocks, and builds the segments that are missing.
    pub(crate) fn open(
        log: IdLog,
        directory: &Path,
        blocks: &NumberedStore,
        network_id: NetworkId,
    ) -> Result<Self, StoreError> {
        let end = log.common_end(blocks)?;
        log.truncate(end.next, network_id)?;
        let folder = directory.join(FOLDER);
        Self::new(Lookup::open(log.clone(), &folder, &folder)?, log, end, blocks, None)
    }

    /// The complete store of a stopped node, whose folder must not change. Whatever is missing there is computed in a
    /// temporary folder.
    pub(crate) fn open_to_read(
        found: Option<IdLog>,
        directory: &Path,
        blocks: &NumberedStore,
    ) -> Result<Self, StoreError> {
        let end = found.as_ref().map_or(Ok(LogEnd::START), |log| log.common_end(blocks))?;
        let scratch = Scratch::new();
        let log = match found {
            Some(log) if end.next == blocks.next_height()? && end.next == log.len()? => log,
            found => {
                let failed = StoreError::io(
                    scratch.0.display(),
                    "computing the id log in this temporary folder (TMPDIR names another)",
                );
                let path = scratch.copy(found.as_ref().map(|log| log.file().path())).map_err(failed)?;
                let log = IdLog::new(File::open_growing(&path, Durability::OnlySync, 0)?);
                log.truncate(end.next, schema::network_of(blocks.newest(), FileKind::Block)?)?;
                log
            }
        };
        let lookup = Lookup::open(log.clone(), &directory.join(FOLDER), &scratch.0)?;
        let store = Self::new(lookup, log, end, blocks, Some(scratch))?;
        while !store.extend(blocks)? {}
        Ok(store)
    }

    fn new(
        lookup: Lookup,
        log: IdLog,
        end: LogEnd,
        blocks: &NumberedStore,
        scratch: Option<Scratch>,
    ) -> Result<Self, StoreError> {
        Ok(Self {
            log,
            lookup,
            end: Mutex::new(end),
            next: end.next.into(),
            is_complete: (end.next == blocks.next_height()?).into(),
            extending: Mutex::new(()),
            _scratch: scratch,
        })
    }

    pub(crate) fn log(&self) -> &IdLog {
        &self.log
    }

    /// The number of blocks that the log and its segments cover.
    pub(crate) fn len(&self) -> u64 {
        self.next.load(Ordering::SeqCst)
    }

    pub(crate) fn is_complete(&self) -> bool {
        self.is_complete.load(Ordering::SeqCst)
    }

    /// Makes lookups use the index, as they do while the log is being computed.
    #[cfg(test)]
    pub(crate) fn count_as_incomplete(&self) {
        self.is_complete.store(false, Ordering::SeqCst);
    }

    pub(crate) fn find(&self, key: &IdKey) -> Result<Option<IdPlace>, StoreError> {
        self.lookup.find(key)
    }

    pub(crate) fn with_prefix(&self, prefix: [u8; 4], limit: usize) -> Result<Vec<IdPlace>, StoreError> {
        self.lookup.with_prefix(prefix, limit)
    }

    /// Appends the lists of stored blocks from the height `first` on, except those that the log has. Does nothing if
    /// the log ends earlier: [`Self::extend`] will get there.
    pub(crate) fn append(&self, first: u64, lists: &[&IdList]) -> Result<(), StoreError> {
        if self.len() < first {
            return Ok(());
        }
        let mut end = self.end.lock();
        let Some(new @ [_, ..]) = lists.get((end.next - first) as usize..) else { return Ok(()) };
        let appended = self.log.append(*end, new)?;
        (end.next..).zip(new).for_each(|(height, list)| self.lookup.add(height, list));
        *end = appended;
        self.next.store(end.next, Ordering::SeqCst);
        drop(end);
        while self.lookup.backlog() > BACKLOG {
            self.lookup.flush()?;
        }
        Ok(())
    }

    /// Computes some of the missing lists from the blocks, and returns whether the log is complete.
    pub(crate) fn extend(&self, blocks: &NumberedStore) -> Result<bool, StoreError> {
        let _extending = self.extending.lock();
        if self.is_complete() {
            return Ok(true);
        }
        let first = self.len();
        let (mut lists, mut bytes) = (Vec::new(), 0);
        for height in first..blocks.next_height()?.min(first + STEP_BLOCKS) {
            let block = blocks.read_block(height)?;
            let list = IdList::of(&block.header.parent, &block.entries);
            bytes += list.as_bytes().len();
            lists.push(list);
            if bytes >= STEP_BYTES {
                break;
            }
        }
        self.append(first, &lists.iter().collect::<Vec<_>>())?;
        // A commit stores its blocks before it looks at the log. So one that is not seen here finds the log complete.
        let is_complete = self.len() >= blocks.next_height()?;
        self.is_complete.store(is_complete, Ordering::SeqCst);
        Ok(is_complete)
    }

    /// Writes, merges or repairs a segment, and returns whether there was anything to do.
    pub(crate) fn tend(&self, go_on: &dyn Fn() -> bool) -> Result<bool, StoreError> {
        self.lookup.tend(go_on)
    }

    pub(crate) fn preload(&self, go_on: &dyn Fn() -> bool) {
        self.lookup.preload(go_on);
    }
}

/// A temporary folder that is created only if it is needed.
struct Scratch(PathBuf);

impl Scratch {
    fn new() -> Self {
        Self(std::env::temp_dir().join(format!("dgt-ids-{:016x}", RandomState::new().hash_one(()))))
    }

    /// The path for an id store in this folder, which begins as a copy of `original`.
    fn copy(&self, original: Option<&Path>) -> io::Result<PathBuf> {
        fs::DirBuilder::new().mode(0o700).create(&self.0)?;
        let path = self.0.join(FileKind::Ids.file_name());
        if let Some(original) = original {
            // `fs::copy` would keep the mode of a read-only original.
            io::copy(&mut fs::File::open(original)?, &mut fs::File::create_new(&path)?)?;
        }
        Ok(path)
    }
}

impl Drop for Scratch {
    fn drop(&mut self) {
        let _ = fs::remove_dir_all(&self.0);
    }
}
