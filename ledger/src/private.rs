//! The file of the private store. It does not follow from the chain, so it is no part of a [`Ledger`](crate::Ledger):
//! nothing that executes or commits a block can read it or wait for it. The node defines its records.

use std::fs;
use std::io::{self, ErrorKind};
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};

use parking_lot::{FairMutex, Mutex, MutexGuard, RecursiveRwLock};

use crate::durable::{TempFile, restrict_to_owner, sync_folder, temp_path, unless_missing};
use crate::store::{Durability, File, HeldFile, Snapshot, StoreError, Writer, pages, schema};

pub const PRIVATE_FILE: &str = "private-01.lmdb";
/// Like the meta records of the other files: the magic, the kind 6, and the format 1.
pub(crate) const META: &[u8] = b"dgt\0\x06\0\0\0\x01";
/// How much one transaction of a copy writes. LMDB keeps it in memory.
const COPY_BYTES: usize = 8 << 20;

/// Whoever uses it must hold the data folder's lock.
pub struct PrivateFile {
    path: PathBuf,
    /// `None` until it is opened.
    file: RecursiveRwLock<Option<File>>,
    /// Held by each write, and while the records are copied. It is fair, so a client's write waits for one step of a scan.
    writing: FairMutex<()>,
    /// Held while the file is opened or dumped.
    upkeep: Mutex<()>,
    /// Held by a [`BackingUp`] or a [`Rewriting`].
    copying: Mutex<()>,
    is_rewriting: AtomicBool,
}

/// The right to replace the file. No backup set with its records is being written meanwhile.
pub struct Rewriting<'a> {
    file: &'a PrivateFile,
    _copying: MutexGuard<'a, ()>,
}

/// The right to dump the file. It must last until the set is finished, because a purge removes the dumps from unfinished
/// sets.
pub struct BackingUp<'a> {
    pub(crate) file: &'a PrivateFile,
    _copying: MutexGuard<'a, ()>,
}

impl PrivateFile {
    pub fn in_folder(data: &Path) -> Self {
        let (file, writing, upkeep, copying, is_rewriting) = Default::default();
        Self { path: data.join(PRIVATE_FILE), file, writing, upkeep, copying, is_rewriting }
    }

    pub fn path(&self) -> &Path {
        &self.path
    }

    pub fn is_open(&self) -> bool {
        self.file.read().is_some()
    }

    pub fn exists(&self) -> bool {
        self.path.symlink_metadata().is_ok()
    }

    /// Checks the whole file and opens it, or creates it.
    pub fn open(&self) -> Result<(), StoreError> {
        let _upkeep = self.upkeep.lock();
        if self.is_open() {
            return Ok(());
        }
        if self.exists() {
            // A killed purge or restore leaves values behind that may be erased later.
            remove_with_lock(&temp_path(&self.real_path()?)).map_err(failed("removing an old copy"))?;
            self.keep_from_others()?;
        } else {
            let (unfinished, file) = begin(&self.path)?;
            file.change(|writer| writer.put(schema::META, META))?;
            drop(file);
            unfinished.publish().map_err(failed("creating"))?;
        }
        *self.file.write() = Some(self.checked(open_to_write)?);
        Ok(())
    }

    /// Like [`Self::open`], but changes nothing, so it also works on a read-only file system.
    pub fn open_to_read(&self) -> Result<(), StoreError> {
        *self.file.write() = Some(self.checked(File::open_existing)?);
        Ok(())
    }

