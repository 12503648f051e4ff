//! Grows a file's memory map as the file grows, while other threads read and write.
//!
//! LMDB can resize a map only while no transaction of the process uses it. So new reads may have to wait for up to
//! 0.1 s, until the current ones have ended. To keep that rare, each write tries to enlarge the map once the file fills
//! a quarter of it. A write that still finds the map full is repeated after the map has grown.
//!
//! The check for damaged pages reads the file without the map, so it never delays a resize.

use std::path::Path;

use heed::RoTxn;

use super::{Access, Durability, File, FileOptions, StoreError, Writer};

/// The map size of a new file.
const FIRST_MAP_BYTES: usize = 16 << 20;
/// A memory map is grown, at a convenient moment, when its size is less than `SPARE` times the file's size.
const SPARE: usize = 4;
/// No change is committed unless the map is so many times as large as the pages with records, or cannot grow. The
/// headroom is for `mdb_load`: a file restored from a dump gets the original's map size, but may need twice as many
/// pages, and some more while it is written.
const HEADROOM: usize = 3;

impl File {
    /// Opens or creates a file whose map grows as needed, up to `most_map_bytes`. If `most_map_bytes` is 0, only the
    /// disk limits the size.
    pub fn open_growing(
        path: &Path,
        durability: Durability,
        most_map_bytes: usize,
    ) -> Result<Self, StoreError> {
        Self::open_growing_for(path, durability, most_map_bytes, Access::Sequential)
    }

    pub(crate) fn open_growing_for(
        path: &Path,
        durability: Durability,
        most_map_bytes: usize,
        access: Access,
    ) -> Result<Self, StoreError> {
        let most = if most_map_bytes == 0 { usize::MAX } else { most_map_bytes };
        let is_new = std::fs::metadata(path).map_or(0, |found| found.len()) == 0;
        let map_bytes = if is_new { FIRST_MAP_BYTES.min(most) } else { 0 };
        Self::open_for(path, FileOptions { durability, map_bytes, must_exist: false }, access)?
            .growing_up_to(most)
    }

    /// Lets the map grow from its present size.
    pub(crate) fn growing_up_to(mut self, most: usize) -> Result<Self, StoreError> {
        self.most_map_bytes = Some(most);
        if self.map_bytes() > most {
            // This is safe even if the file exceeds the limit: LMDB never makes the map smaller than the file.
            self.remap(most).map_err(|source| self.error("mapping", std::io::Error::from(source).into()))?;
        }
        // The file must still open on a full disk.
        if let Err(error) = self.restore_headroom() {
            tracing::warn!(%error, "cannot enlarge the map, so mdb_load may refuse a dump of this file");
        }
        Ok(self)
    }

    /// Gives the headroom to a file that an older version or another tool has left without it. The file records a new
    /// map size only with a change, so one record is written as it is.
    fn restore_headroom(&self) -> Result<(), StoreError> {
        let view = self.read()?;
        if !self.lacks_headroom(&view.transaction)? {
            return Ok(());
        }
        let Some((key, stored)) = view.stored(&[])?.next().transpose()? else { return Ok(()) };
        let (key, stored) = (key.to_vec(), stored.to_vec());
        drop(view);
        self.change(|writer| writer.put_stored(&key, &stored))
    }

    /// Whether the map is too small for the records that this transaction sees, and is allowed to grow.
    fn lacks_headroom(&self, transaction: &RoTxn<'_>) -> Result<bool, StoreError> {
        let tree = self.records.stat(transaction).map_err(|source| self.error("reading", source))?;
        let pages = tree.branch_pages.saturating_add(tree.leaf_pages).saturating_add(tree.overflow_pages);
        let map_bytes = self.map_bytes();
        Ok(pages > map_bytes / self.page_bytes / HEADROOM && self.most_map_bytes > Some(map_bytes))
    }

    /// Opens or creates another file with the same durability and size limit as this one.
    pub(super) fn open_alike(&self, path: &Path) -> Result<Self, StoreError> {
        Self::open_growing(path, self.durability, self.most_map_bytes.unwrap_or(0))
    }

