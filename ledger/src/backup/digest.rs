//! The record digest of a file: what `mdb_dump -n FILE | sed '1,/HEADER=END/d' | sha256sum` prints.

use std::path::Path;

use ledger_types::Hash;
use sha2::{Digest as _, Sha256};

use super::dump::{DATA_END, push_hex_line};
use crate::store::{File, FileOptions, StoreError, pages};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct FileDigest {
    /// SHA-256 of the dump's text after its header.
    pub sha256: Hash,
    pub records: u64,
}

/// Computes the digest of a file's records. Writes nothing but LMDB's lock file, which is removed afterwards.
pub fn digest(path: &Path) -> Result<FileDigest, StoreError> {
    // A damaged page could crash LMDB.
    pages::check_structure(path)?;
    sum(&File::open(path, FileOptions::EXISTING)?)
}

fn sum(file: &File) -> Result<FileDigest, StoreError> {
    let mut hasher = Sha256::new();
    let mut records = 0;
    let mut line = Vec::new();
    file.read()?.for_each_stored(&[], |key, value| {
        for part in [key, value] {
            line.clear();
            push_hex_line(&mut line, part);
            hasher.update(&line);
        }
        records += 1;
        Ok::<_, StoreError>(())
    })?;
    hasher.update(DATA_END.as_bytes());
    hasher.update(b"\n");
    Ok(FileDigest { sha256: Hash(hasher.finalize().into()), records })
}
