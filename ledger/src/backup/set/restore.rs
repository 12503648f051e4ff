//! Restores backup sets.

use std::fs;
use std::path::{Path, PathBuf};

use ledger_types::NetworkId;

use super::check::check_set;
use super::error::SetError;
use super::manifest::{Manifest, SetPrivate};
use super::moment;
use super::progress::{OnProgress, SetProgress};
use crate::backup::dump::{Replace, load, open_dump};
use crate::backup::verify::Files;
use crate::chain::LedgerError;
use crate::durable::{TempFolder, rename};
use crate::private::PrivateFile;
use crate::snapshot::Marker;
use crate::store::{FileKind, FileLock, FileName, StoreError, is_open_somewhere};

/// A subfolder of the data directory. It holds the new files until all of them have been checked.
const STAGING: &str = "restore.tmp";

/// A backup set to restore.
#[derive(Clone, Copy, Debug)]
pub struct Restoring<'a> {
    pub set: &'a Path,
    /// The data directory. It is created if it does not exist.
    pub data: &'a Path,
    /// The network that the node belongs to, if it is known.
    pub network_id: Option<NetworkId>,
    /// Whether to replace existing files.
    pub replace: bool,
}

/// The files loaded from a backup set, still in the staging folder. They are removed on drop.
pub struct Staged {
    manifest: Manifest,
    data: PathBuf,
    folder: TempFolder,
    // Declared last, so that the lock is held until the files have been moved into place or removed.
    _lock: FileLock,
}

impl Restoring<'_> {
    /// Checks the set and loads its dumps into a staging folder. If the set is incremental, the caller must then replay
    /// the blocks in its runs.
    ///
    /// # Errors
    /// After an error, the existing files are unchanged.
    pub fn stage(&self, progress: &mut OnProgress<'_>) -> Result<Staged, SetError> {
        let manifest = check_set(self.set, progress)?;
        if let Some(expected) = self.network_id.filter(|expected| *expected != manifest.network_id) {
            let path = self.set.to_owned();
            let found = manifest.network_id;
            return Err(SetError::OtherNetwork { path, found, expected });
        }
        fs::create_dir_all(self.data).map_err(SetError::io(self.data, "creating"))?;
        let lock = FileLock::take(&self.data.join("node.lock"))?;
        self.check_target()?;
        let folder = self.data.join(STAGING);
        let folder = TempFolder::create(&folder).map_err(SetError::io(&folder, "creating"))?;
        let staged = Staged { manifest, data: self.data.to_owned(), folder, _lock: lock };
        for file in &staged.manifest.files {
            let dump = open_dump(Some(&self.set.join(&file.dump)))?;
            let mut report =
                |done| _ = progress(SetProgress::records("loading", &file.dump, done, file.records));
            load(dump, &file.file.path_in(staged.folder()), Replace::No, &mut report)?;
        }
        staged.check(self.set)?;
        Ok(staged)
    }

    fn check_target(&self) -> Result<(), SetError> {
        for name in names_in(self.data)? {
            let path = name.path_in(self.data);
            if !path.exists() {
                continue;
            }
            if !self.replace && name.kind != FileKind::Ids {
                return Err(SetError::Exists { path, advice: "; --replace overwrites it with the set" });
            }
            if is_open_somewhere(&path).map_err(SetError::io(&path, "checking whether the file is open"))? {
                return Err(crate::backup::DumpError::Open { path }.into());
            }
        }
        Ok(())
    }
}

impl Staged {
    /// The folder of the new files, where they can be checked before they are published.
    pub fn folder(&self) -> &Path {
        self.folder.path()
    }

    /// Loads the set's private store into the data directory, unless there is one: that may have the only copy of newer
    /// values.
    pub fn restore_private(&self, set: &Path, progress: &mut OnProgress<'_>) -> Result<(), SetError> {
        let target = PrivateFile::in_folder(&self.data);
        if let Some(SetPrivate { dump, records, .. }) =
            self.manifest.private.as_ref().filter(|_| !target.exists())
        {
            let mut report = |done| _ = progress(SetProgress::records("loading", dump, done, *records));
            load(open_dump(Some(&set.join(dump)))?, target.path(), Replace::No, &mut report)?;
        }
        Ok(())
    }

    /// Moves the new files into place. The oldest block file is removed first and the new one is moved in last. An
    /// interrupted restore therefore leaves that file missing, and the node refuses to start.
    pub fn publish(self) -> Result<Manifest, SetError> {
        let mut new = names_in(self.folder())?;
        let first = new.first().copied().unwrap_or(FileName::first(FileKind::Block));
        new.sort_by_key(|name| (*name == first, name.kind != FileKind::Consensus));
        // Remove the old block, receipts and id files. Include the names of the new files too, because a stale id filter
        // may exist under such a name even if the file does not. Keep the state and vote stores until they are
        // replaced, because an empty data directory would look like a new node.
        let stale = [names_in(&self.data)?, new.clone()].concat();
        for name in stale.iter().filter(|name| !matches!(name.kind, FileKind::Merkle | FileKind::Consensus)) {
            name.remove_from(&self.data).map_err(SetError::io(&name.path_in(&self.data), "removing"))?;
        }
        for name in new {
            let from = name.path_in(self.folder());
            let to = name.path_in(&self.data);
            // Sync each rename before the next, so that they reach the disk in order.
            rename(&from, &to).map_err(SetError::io(&to, "moving the new file into place"))?;
        }
        // The files now belong together, even if the installation of a snapshot had been interrupted.
        Marker::remove(&self.data).map_err(SetError::io(&self.data, "completing"))?;
        Ok(self.manifest)
    }

    /// Checks that the new files match the manifest.
    fn check(&self, set: &Path) -> Result<(), SetError> {
        let lock = FileLock::take(&self.folder().join("node.lock"))?;
        let files = Files::open(lock, self.folder(), None)?;
        let found = files.lineage.current();
        let expected = self.manifest.network_id;
        if found != expected {
            let file = FileKind::Block.file_name().to_owned();
            return Err(LedgerError::Store(StoreError::OtherNetwork { file, found, expected }).into());
        }
        let head = moment::head_of(&files)?;
        let (height, id) = self.manifest.dumped_head();
        if (head.height, head.id) != (height, id) {
            let reason = format!(
                "names block {id} at height {height} as the head, but the dumps end with block {} at height {}",
                head.id, head.height
            );
            return Err(SetError::Manifest { path: Manifest::path(set), reason });
        }
        Ok(())
    }
}

fn names_in(folder: &Path) -> Result<Vec<FileName>, SetError> {
    FileName::all_in(folder).map_err(SetError::io(folder, "reading"))
}
