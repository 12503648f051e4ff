//! Read-ahead for work that goes through a file's memory map in the order of the keys.
//!
//! The system reads ahead in the order of the file. Where that differs, it reads hundreds of kilobytes for each page
//! that is needed. [`File::scan`] knows the next pages from the B-tree, and leaves them in the system's cache.

use std::ops::Range;

use crate::store::{File, KeyValue, NumberedStore, StoreError};

/// The records of one window. It fills a few large requests, and stays cached even if memory is scarce.
const WINDOW_BYTES: usize = 3 << 20;
/// If more files than this are read side by side, their windows are smaller.
const FULL_WINDOWS: usize = 8;
/// LMDB's keys have at most 511 bytes.
const ABOVE_ALL_KEYS: &[u8] = &[0xff; 512];

pub(super) struct ReadAhead<'a> {
    file: &'a File,
    window_bytes: usize,
    /// The key at which the window ends. `None` if there is nothing more to read.
    end: Option<Vec<u8>>,
}

impl<'a> ReadAhead<'a> {
    pub(super) fn of(file: &'a File) -> Self {
        Self { file, window_bytes: WINDOW_BYTES, end: Some(Vec::new()) }
    }

    /// Announces that the work has come to `key`.
    pub(super) fn reach(&mut self, key: &[u8]) {
        if self.end.as_deref().is_none_or(|end| key < end) {
            return;
        }
        let (mut bytes, mut end) = (0, None);
        // A failure only costs time. Whoever then reads the record through the map meets its cause.
        let _ = self.file.scan(key..ABOVE_ALL_KEYS, |key, value| {
            if bytes > self.window_bytes {
                end = Some(key.to_vec());
                return Err(StoreError::Abandoned);
            }
            bytes += key.len() + value.len();
            Ok(())
        });
        self.end = end;
    }

    /// Announces that the work reads these keys next, in any order.
    pub(super) fn cover(&mut self, keys: Range<&[u8]>) {
        self.reach(keys.start);
        while let Some(end) = self.end.as_deref().filter(|end| *end < keys.end).map(<[u8]>::to_vec) {
            self.reach(&end);
        }
    }
}

/// [`NumberedStore::for_each_merged`] with read-ahead.
pub(super) fn for_each_merged(
    store: &NumberedStore,
    prefix: &[u8],
    mut visit: impl FnMut(KeyValue<'_>),
    shadowed: impl Fn(&[u8], &File) -> Result<(), StoreError>,
) -> Result<(), StoreError> {
    let window_bytes = WINDOW_BYTES.min(FULL_WINDOWS * WINDOW_BYTES / store.count());
    let mut files: Vec<_> =
        store.iter().map(|numbered| ReadAhead { window_bytes, ..ReadAhead::of(&numbered.file) }).collect();
    let visit_and_read_on = |record: KeyValue<'_>| {
        files.iter_mut().for_each(|file| file.reach(record.0));
        visit(record);
    };
    store.for_each_merged(prefix, visit_and_read_on, shadowed)
}
