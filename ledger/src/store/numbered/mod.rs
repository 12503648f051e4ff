//! The block store and the receipt store, each a series of numbered files.
//!
//! Each file contains the records written by a range of blocks. Only the newest file is written to; the others are
//! closed. The store's content is the union of its files; if several files have the same key, the newest record wins.
//! The content is therefore the same as if the store were a single file.
//!
//! Crash recovery follows one rule: **a store ends with its first file that is not marked as closed.** As a result,
//! starting the next file and rolling back into an earlier one are both atomic: each takes effect with the LMDB
//! transaction that sets or clears the closed mark. Any later files are leftovers. Readers ignore them, and they are
//! removed at the next startup. The same holds for the files before the one that the [`Base`] names as the first.

mod ids;
mod jumps;
mod merge;
mod open;
#[cfg(test)]
mod tests;
mod write;

use std::path::{Path, PathBuf};
use std::sync::OnceLock;
use std::sync::atomic::{AtomicUsize, Ordering};

use ledger_types::hash::sha256;
use ledger_types::{Block, BlockHeader, Hash};
use parking_lot::RwLock;

use self::jumps::RecentReads;
use super::blocks::{read_block, read_header};
use super::filter::FileIds;
use super::{Base, File, FileKind, FileName, Snapshot, StoreError, schema};
use crate::place::Head;

/// A small block's records are in one leaf, but a cursor may look at both of its neighbours.
const LEAVES_AFTER_A_JUMP: usize = 3;

pub(crate) struct NumberedStore {
    directory: PathBuf,
    kind: FileKind,
    base: Option<Base>,
    /// The first `count` slots are filled. A file stays in its slot and stays mapped, so its snapshots remain valid
    /// while it is being closed, and closing it does not have to wait for them.
    slots: Vec<OnceLock<Box<NumberedFile>>>,
    count: AtomicUsize,
    /// One filter per file, which tells whether the file may contain a given id.
    ids: RwLock<Vec<FileIds>>,
    leftovers: Vec<FileName>,
    recent_reads: RecentReads,
}

pub(crate) struct NumberedFile {
    pub(crate) name: FileName,
    pub(crate) file: File,
    pub(crate) first_height: u64,
}

impl NumberedStore {
    pub(crate) fn directory(&self) -> &Path {
        &self.directory
    }

    pub(crate) fn count(&self) -> usize {
        self.count.load(Ordering::Acquire)
    }

    /// The file at this index, counted from the oldest that is present.
    pub(crate) fn get(&self, index: usize) -> &NumberedFile {
        self.slots[index].get().expect("invariant: every slot below the file count holds a file")
    }

    /// All files, oldest first.
    pub(crate) fn iter(&self) -> impl Iterator<Item = &NumberedFile> {
        (0..self.count()).map(|index| self.get(index))
    }

    pub(crate) fn closed(&self) -> impl Iterator<Item = &NumberedFile> {
        self.iter().take(self.count() - 1)
    }

    pub(crate) fn last(&self) -> &NumberedFile {
        self.get(self.count() - 1)
    }

    /// The file that is currently being written. It holds the store's head and the records of all rollbacks and epochs.
    pub(crate) fn newest(&self) -> &File {
        &self.last().file
    }

    /// The index of the file that contains, or will contain, the records written at `height`.
    pub(crate) fn index_at(&self, height: u64) -> usize {
        let later = &self.slots[1..self.count()];
        later.partition_point(|slot| slot.get().is_some_and(|file| file.first_height <= height))
    }

    pub(crate) fn at(&self, height: u64) -> &File {
        &self.get(self.index_at(height)).file
    }

    /// A snapshot in which to read from `key` on. The key must begin with a tag and this height.
    pub(crate) fn read_at(&self, height: u64, key: &[u8]) -> Result<Snapshot<'_>, StoreError> {
        let view = self.at(height).read()?;
        if self.recent_reads.is_jump_to(height) {
            // A cursor finds the end of a height's records by reading the next one.
            let end = [&key[..1], &height.saturating_add(2).to_be_bytes()].concat();
            view.prefetch_first(key..&end, LEAVES_AFTER_A_JUMP);
        }
        Ok(view)
    }

    /// Reads a block from the block store.
    pub(crate) fn read_block(&self, height: u64) -> Result<Block, StoreError> {
        match self.base_over(height) {
            Some(base) => Err(base.pruned(height)),
            None => read_block(self.at(height), height),
        }
    }

    /// Reads a header from the block store. A few are kept below the base.
    pub(crate) fn header(&self, height: u64) -> Result<BlockHeader, StoreError> {
        match self.base_over(height) {
            Some(base) => base.kept(height).cloned(),
            None => read_header(self.at(height), height),
        }
    }

    pub(crate) fn base(&self) -> Option<&Base> {
        self.base.as_ref()
    }

    /// The base, if the block at `height` is not above it.
    pub(crate) fn base_over(&self, height: u64) -> Option<&Base> {
        self.base().filter(|base| height <= base.height())
    }

    /// The height of the first block above the base.
    pub(crate) fn first_height(&self) -> u64 {
        self.base().map_or(0, |base| base.height() + 1)
    }

    /// The height above the store's head.
    pub(crate) fn next_height(&self) -> Result<u64, StoreError> {
        Ok(Head::of(self.newest())?.map_or(0, |head| head.height.saturating_add(1)))
    }

    /// Whether the head of the block store has an ids hash. From then on, only the id log knows all ids.
    pub(crate) fn has_ids_hash(&self) -> Result<bool, StoreError> {
        let head = self.next_height()?.checked_sub(1);
        Ok(head.map(|head| self.header(head)).transpose()?.is_some_and(|head| head.ids_hash.is_some()))
    }

    /// Adds a file to the end of the store. Called only while the store is being opened, or by its single writer.
    fn push(&self, file: NumberedFile, ids: FileIds) {
        let index = self.count();
        assert!(self.slots[index].set(Box::new(file)).is_ok(), "invariant: a store has one writer");
        self.ids.write().push(ids);
        self.count.store(index + 1, Ordering::Release);
    }
}

impl NumberedFile {
    pub(crate) fn head(&self) -> Result<Head, StoreError> {
        Head::of(&self.file)?.ok_or_else(|| StoreError::damaged(self.file.name(), "head", "missing"))
    }

    /// A hash that identifies a closed file's contents. It covers the file's height range, the chain and the network's
    /// rollbacks, which together determine the contents. It also covers the record count, to distinguish an incomplete
    /// copy from the original.
    pub(crate) fn identity(&self) -> Result<Hash, StoreError> {
        let kind = self.name.kind;
        let network_id = schema::network_of(&self.file, kind)?;
        let records = self.file.read()?.len()?.to_be_bytes();
        Ok(sha256(&[
            &[kind as u8],
            &network_id.0,
            &self.first_height.to_be_bytes(),
            &self.head()?.id.0,
            &records,
        ]))
    }
}
