//! Free space on the disk. Writes are refused before the disk is full, so that no write fails halfway.
//!
//! That is when less than 32 MiB are free, or less than the next write may take.

use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};

use super::{File, StoreError};

/// The disk space that must stay free, in bytes. It leaves room for two concurrent writes: one to the vote store and
/// one to another store. If a write is larger than half the reserve, the free space must be at least the size of the
/// write plus half the reserve.
pub const RESERVE_BYTES: u64 = 32 << 20;

/// LMDB maps its lock files, and the process gets a signal instead of an error if the disk has no room for them.
const LOCK_FILES_BYTES: u64 = 256 << 10;

static IS_RELEASED: AtomicBool = AtomicBool::new(false);

/// Lets this process write into the reserve. That is for a command that frees space on a stopped node, and must write
/// first: the reserve would block the cure for a full disk. A write that does not fit still changes nothing.
///
/// # Errors
/// If the disk of the data folder is too full even to open the stores.
pub fn release_reserve(data: &Path) -> Result<(), StoreError> {
    if let Some(free_bytes) = free_bytes(data).ok().filter(|free| *free < LOCK_FILES_BYTES) {
        let file = data.display().to_string();
        return Err(StoreError::NoRoom { file, free_bytes, reserve_bytes: LOCK_FILES_BYTES });
    }
    IS_RELEASED.store(true, Ordering::Relaxed);
    Ok(())
}

/// [`RESERVE_BYTES`], unless this process has released the reserve.
pub(crate) fn reserve_bytes() -> u64 {
    if IS_RELEASED.load(Ordering::Relaxed) { 0 } else { RESERVE_BYTES }
}

/// The number of free bytes that this process's user can use on the disk containing `folder`.
pub fn free_bytes(folder: &Path) -> std::io::Result<u64> {
    let disk = rustix::fs::statvfs(folder)?;
    Ok(disk.f_bavail.saturating_mul(disk.f_frsize))
}

/// Checks that there is enough free space to start a write.
pub(super) fn check(file: &File) -> Result<(), StoreError> {
    require(file, reserve_bytes())
}

/// Fails if the disk is so full that this may be why a write has failed.
pub(super) fn check_after_failure(file: &File) -> Result<(), StoreError> {
    require(file, RESERVE_BYTES)
}

/// Checks that there is enough free space to commit a write of this size.
pub(super) fn check_size(file: &File, bytes: u64) -> Result<(), StoreError> {
    match bytes <= RESERVE_BYTES / 2 {
        true => Ok(()),
        false => require(file, bytes.saturating_add(reserve_bytes() / 2)),
    }
}

impl File {
    /// Fails unless the file's disk has so many bytes free.
    pub(crate) fn require_room(&self, bytes: u64) -> Result<(), StoreError> {
        require(self, bytes)
    }
}

fn require(file: &File, reserve_bytes: u64) -> Result<(), StoreError> {
    let path = file.path();
    let free_bytes = free_bytes(path.parent().unwrap_or(path))
        .map_err(|error| file.error("checking the free disk space", error.into()))?;
    match free_bytes >= reserve_bytes {
        true => Ok(()),
        false => Err(StoreError::NoRoom { file: file.name().to_owned(), free_bytes, reserve_bytes }),
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use crate::backup::{VerifyOptions, verify};
    use crate::execute::Executed;
    use crate::testing::{build, options, put};
    use crate::{Ledger, LedgerError, OpenOptions};

    /// Commits larger and larger blocks until one is refused. Returns that block and the error.
    fn fill(ledger: &Ledger) -> (Arc<Executed>, LedgerError) {
        (1..)
            .find_map(|number: u32| {
                let batches: Vec<_> = (0..number).map(|index| put(number << 16 | index, &[7; 900])).collect();
                let executed = build(ledger, &batches);
                let refused = ledger.commit(std::slice::from_ref(&executed)).err()?;
                Some((executed, refused))
            })
            .unwrap()
    }

    #[test]
    fn a_node_with_a_full_map_resumes_with_a_larger_one() {
        let folder = tempfile::tempdir().unwrap();
        let open = |map_bytes| Ledger::open(&OpenOptions { map_bytes, ..options(folder.path()) }).unwrap();
        let ledger = open(1 << 20);
        let (block, refused) = fill(&ledger);
        assert!(refused.is_out_of_space(), "{refused}");
        let words = ["-01.lmdb: the map of 1048576 bytes is full", "--map-gib"];
        assert!(words.iter().all(|word| refused.to_string().contains(word)), "{refused}");
        let head = ledger.head();
        // Reads still work, and another attempt fails without doing harm.
        let reader = ledger.reader();
        assert!(reader.block(head.height).unwrap().is_some());
        assert!(ledger.commit(std::slice::from_ref(&block)).unwrap_err().is_out_of_space());
        drop((ledger, reader));

        let ledger = open(1 << 26);
        // The block store may have committed the block before another store ran out of room.
        assert!([head.height, head.height + 1].contains(&ledger.head().height));
        if ledger.head() == head {
            ledger.commit(std::slice::from_ref(&block)).unwrap();
        }
        assert_eq!(ledger.head().id, block.id());
        drop(ledger);
        let checked = VerifyOptions {
            directory: folder.path().to_owned(),
            genesis: None,
            certificates: None,
            registry: Some(options(folder.path()).registry),
        };
        assert_eq!(verify(&checked, &mut |_, _, _| {}).unwrap().head.id, block.id());
    }
}
