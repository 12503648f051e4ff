//! Restores backup sets.

use std::fs;
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};

use ledger_types::{Lineage, NetworkId};

use super::check::{check_files, check_private};
use super::dumps::Dumps;
use super::error::SetError;
use super::manifest::{FORMAT, Manifest, SetFile, SetPrivate};
use super::moment;
use super::progress::{OnProgress, SetProgress};
use crate::backup::dump::{Replace, load, open_dump};
use crate::backup::verify::{Files, check_presence};
use crate::chain::{LedgerError, Moment};
use crate::durable::{TempFolder, create_private_folder, rename, unless_missing};
use crate::private::{self, PRIVATE_FILE};
use crate::snapshot::Marker;
use crate::store::{FileKind, FileLock, FileName, StoreError, is_open_somewhere, schema, seal};

/// A subfolder of the data directory. It holds the new files until all of them have been checked.
const STAGING: &str = "restore.tmp";

/// A backup set to restore.
#[derive(Clone, Copy, Debug)]
pub struct Restoring<'a> {
    pub set: &'a Path,
    /// The data directory. It is created if it does not exist.
    pub data: &'a Path,
    /// The network that the node belongs to, if it is known. The set may be from before some of its rollbacks.
    pub lineage: Option<&'a Lineage>,
    /// Whether to replace existing files.
    pub replace: bool,
    /// Whether the set's private dump may be wanted. If not, it is not read.
    pub with_private: bool,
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
        let manifest = check_files(self.set, self.manifest()?, progress)?;
        self.check_network(manifest.network_id)?;
        let (folder, lock) = self.load(&manifest.files, progress)?;
        let staged = Staged { manifest, data: self.data.to_owned(), folder, _lock: lock };
        staged.check(self.set)?;
        Ok(staged)
    }

    /// Like [`Self::stage`], for a folder of dumps without a manifest. They must make up a ledger.
    pub fn stage_dumps(&self, progress: &mut OnProgress<'_>) -> Result<Staged, SetError> {
        let Dumps { files, private } = Dumps::read(self.set, self.with_private, progress)?;
        let (folder, lock) = self.load(&files, progress)?;
        check_presence(folder.path())?;
        let loaded = open(folder.path())?;
        let head = moment::head_of(&loaded)?;
        let Moment { network_id, format, .. } = loaded.hold()?;
        self.check_network(network_id)?;
        let manifest = Manifest {
            format: FORMAT.to_owned(),
            time: "unknown".to_owned(),
            network_id,
            height: head.height,
            block_id: head.id,
            state_root: head.state_root,
            record_format: format,
            files,
            increment: None,
            private,
        };
        Ok(Staged { manifest, data: self.data.to_owned(), folder, _lock: lock })
    }

    /// Like [`Self::stage`], for a caller that wants only the set's private store, and does not publish.
    pub fn stage_no_ledger(&self, progress: &mut OnProgress<'_>) -> Result<Staged, SetError> {
        let manifest = self.manifest()?;
        self.check_network(manifest.network_id)?;
        check_private(self.set, &manifest, progress)?;
        let (folder, lock) = Self { replace: true, ..*self }.load(&[], progress)?;
        Ok(Staged { manifest, data: self.data.to_owned(), folder, _lock: lock })
    }

    fn manifest(&self) -> Result<Manifest, SetError> {
        let manifest = Manifest::read(self.set)?;
        Ok(Manifest { private: manifest.private.filter(|_| self.with_private), ..manifest })
    }

    fn check_network(&self, found: NetworkId) -> Result<(), SetError> {
        match self.lineage.filter(|lineage| lineage.as_of(found).is_none()).map(Lineage::current) {
            Some(expected) => Err(SetError::OtherNetwork { path: self.set.to_owned(), found, expected }),
            None => Ok(()),
        }
    }

    fn load(
        &self,
        files: &[SetFile],
        progress: &mut OnProgress<'_>,
    ) -> Result<(TempFolder, FileLock), SetError> {
        create_private_folder(self.data).map_err(SetError::io(self.data, "creating"))?;
        let lock = FileLock::take(&self.data.join("node.lock"))?;
        self.check_target()?;
        let folder = self.data.join(STAGING);
        let folder = TempFolder::create(&folder).map_err(SetError::io(&folder, "creating"))?;
        for file in files {
            let dump = open_dump(Some(&self.set.join(&file.dump)))?;
            let mut report =
                |done| _ = progress(SetProgress::records("loading", &file.dump, done, file.records));
            load(dump, &file.file.path_in(folder.path()), Replace::No, &mut report)?;
        }
        Ok((folder, lock))
    }

    fn check_target(&self) -> Result<(), SetError> {
        for name in names_in(self.data)? {
            let path = name.path_in(self.data);
            if !path.exists() {
                continue;
            }
            if !self.replace && name.kind != FileKind::Ids {
                return Err(SetError::Exists { path, advice: "; --replace overwrites it with the backup" });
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

    pub fn manifest(&self) -> &Manifest {
        &self.manifest
    }

    /// Checks that the set's private dump is of a private store, and returns the value of one of its first records.
    pub fn private_record(&self, set: &Path, key: &[u8]) -> Result<Option<Vec<u8>>, SetError> {
        let Some(SetPrivate { dump: name, .. }) = &self.manifest.private else { return Ok(None) };
        let mut dump = open_dump(Some(&set.join(name)))?;
        if dump.next_record()? != Some((schema::META, private::META)) {
            return Err(StoreError::damaged(name, "meta", "it is not the dump of a private store").into());
        }
        while let Some((found, stored)) = dump.next_record()?.filter(|(found, _)| *found <= key) {
            if found == key {
                return Ok(seal::open(key, stored).map(<[u8]>::to_vec));
            }
        }
        Ok(None)
    }

    /// Puts the set's private store, if it has one, in the place of the node's.
    pub fn load_private(&self, set: &Path, progress: &mut OnProgress<'_>) -> Result<(), SetError> {
        let Some(SetPrivate { dump, records, .. }) = &self.manifest.private else { return Ok(()) };
        let mut report = |done| _ = progress(SetProgress::records("loading", dump, done, *records));
        load(open_dump(Some(&set.join(dump)))?, &self.private_store(), Replace::Yes, &mut report)?;
        Ok(())
    }

    /// Leaves the node without a private store.
    pub fn remove_private(&self) -> Result<(), SetError> {
        let remove =
            |path: &Path| unless_missing(fs::remove_file(path)).map_err(SetError::io(path, "removing"));
        remove(&self.private_store())?;
        remove(&self.data.join(PRIVATE_FILE))
    }

    /// Follows a symbolic link, since values that stayed in its target would never be erased. But root must not replace
    /// another user's file for the owner of the link.
    fn private_store(&self) -> PathBuf {
        let path = self.data.join(PRIVATE_FILE);
        let owners = [path.symlink_metadata(), path.metadata()].map(|found| found.map(|it| it.uid()).ok());
        let is_trusted = owners[0] == owners[1] || owners[0] == Some(0);
        path.canonicalize().ok().filter(|_| is_trusted).unwrap_or(path)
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
        let files = open(self.folder())?;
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

fn open(folder: &Path) -> Result<Files, SetError> {
    Ok(Files::open(FileLock::take(&folder.join("node.lock"))?, folder, None)?)
}

fn names_in(folder: &Path) -> Result<Vec<FileName>, SetError> {
    FileName::all_in(folder).map_err(SetError::io(folder, "reading"))
}
