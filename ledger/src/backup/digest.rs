//! The digest of a file's records. It equals the output of `mdb_dump -n FILE | sed '1,/HEADER=END/d' | sha256sum`. A
//! store has the same digest whether it is kept in one file or split across several.

use std::path::Path;

use ledger_types::Hash;
use sha2::{Digest as _, Sha256};

use super::dump::{DATA_END, push_hex_line};
use crate::store::{File, FileKind, FileName, KeyValue, NumberedStore, StoreError, pages};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct FileDigest {
    /// SHA-256 of the dump's text after its header.
    pub sha256: Hash,
    pub records: u64,
}

/// Computes the digest of a file's records. The only file written is LMDB's lock file, which is removed afterwards.
pub fn digest(path: &Path) -> Result<FileDigest, StoreError> {
    // Check the pages first, because reading a damaged one could crash LMDB.
    pages::check_structure(path)?;
    let mut hasher = RecordHasher::default();
    File::open_existing(path)?.read()?.for_each_stored(&[], |key, stored| {
        hasher.add((key, stored));
        Ok::<_, StoreError>(())
    })?;
    Ok(hasher.finish())
}

/// Computes the digest of a store, across all its files. The caller must hold the directory's lock.
pub fn digest_store(directory: &Path, kind: FileKind) -> Result<FileDigest, StoreError> {
    if !(kind.is_numbered() && FileName::has_later_pairs(directory)) {
        return digest(&FileName::first(kind).path_in(directory));
    }
    pages::check_stores(directory, &[FileKind::Block])?;
    let mut store = NumberedStore::open_blocks(directory, &File::open_existing)?;
    if kind == FileKind::Receipts {
        pages::check_stores(directory, &[kind])?;
        store = NumberedStore::open_receipts(&store, &File::open_existing)?;
    }
    let mut hasher = RecordHasher::default();
    store.for_each_merged(&[], |record| hasher.add(record), |_, _| Ok(()))?;
    Ok(hasher.finish())
}

#[derive(Default)]
struct RecordHasher {
    sha256: Sha256,
    records: u64,
    lines: Vec<u8>,
}

impl RecordHasher {
    fn add(&mut self, (key, stored): KeyValue<'_>) {
        self.lines.clear();
        push_hex_line(&mut self.lines, key);
        push_hex_line(&mut self.lines, stored);
        self.sha256.update(&self.lines);
        self.records += 1;
    }

    fn finish(self) -> FileDigest {
        let sha256 = self.sha256.chain_update(DATA_END).chain_update(b"\n").finalize();
        FileDigest { sha256: Hash(sha256.into()), records: self.records }
    }
}
