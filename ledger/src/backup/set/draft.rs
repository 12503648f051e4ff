//! The folder of an unfinished backup set.

use std::path::{Path, PathBuf};
use std::{fs, io};

use super::catalog::StoredSet;
use super::configuration;
use super::error::SetError;
use super::manifest::Manifest;
use crate::durable::{TempFolder, temp_path};

#[derive(Clone, Debug)]
pub struct CreatedSet {
    pub set: StoredSet,
    /// The total size of the files that this set shares with earlier sets.
    pub linked_bytes: u64,
    /// Whether it continues an earlier set, even if no block was new.
    pub is_incremental: bool,
}

/// A set that is being written to `FOLDER.tmp`. The folder is removed on drop, so an error leaves no partial set.
pub(super) struct SetDraft {
    folder: TempFolder,
    target: PathBuf,
    /// The size of the files that were linked into the folder so far.
    pub(super) linked_bytes: u64,
}

impl SetDraft {
    /// `target` must be an empty folder or not exist.
    pub(super) fn begin(target: &Path, sealed: Option<&[u8]>) -> Result<Self, SetError> {
        if StoredSet::is_temporary(target) {
            return Err(SetError::ReservedName { path: target.to_owned() });
        }
        let is_free = match fs::read_dir(target) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => true,
            entries => entries.map_err(SetError::io(target, "reading"))?.next().is_none(),
        };
        if !is_free {
            return Err(SetError::Exists {
                path: target.to_owned(),
                advice: "; choose a new folder, such as one named after the date and time",
            });
        }
        let folder =
            TempFolder::create_for_backup(&temp_path(target)).map_err(SetError::io(target, "creating"))?;
        sealed.map(|content| configuration::write(folder.path(), content)).transpose()?;
        Ok(Self { folder, target: target.to_owned(), linked_bytes: 0 })
    }

    pub(super) fn path(&self) -> &Path {
        self.folder.path()
    }

    /// Writes the manifest and gives the folder its final name. The set's other files must already be synced.
    pub(super) fn publish(self, manifest: Manifest) -> Result<CreatedSet, SetError> {
        manifest.write(self.path())?;
        self.folder
            .publish(&self.target)
            .map_err(SetError::io(&self.target, "moving the backup into place"))?;
        let set = StoredSet { folder: self.target, manifest };
        Ok(CreatedSet { set, linked_bytes: self.linked_bytes, is_incremental: false })
    }
}
