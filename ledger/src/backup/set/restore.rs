//! Restores backup sets.

use std::fs;
use std::path::{Path, PathBuf};

use ledger_types::NetworkId;

use super::{Manifest, SetError, check_set, moment};
use crate::backup::dump::{Replace, load, open_dump};
use crate::backup::verify::Files;
use crate::chain::LedgerError;
use crate::durable::{TempFolder, rename, sync_folder, unless_missing};
use crate::store::{FileKind, FileLock, StoreError, is_open_somewhere};

/// The folder in the data directory that holds the new files until all of them are checked.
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

/// New files made from a set, not yet in place. Dropping this removes them.
pub struct Staged {
    manifest: Manifest,
    data: PathBuf,
    folder: TempFolder,
    // Declared last: held until the files are in place or removed.
    _lock: FileLock,
}

impl Restoring<'_> {
    /// Checks the set and creates its four files in a staging folder. Calls `progress` with the file being read or
    /// written and the number of records processed.
    ///
    /// # Errors
    /// After an error, the existing files are unchanged.
    pub fn stage(&self, progress: &mut dyn FnMut(FileKind, u64)) -> Result<Staged, SetError> {
        let manifest = check_set(self.set, progress)?;
        if let Some(expected) = self.network_id.filter(|expected| *expected != manifest.network_id) {
            let path = self.set.to_owned();
            let found = manifest.network_id;
            return Err(SetError::OtherNetwork { path, found, expected });
        }
        fs::create_dir_all(self.data).map_err(SetError::io(self.data, "making"))?;
        let lock = FileLock::take(&self.data.join("node.lock"))?;
        self.check_target()?;
        let folder = self.data.join(STAGING);
        let folder = TempFolder::create(&folder).map_err(SetError::io(&folder, "making"))?;
        let staged = Staged { manifest, data: self.data.to_owned(), folder, _lock: lock };
        for file in &staged.manifest.files {
            let dump = open_dump(Some(&self.set.join(&file.dump)))?;
            let target = staged.folder().join(file.kind.file_name());
            load(dump, &target, Replace::No, &mut |records| progress(file.kind, records))?;
        }
        staged.check()?;
        Ok(staged)
    }

    fn check_target(&self) -> Result<(), SetError> {
        for path in FileKind::ALL.map(|kind| self.data.join(kind.file_name())) {
            if !path.exists() {
                continue;
            }
            if !self.replace {
                return Err(SetError::Exists { path, advice: "; --replace overwrites it with the set" });
            }
            if is_open_somewhere(&path).map_err(SetError::io(&path, "looking for readers of"))? {
                return Err(crate::backup::DumpError::Open { path }.into());
            }
        }
        Ok(())
    }
}

impl Staged {
    pub fn manifest(&self) -> &Manifest {
        &self.manifest
    }

    /// The folder of the new files, where they can be checked before they are published.
    pub fn folder(&self) -> &Path {
        self.folder.path()
    }

    /// Moves the new files into place. The old block store is removed first and the new one is moved last, so a node
    /// refuses to start on an incomplete set.
    pub fn publish(self) -> Result<Manifest, SetError> {
        let old = self.data.join(FileKind::Block.file_name());
        unless_missing(fs::remove_file(&old))
            .and_then(|()| sync_folder(&self.data))
            .map_err(SetError::io(&old, "removing"))?;
        for kind in [FileKind::Consensus, FileKind::Receipts, FileKind::Merkle, FileKind::Block] {
            let from = self.folder().join(kind.file_name());
            let to = self.data.join(kind.file_name());
            // Sync each rename before the next, so that they reach the disk in order.
            rename(&from, &to).map_err(SetError::io(&to, "putting the new file in place"))?;
        }
        Ok(self.manifest)
    }

    /// Checks that the new files match the manifest.
    fn check(&self) -> Result<(), SetError> {
        let lock = FileLock::take(&self.folder().join("node.lock"))?;
        let files = Files::open(lock, self.folder(), None)?;
        let found = files.lineage.current();
        let expected = self.manifest.network_id;
        if found != expected {
            let file = FileKind::Block.file_name().to_owned();
            return Err(LedgerError::Store(StoreError::OtherNetwork { file, found, expected }).into());
        }
        let head = moment::head_of(&files)?;
        if (head.height, head.id) != (self.manifest.height, self.manifest.block_id) {
            let path = Manifest::path(self.folder());
            let found = head.height;
            let reason = format!("says height {}, but the block store is at {found}", self.manifest.height);
            return Err(SetError::Manifest { path, reason });
        }
        Ok(())
    }
}