    /// `mdb_load` and `cp` create files that all users can read.
    fn keep_from_others(&self) -> Result<(), StoreError> {
        let mode_of =
            |path: &Path| path.metadata().map(|found| found.permissions().mode()).map_err(failed("finding"));
        let path = self.real_path()?;
        let mode = mode_of(&path)?;
        let is_shared = mode & 0o077 != 0;
        if !is_shared {
            return Ok(());
        }
        let Err(error) = restrict_to_owner(&self.path) else {
            tracing::info!("other users had access to {PRIVATE_FILE}; restricted it to its owner");
            return Ok(());
        };
        // The file probably has another owner. Its group may then be how this user gets access, as on Kubernetes.
        let can_all_reach = mode_of(&path.with_file_name(""))? & 0o001 != 0;
        if can_all_reach && mode & 0o006 != 0 {
            let problem = format!("{error}. All users can read the file, so make the node's user its owner");
            return Err(failed("restricting access")(io::Error::other(problem)));
        }
        Ok(())
    }

    /// Reading a damaged page through the map could crash the process, so all are checked first.
    fn checked(&self, open: fn(&Path) -> Result<File, StoreError>) -> Result<File, StoreError> {
        pages::check(&self.path, &mut |_| {})?;
        let file = open(&self.path)?;
        let is_ours = file.read()?.get(schema::META)? == Some(META);
        match is_ours {
            true => Ok(file),
            false => {
                Err(StoreError::damaged(PRIVATE_FILE, "meta", "it is not a private store of this version"))
            }
        }
    }

    pub fn read<T, E: From<StoreError>>(
        &self,
        look: impl FnOnce(&Snapshot<'_>) -> Result<T, E>,
    ) -> Result<T, E> {
        let file = self.file.read();
        look(&file.as_ref().ok_or_else(closed)?.read()?)
    }

    /// Like [`File::change`]. The change is durable when this returns.
    pub fn change(
        &self,
        change: impl Fn(&mut Writer<'_>) -> Result<(), StoreError>,
    ) -> Result<(), StoreError> {
        let _writing = self.writing.lock();
        self.file.read().as_ref().ok_or_else(closed)?.change(change)
    }

    /// Gives one version of the records to a backup, whether the file is open or not.
    pub(crate) fn hold<T, E: From<StoreError>>(
        &self,
        dump: impl FnOnce(&HeldFile<'_>) -> Result<T, E>,
    ) -> Result<T, E> {
        let _upkeep = self.upkeep.lock();
        match &*self.file.read() {
            Some(file) => dump(&file.hold()?),
            None => dump(&self.checked(File::open_existing)?.hold()?),
        }
    }

    /// Waits for the end of a purge.
    pub fn backing_up(&self) -> BackingUp<'_> {
        BackingUp { file: self, _copying: self.copying.lock() }
    }

    /// `None` during a backup.
    pub fn rewriting(&self) -> Option<Rewriting<'_>> {
        let copying = self.copying.try_lock()?;
        self.is_rewriting.store(true, Ordering::Relaxed);
        Some(Rewriting { file: self, _copying: copying })
    }

    /// Whether a write would have to wait for a copy of the whole file.
    pub fn is_rewriting(&self) -> bool {
        self.is_rewriting.load(Ordering::Relaxed)
    }

    /// The most that a copy of the records takes.
    pub fn used_bytes(&self) -> Result<u64, StoreError> {
        let stats = self.file.read().as_ref().ok_or_else(closed)?.read()?.stats()?;
        Ok((stats.branch_pages + stats.leaf_pages + stats.overflow_pages) as u64
            * u64::from(stats.page_bytes))
    }

    /// If the file is a symbolic link, its target is what must be replaced.
    fn real_path(&self) -> Result<PathBuf, StoreError> {
        self.path.canonicalize().map_err(failed("finding"))
    }
}

impl Drop for Rewriting<'_> {
    fn drop(&mut self) {
        self.file.is_rewriting.store(false, Ordering::Relaxed);
    }
}

