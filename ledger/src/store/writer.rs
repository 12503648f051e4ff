//! LMDB write transactions.

use std::io::Write as _;

use heed::{MdbError, PutFlags, ReservedSpace, RwTxn};
use parking_lot::MutexGuard;
use rustix::io::Errno;

use super::{Durability, File, KeyValue, StoreError, free_space, seal};

/// A write transaction. Readers see none of its changes before [`Writer::commit`].
pub struct Writer<'a> {
    pub(super) file: &'a File,
    pub(super) transaction: RwTxn<'a>,
    /// A buffer in which the value being appended is joined with its trailing seal (checksum).
    sealed: Vec<u8>,
    size: WriteSize,
    // Declared after the transaction, so that the transaction is dropped first.
    _turn: MutexGuard<'a, ()>,
}

/// An upper bound on the disk space that a write needs. All fields are in bytes.
struct WriteSize {
    /// The total size of the keys and values written.
    bytes: usize,
    /// The size of the existing pages that the write may have modified.
    changed: usize,
    /// The size of all existing pages.
    changeable: usize,
}

impl WriteSize {
    /// The estimated size of the write: the new pages, assumed to be half full, plus the copies of modified pages.
    fn all(&self) -> u64 {
        self.bytes.saturating_mul(2).saturating_add(self.changed.min(self.changeable)) as u64
    }
}

impl File {
    /// Starts a write transaction, after waiting for the previous one to end. Fails if the disk is nearly full, or if a
    /// previous write failed.
    pub fn write(&self) -> Result<Writer<'_>, StoreError> {
        let turn = self.turn.lock();
        self.check_intact()?;
        free_space::check(self)?;
        let used_bytes = self.used_bytes();
        self.grow_ahead(used_bytes);
        let transaction = self.env.write_txn().map_err(|source| self.error("writing", source))?;
        let size = WriteSize { bytes: 0, changed: 0, changeable: used_bytes };
        Ok(Writer { file: self, transaction, sealed: Vec::new(), size, _turn: turn })
    }

    /// Like [`File::error`], but returns [`StoreError::NoRoom`] for an I/O error on a nearly full disk. LMDB reports a
    /// plain I/O error if the disk fills up during a write. In that case it aborts before syncing anything, so the
    /// existing data is unchanged.
    pub(super) fn write_error(&self, operation: &'static str, source: heed::Error) -> StoreError {
        let is_failure = matches!(&source, heed::Error::Io(error) if error.raw_os_error() == Some(Errno::IO.raw_os_error()));
        match free_space::check_after_failure(self) {
            Err(no_room @ StoreError::NoRoom { .. }) if is_failure => no_room,
            _ => self.error(operation, source),
        }
    }
}

impl Writer<'_> {
    pub fn file_name(&self) -> &str {
        self.file.name()
    }

    /// Reads a value. Sees this transaction's uncommitted changes.
    pub fn get(&self, key: &[u8]) -> Result<Option<&[u8]>, StoreError> {
        let stored = self.file.records.get(&self.transaction, key);
        let stored = stored.map_err(|source| self.file.error("reading", source))?;
        stored.map(|stored| self.file.unsealed(key, stored)).transpose()
    }

    /// The first record whose key is `key` or greater. Sees this transaction's uncommitted changes.
    pub fn at_or_after(&self, key: &[u8]) -> Result<Option<KeyValue<'_>>, StoreError> {
        let found = self.file.records.get_greater_than_or_equal_to(&self.transaction, key);
        let found = found.map_err(|source| self.file.error("reading", source))?;
        found.map(|(key, stored)| Ok((key, self.file.unsealed(key, stored)?))).transpose()
    }

    /// Writes a record with its seal.
    pub fn put(&mut self, key: &[u8], value: &[u8]) -> Result<(), StoreError> {
        let seal = seal::of(key, value);
        let seal = seal.as_ref().map_or(&[][..], |seal| seal);
        let write =
            |place: &mut ReservedSpace<'_>| place.write_all(value).and_then(|()| place.write_all(seal));
        let len = value.len() + seal.len();
        self.count(key.len() + len, 1);
        let put = self.file.records.put_reserved(&mut self.transaction, key, len, write);
        put.map_err(|source| self.file.write_error("writing", source))
    }

    /// Like [`Writer::put`], but cheaper if the key is greater than all others.
    pub fn append(&mut self, key: &[u8], value: &[u8]) -> Result<(), StoreError> {
        self.sealed.clear();
        self.sealed.extend_from_slice(value);
        self.sealed.extend(seal::of(key, value).into_iter().flatten());
        self.count(key.len() + self.sealed.len(), 0);
        let records = &self.file.records;
        match records.put_with_flags(&mut self.transaction, PutFlags::APPEND, key, &self.sealed) {
            Err(heed::Error::Mdb(MdbError::KeyExist)) => self.put(key, value),
            put => put.map_err(|source| self.file.write_error("writing", source)),
        }
    }

    /// Writes a value without adding a seal. The value must already have one, unless the file does not use seals.
    pub fn put_stored(&mut self, key: &[u8], stored: &[u8]) -> Result<(), StoreError> {
        self.count(key.len() + stored.len(), 1);
        let put = self.file.records.put(&mut self.transaction, key, stored);
        put.map_err(|source| self.file.write_error("writing", source))
    }

    /// Deletes a record. Returns whether it existed.
    pub fn delete(&mut self, key: &[u8]) -> Result<bool, StoreError> {
        self.count(0, 1);
        let deleted = self.file.records.delete(&mut self.transaction, key);
        deleted.map_err(|source| self.file.write_error("writing", source))
    }

    pub fn clear(&mut self) -> Result<(), StoreError> {
        let cleared = self.file.records.clear(&mut self.transaction);
        cleared.map_err(|source| self.file.write_error("writing", source))
    }

    /// Adds to the size estimate of this write. `bytes` is the size of a key and its value, and `pages` is the number
    /// of existing pages that must be copied to store them.
    pub(super) fn count(&mut self, bytes: usize, pages: usize) {
        self.size.bytes = self.size.bytes.saturating_add(bytes);
        self.size.changed = self.size.changed.saturating_add(pages * self.file.page_bytes);
    }

    /// Makes the changes visible, and durable according to the file's [`Durability`](super::Durability).
    ///
    /// # Errors
    /// If the disk reports a failure, the file's contents are unknown, so all later writes are refused. If the map or
    /// the disk is full, only this commit fails.
    pub fn commit(self) -> Result<(), StoreError> {
        let file = self.file;
        // The changes are still only in memory, so check that they fit on the disk before writing them.
        free_space::check_size(file, self.size.all())?;
        self.transaction.commit().map_err(|source| {
            let error = file.write_error("committing", source);
            if !error.is_out_of_space() {
                file.refuse_writes();
            }
            error
        })?;
        // LMDB writes a commit's meta page with `O_DSYNC`, which on macOS leaves it in the drive's cache.
        if cfg!(target_os = "macos") && file.durability == Durability::EveryCommit {
            file.sync()?;
        }
        Ok(())
    }
}
