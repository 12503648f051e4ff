//! `dgt dump` and `dgt load`: convert an LMDB file to and from text.

mod dump;
mod load;

use std::path::Path;

use anyhow::{Context as _, Result};
use ledger::durable::TempFile;
use ledger::store::{FileLock, LockError};

pub(super) use dump::Dump;
pub(super) use load::Load;

/// Writes an output file atomically.
pub(super) fn write_output<T>(path: &Path, write: impl FnOnce(&mut TempFile) -> Result<T>) -> Result<T> {
    let context = || format!("writing {}", path.display());
    let mut file = TempFile::create(path, 0o666).with_context(context)?;
    let written = write(&mut file)?;
    file.publish().with_context(context)?;
    Ok(written)
}

/// Locks the data folder that contains the file, so that no node runs while the file is read. `None` if no node has
/// ever used this folder.
pub(super) fn lock_to_read(file: &Path) -> Result<Option<FileLock>, LockError> {
    let lock = file.with_file_name("node.lock");
    lock.exists().then(|| FileLock::take_to_read(&lock)).transpose()
}

/// Locks the folder that contains the file, so that no node starts while the file changes.
pub(super) fn lock_to_write(file: &Path) -> Result<FileLock, LockError> {
    FileLock::take(&file.with_file_name("node.lock"))
}
