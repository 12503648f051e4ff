//! Backup sets. A set is a folder with dumps of a node's four files from the same moment, and a manifest that describes
//! them.
//!
//! The dumps have the format of `mdb_dump -n`, so the stock LMDB tools can restore a set, too. The manifest is written
//! last, after the dumps were read back from the disk. Then the folder gets its final name, so a set is either complete
//! or does not exist.

mod create;
mod error;
mod manifest;
mod moment;
mod restore;

pub use create::{NewSet, create_set};
pub use error::SetError;
pub use manifest::{Manifest, SetFile};
pub use restore::{Restoring, Staged};

use std::path::Path;

use sha2::{Digest as _, Sha256};

use super::FileDigest;
use super::dump::{DATA_END, open_dump, push_hex_line};
use crate::store::FileKind;

/// Checks that a folder has a complete set and that its dumps match the manifest. Calls `progress` with the file being
/// read and the number of records processed.
pub fn check_set(folder: &Path, progress: &mut dyn FnMut(FileKind, u64)) -> Result<Manifest, SetError> {
    let manifest = Manifest::read(folder)?;
    for file in &manifest.files {
        let path = folder.join(&file.dump);
        if !path.is_file() {
            return Err(SetError::Partial { path });
        }
        let found = digest_of_dump(&path, &mut |records| progress(file.kind, records))?;
        if found != file.digest {
            return Err(SetError::Differs { path, expected: file.digest, found });
        }
    }
    Ok(manifest)
}

/// Reads a dump to its end. Returns the digest of its records, as [`super::digest`] computes it for the file.
fn digest_of_dump(path: &Path, progress: &mut dyn FnMut(u64)) -> Result<FileDigest, SetError> {
    let mut dump = open_dump(Some(path))?;
    let mut hasher = Sha256::new();
    let mut lines = Vec::new();
    while let Some((key, value)) = dump.next_record()? {
        lines.clear();
        push_hex_line(&mut lines, key);
        push_hex_line(&mut lines, value);
        hasher.update(&lines);
        if dump.records().is_multiple_of(1 << 12) {
            progress(dump.records());
        }
    }
    hasher.update(DATA_END);
    hasher.update(b"\n");
    Ok(FileDigest { sha256: ledger_types::Hash(hasher.finalize().into()), records: dump.records() })
}
