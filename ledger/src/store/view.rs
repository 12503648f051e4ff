//! Read-only transactions on a store.

use std::ops::Bound;

use bytes::Bytes;
use heed::{RoTxn, WithoutTls};

use super::gate::Pass;
use super::{Access, File, StoreError};

/// Without the system's read-ahead, a value costs one request for each of its pages. From this size on, that is slower
/// than finding it a second time.
const LARGE_VALUE_BYTES: usize = 64 << 10;

/// A key and its value, both borrowed from the memory map.
pub type KeyValue<'a> = (&'a [u8], &'a [u8]);

type Found<'a> = Box<dyn Iterator<Item = heed::Result<KeyValue<'a>>> + 'a>;

/// A snapshot of a file. Reads verify the record's seal (its checksum) and return the value without the seal. The
/// exception is [`Snapshot::for_each_stored`], which returns values as they are stored.
pub struct Snapshot<'a> {
    pub(super) file: &'a File,
    pub(super) transaction: RoTxn<'a, WithoutTls>,
    // Declared after the transaction, so that the transaction is dropped first.
    pub(super) _pass: Pass<'a>,
}

impl File {
    /// Opens a snapshot. Drop it soon: while it is open, old pages cannot be reused and the map cannot grow.
    pub fn read(&self) -> Result<Snapshot<'_>, StoreError> {
        let pass = self.gate.enter();
        let transaction = self.env.read_txn().map_err(|source| self.error("reading", source))?;
        Ok(Snapshot { file: self, transaction, _pass: pass })
    }
}

impl Snapshot<'_> {
    pub fn file_name(&self) -> &str {
        self.file.name()
    }

    pub fn get(&self, key: &[u8]) -> Result<Option<&[u8]>, StoreError> {
        let stored = self.file.records.get(&self.transaction, key);
        let stored = stored.map_err(|source| self.file.error("reading", source))?;
        if self.file.access == Access::Random && stored.is_some_and(|it| it.len() >= LARGE_VALUE_BYTES) {
            self.prefetch(key);
        }
        stored.map(|stored| self.open(key, stored)).transpose()
    }

    pub fn get_copy(&self, key: &[u8]) -> Result<Option<Bytes>, StoreError> {
        Ok(self.get(key)?.map(Bytes::copy_from_slice))
    }

    /// The first record whose key is `key` or greater.
    pub fn at_or_after(&self, key: &[u8]) -> Result<Option<KeyValue<'_>>, StoreError> {
        self.sealed(self.file.records.get_greater_than_or_equal_to(&self.transaction, key))
    }

    /// The last record whose key is less than `key`.
    pub fn before(&self, key: &[u8]) -> Result<Option<KeyValue<'_>>, StoreError> {
        self.sealed(self.file.records.get_lower_than(&self.transaction, key))
    }

    /// The records whose keys are within the bounds, in key order or its reverse.
    pub fn range<'v>(
        &'v self,
        bounds: (Bound<&[u8]>, Bound<&[u8]>),
        reverse: bool,
    ) -> Result<impl Iterator<Item = Result<KeyValue<'v>, StoreError>> + use<'v>, StoreError> {
        let file: &'v File = self.file;
        let error = move |source| file.error("reading", source);
        let found: Found<'v> = match reverse {
            false => Box::new(file.records.range(&self.transaction, &bounds).map_err(error)?),
            true => Box::new(file.records.rev_range(&self.transaction, &bounds).map_err(error)?),
        };
        Ok(found.map(move |record| {
            let (key, stored) = record.map_err(error)?;
            Ok((key, file.unsealed(key, stored)?))
        }))
    }

    /// Calls `visit` for each record whose key starts with `prefix`, in key order.
    pub fn for_each<E: From<StoreError>>(
        &self,
        prefix: &[u8],
        mut visit: impl FnMut(&[u8], &[u8]) -> Result<(), E>,
    ) -> Result<(), E> {
        self.for_each_stored(prefix, |key, stored| visit(key, self.open(key, stored)?))
    }

    /// Like [`Snapshot::for_each`], but passes the values as stored, with their seals. The seals are not verified.
    pub fn for_each_stored<E: From<StoreError>>(
        &self,
        prefix: &[u8],
        mut visit: impl FnMut(&[u8], &[u8]) -> Result<(), E>,
    ) -> Result<(), E> {
        for record in self.stored(prefix)? {
            let (key, value) = record?;
            visit(key, value)?;
        }
        Ok(())
    }

    /// Iterates over the same records as [`Snapshot::for_each_stored`].
    pub(super) fn stored<'v>(
        &'v self,
        prefix: &[u8],
    ) -> Result<impl Iterator<Item = Result<KeyValue<'v>, StoreError>> + use<'v>, StoreError> {
        let file: &'v File = self.file;
        let error = move |source| file.error("reading", source);
        let records = &self.file.records;
        let found: Found<'_> = match prefix {
            // LMDB refuses an empty prefix.
            [] => Box::new(records.iter(&self.transaction).map_err(error)?),
            prefix => Box::new(records.prefix_iter(&self.transaction, prefix).map_err(error)?),
        };
        Ok(found.map(move |record| record.map_err(error)))
    }

    fn sealed<'v>(
        &'v self,
        found: heed::Result<Option<KeyValue<'v>>>,
    ) -> Result<Option<KeyValue<'v>>, StoreError> {
        let found = found.map_err(|source| self.file.error("reading", source))?;
        found.map(|(key, stored)| Ok((key, self.open(key, stored)?))).transpose()
    }

    fn open<'v>(&self, key: &[u8], stored: &'v [u8]) -> Result<&'v [u8], StoreError> {
        self.file.unsealed(key, stored)
    }

    pub fn len(&self) -> Result<u64, StoreError> {
        self.file.records.len(&self.transaction).map_err(|source| self.file.error("reading", source))
    }

    pub fn is_empty(&self) -> Result<bool, StoreError> {
        Ok(self.len()? == 0)
    }
}