    /// Modifies the file in one transaction. If the memory map is too small, the transaction is aborted, the map is
    /// enlarged, and `change` runs again.
    pub fn change(
        &self,
        change: impl Fn(&mut Writer<'_>) -> Result<(), StoreError>,
    ) -> Result<(), StoreError> {
        let mut keeps_headroom = true;
        loop {
            let is_committed = self.write().and_then(|mut writer| {
                change(&mut writer)?;
                match keeps_headroom && self.lacks_headroom(&writer.transaction)? {
                    true => Ok(false),
                    false => writer.commit().map(|()| true),
                }
            });
            match is_committed {
                Ok(true) => return Ok(()),
                // Without address space for a larger map, it is better to use the headroom than to stop.
                Ok(false) => keeps_headroom = self.grow().unwrap_or(false),
                Err(StoreError::MapFull { .. }) if self.grow()? => {}
                Err(error) => return Err(error),
            }
        }
    }

    /// Grows the map before it is full, if its limit allows. If more than half of the map is in use, this briefly
    /// blocks new reads; otherwise the map grows only if no read is in progress. The caller must hold the writer lock,
    /// `turn`.
    pub(super) fn grow_ahead(&self, used_bytes: usize) {
        let map_bytes = self.map_bytes();
        if self.most_map_bytes.is_none_or(|most| map_bytes >= most) || used_bytes <= map_bytes / SPARE {
            return;
        }
        // Leave room for the file to double before the map has to grow again.
        let doubled = std::iter::successors(Some(map_bytes), |bytes| bytes.checked_mul(2));
        let wanted = doubled.into_iter().find(|bytes| used_bytes <= bytes / SPARE / 2);
        let wanted = self.most_map_bytes.into_iter().chain(wanted).min().unwrap_or(map_bytes);
        let remap = || self.remap(wanted);
        let is_urgent = used_bytes > map_bytes / 2;
        let grown = if is_urgent { self.gate.try_alone(remap) } else { self.gate.if_alone(remap) };
        if let Some(Err(error)) = grown {
            tracing::debug!(file = self.name(), wanted, %error, "cannot grow the memory map");
        }
    }

    /// Doubles the size of the map, up to its limit. Returns `false` if the map is not allowed to grow.
    fn grow(&self) -> Result<bool, StoreError> {
        let _turn = self.turn.lock();
        let map_bytes = self.map_bytes();
        let Some(most) = self.most_map_bytes.filter(|most| map_bytes < *most) else { return Ok(false) };
        let wanted = map_bytes.saturating_mul(2).min(most);
        self.gate.alone(|| self.remap(wanted)).map_err(|source| StoreError::NoAddresses {
            file: self.name().to_owned(),
            map_bytes,
            source: source.into(),
        })?;
        Ok(true)
    }
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicBool, Ordering};

    use crate::store::{Durability, File, FileOptions, StoreError};
    use crate::testing::{build, options, put};
    use crate::{Ledger, LedgerError, OpenOptions};

    #[test]
    fn maps_grow_while_other_threads_read() {
        let folder = tempfile::tempdir().unwrap();
        let open = |map_bytes| Ledger::open(&OpenOptions { map_bytes, ..options(folder.path()) }).unwrap();
        const FIRST: usize = 1 << 20;
        drop(open(FIRST));

        let ledger = open(0);
        let sizes = |ledger: &Ledger| -> Vec<u64> {
            ledger.reader().files().iter().take(3).map(|file| file.map_bytes).collect()
        };
        assert!(sizes(&ledger).iter().all(|bytes| *bytes == FIRST as u64));
        let reader = ledger.reader();
        let is_over = AtomicBool::new(false);
        std::thread::scope(|scope| {
            // The page check does not use the memory map, so it is unaffected when the map is resized.
            scope.spawn(|| {
                while !is_over.load(Ordering::Relaxed) {
                    reader.committed().block.newest().check_pages(&|| true).unwrap();
                }
            });
            for _ in 0..3 {
                scope.spawn(|| {
                    while !is_over.load(Ordering::Relaxed) {
                        let head = reader.head();
                        let block = reader.block(head.height).unwrap().unwrap();
                        assert_eq!(block.id(), head.id);
                    }
                });
            }
            // Each block is larger than the free space in the initial map.
            let refused = (1..=8).find_map(|height| {
                let batches: Vec<_> = (0..2).map(|index| put(2 * height + index, &[7; 900_000])).collect();
                ledger.commit(&[build(&ledger, &batches)]).err()
            });
            is_over.store(true, Ordering::Relaxed);
            assert!(refused.is_none(), "{refused:?}");
        });
        assert!(sizes(&ledger).iter().all(|bytes| *bytes >= 8 * FIRST as u64), "{:?}", sizes(&ledger));
        // The new map size is stored in the file.
        drop((reader, ledger));
        let file = File::open(&folder.path().join("block-01.lmdb"), FileOptions::EXISTING);
        assert!(file.unwrap().map_bytes() >= 8 * FIRST);
    }

    #[test]
    fn a_map_grows_up_to_its_limit() {
        const MOST: usize = 3 << 20;
        let folder = tempfile::tempdir().unwrap();
        let open = |map_bytes| Ledger::open(&OpenOptions { map_bytes, ..options(folder.path()) }).unwrap();
        drop(open(1 << 20));

        let ledger = open(MOST);
        let refused = (1..20).find_map(|number| {
            let executed = build(&ledger, &[put(number, &[7; 500_000])]);
            ledger.commit(&[executed]).err()
        });
        let Some(LedgerError::Store(StoreError::MapFull { map_bytes, file })) = refused else {
            panic!("{refused:?}");
        };
        assert_eq!(map_bytes, MOST);
        let files = ledger.reader().files();
        assert!(files.iter().all(|file| file.map_bytes <= MOST as u64 && file.bytes <= MOST as u64));
        assert!(files.iter().any(|full| full.name == file && full.bytes > 2 << 20), "{files:?}");
    }

    #[test]
    fn the_map_is_unchanged_if_there_is_no_address_space_for_a_larger_one() {
        let folder = tempfile::tempdir().unwrap();
        let file = File::open_growing(&folder.path().join("some.lmdb"), Durability::OnlySync, 0).unwrap();
        let write = |value: &[u8]| file.change(|writer| writer.put(b"key", value));
        write(b"before").unwrap();
        let map_bytes = file.map_bytes();
        // Request more address space than any process can have.
        assert!(file.remap(1 << 60).is_err());
        assert_eq!(file.map_bytes(), map_bytes);
        assert_eq!(file.read().unwrap().get(b"key").unwrap(), Some(&b"before"[..]));
        write(b"after").unwrap();
        assert_eq!(file.read().unwrap().get(b"key").unwrap(), Some(&b"after"[..]));
    }
}