impl Rewriting<'_> {
    /// Replaces the file with a copy of the records whose keys `keeps` accepts, because LMDB leaves deleted values in
    /// free pages. `finish` changes the copy before it takes effect. Reads go on meanwhile, and writes wait.
    pub fn rewrite(
        self,
        keeps: impl Fn(&Snapshot<'_>, &[u8]) -> Result<bool, StoreError>,
        finish: impl Fn(&mut Writer<'_>) -> Result<(), StoreError>,
    ) -> Result<(), StoreError> {
        let _writing = self.file.writing.lock();
        let path = self.file.real_path()?;
        let (unfinished, copy) = begin(&path)?;
        self.file.read(|view| copy_records(view, |key| keeps(view, key), &copy))?;
        copy.change(finish)?;
        copy.sync()?;
        drop(copy);
        let mut file = self.file.file.write();
        // If a stock tool has the old file open, its table of readers is still there, and does not fit the new file.
        unless_missing(fs::remove_file(lock_of(&path))).map_err(failed("removing the lock file"))?;
        *file = None;
        let published = unfinished.publish().map_err(failed("replacing"));
        *file = Some(open_to_write(&self.file.path)?);
        published
    }
}

fn open_to_write(path: &Path) -> Result<File, StoreError> {
    File::open_growing(path, Durability::EveryCommit, 0)
}

fn copy_records(
    view: &Snapshot<'_>,
    keeps: impl Fn(&[u8]) -> Result<bool, StoreError>,
    copy: &File,
) -> Result<(), StoreError> {
    let write = |records: &[(Vec<u8>, Vec<u8>)]| {
        copy.change(|writer| records.iter().try_for_each(|(key, stored)| writer.append_stored(key, stored)))
    };
    let (mut records, mut bytes) = (Vec::new(), 0);
    view.for_each_stored(&[], |key, stored| {
        if !keeps(key)? {
            return Ok(());
        }
        bytes += key.len() + stored.len();
        records.push((key.to_vec(), stored.to_vec()));
        if bytes < COPY_BYTES {
            return Ok(());
        }
        bytes = 0;
        write(&std::mem::take(&mut records))
    })?;
    write(&records)
}

fn begin(path: &Path) -> Result<(TempFile, File), StoreError> {
    remove_with_lock(&temp_path(path)).map_err(failed("removing an old copy"))?;
    let unfinished = TempFile::create(path, 0o600).map_err(failed("creating"))?;
    let file = File::open_growing(unfinished.path(), Durability::OnlySync, 0)?;
    Ok((unfinished, file))
}

fn lock_of(path: &Path) -> PathBuf {
    let mut lock = path.as_os_str().to_owned();
    lock.push("-lock");
    lock.into()
}

fn remove_with_lock(path: &Path) -> io::Result<()> {
    unless_missing(fs::remove_file(path))?;
    unless_missing(fs::remove_file(lock_of(path)))
}

/// Whether a file of a backup set has private values.
pub fn is_private_dump(name: &str) -> bool {
    name.starts_with(PRIVATE_FILE)
}

/// Removes the private values from the sets that killed backups have left unfinished in a folder.
pub fn remove_unfinished_dumps(_no_backup_runs: &Rewriting<'_>, sets: &Path) -> io::Result<()> {
    let is_unfinished = |path: &PathBuf| path.extension().is_some_and(|it| it == "tmp") && path.is_dir();
    for folder in paths_in(sets)?.into_iter().filter(is_unfinished) {
        for file in paths_in(&folder)? {
            if file.file_name().is_some_and(|name| is_private_dump(&name.to_string_lossy())) {
                unless_missing(fs::remove_file(file))?;
                sync_folder(&folder)?;
            }
        }
    }
    Ok(())
}

/// A folder that is gone has none: a set without private values may have been finished meanwhile.
fn paths_in(folder: &Path) -> io::Result<Vec<PathBuf>> {
    match fs::read_dir(folder) {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(Vec::new()),
        entries => entries?.map(|entry| Ok(entry?.path())).collect(),
    }
}

fn failed(operation: &'static str) -> impl FnOnce(io::Error) -> StoreError {
    StoreError::io(PRIVATE_FILE, operation)
}

fn closed() -> StoreError {
    failed("reading")(io::Error::other("the file is not open yet"))
}
