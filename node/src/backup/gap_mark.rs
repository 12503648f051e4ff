//! Marks a backup set that lacks private values.
//!
//! The mark is an empty file beside the manifest, because earlier releases refuse a manifest with an unknown field.

use std::fs::{self, File};
use std::io;
use std::path::Path;

use ledger::backup::{SetError, StoredSet};
use ledger::durable::sync_folder;

pub const FILE: &str = "lacks-private-values";

pub fn is_in(set: &Path) -> bool {
    set.join(FILE).exists()
}

pub(super) fn write(set: &Path) -> io::Result<()> {
    File::create(set.join(FILE))?.sync_all()?;
    sync_folder(set)
}

/// Deletes a set with its mark. The mark goes last, so that an interrupted deletion leaves no set that looks complete.
pub fn delete_set(set: &Path) -> Result<(), SetError> {
    StoredSet::delete_at(set)?;
    remove_from_deleted(set);
    Ok(())
}

/// Errors are ignored: the set is already gone, and a folder with other files must stay.
pub(crate) fn remove_from_deleted(set: &Path) {
    if fs::remove_file(set.join(FILE)).is_ok() {
        let _ = fs::remove_dir(set);
    }
}
