//! Advisory locks on a node's files. The operating system releases a lock when the process that holds it exits.

use std::fs::{File, OpenOptions, TryLockError};
use std::io::{ErrorKind, Seek as _, Write as _};
use std::os::unix::fs::OpenOptionsExt as _;
use std::path::{Path, PathBuf};
use std::time::Duration;

use thiserror::Error;

use super::{foreign_lock, lock_holder};

#[derive(Debug, Error)]
pub enum LockError {
    #[error(
        "{} is held by process {holder}{}: {}",
        path.display(),
        command.as_ref().map(|command| format!(" ({command})")).unwrap_or_default(),
        if self.may_be_node() { "is the node running?" } else { "wait until that command has finished, or stop it" }
    )]
    Held {
        path: PathBuf,
        /// The process id from the lock file, or `unknown`.
        holder: String,
        /// The holder's program and subcommand, such as `dgt backup create`, if the holder has recorded them.
        command: Option<String>,
    },
    #[error("{}: {source}", path.display())]
    Io { path: PathBuf, source: std::io::Error },
}

impl LockError {
    /// Whether the lock is held by a node or by an unknown process, and not by a command that ends by itself.
    pub fn may_be_node(&self) -> bool {
        let Self::Held { command, .. } = self else { return false };
        // Any other program may embed a node.
        let subcommand = command.as_ref().and_then(|command| command.strip_prefix("dgt ")?.split(' ').next());
        subcommand.is_none_or(|subcommand| subcommand == "start")
    }
}

/// An exclusive lock on a lock file, which contains the owner's process id. Dropping the lock removes the file. If the
/// process is killed, the file remains but the lock is released.
#[derive(Debug)]
pub struct FileLock {
    /// `None` if the file system is read-only and has no lock file.
    file: Option<File>,
    path: PathBuf,
}

impl FileLock {
    pub fn take(path: &Path) -> Result<Self, LockError> {
        let io = |source| LockError::Io { path: path.to_owned(), source };
        loop {
            if foreign_lock::is_in_the_way(path) && !foreign_lock::remove(path).map_err(io)? {
                return Err(held(path));
            }
            let mut open = OpenOptions::new();
            let mut file = open.read(true).write(true).create(true).truncate(false).open(path).map_err(io)?;
            match lock_patiently(&file) {
                Ok(()) => {}
                Err(TryLockError::WouldBlock) => return Err(held(path)),
                Err(TryLockError::Error(source)) => return Err(io(source)),
            }
            // The previous owner may have removed the file after we opened it but before we locked it. Our lock would
            // then be on a file that no other process can see, so try again.
            if !is_still_at(&file, path) {
                continue;
            }
            file.set_len(0).and_then(|()| file.rewind()).map_err(io)?;
            writeln!(file, "{}", std::process::id()).map_err(io)?;
            lock_holder::record(&file);
            return Ok(Self { file: Some(file), path: path.to_owned() });
        }
    }

    /// Like [`FileLock::take`], for callers that only read the guarded files. Also works on a read-only file system. An
    /// existing lock is still honoured there, because its owner may be writing to the same folder through another
    /// mount.
    pub fn take_to_read(path: &Path) -> Result<Self, LockError> {
        match Self::take(path) {
            Err(LockError::Io { source, .. }) if source.kind() == ErrorKind::ReadOnlyFilesystem => {}
            taken => return taken,
        }
        let io = |source| LockError::Io { path: path.to_owned(), source };
        let file = match File::open(path) {
            Err(error) if error.kind() == ErrorKind::NotFound => {
                return Ok(Self { file: None, path: path.to_owned() });
            }
            file => file.map_err(io)?,
        };
        match file.try_lock() {
            Ok(()) => Ok(Self { file: Some(file), path: path.to_owned() }),
            Err(TryLockError::WouldBlock) => Err(held(path)),
            Err(TryLockError::Error(source)) => Err(io(source)),
        }
    }
}

/// Whoever asks whether a lock is held may have to take it for an instant. That must not keep a node from starting.
fn lock_patiently(file: &File) -> Result<(), TryLockError> {
    /// Longer than a busy machine usually keeps a process waiting for its turn, and too short to notice.
    const PAUSE: Duration = Duration::from_millis(20);
    file.try_lock().or_else(|_| {
        std::thread::sleep(PAUSE);
        file.try_lock()
    })
}

/// Builds the [`LockError::Held`] error, with the process id and the command read from the lock file.
fn held(path: &Path) -> LockError {
    let text = std::fs::read_to_string(path).unwrap_or_default();
    let holder = Some(text.trim()).filter(|id| !id.is_empty()).unwrap_or("unknown").to_owned();
    LockError::Held { path: path.to_owned(), holder, command: lock_holder::recorded(path) }
}

impl Drop for FileLock {
    fn drop(&mut self) {
        // Remove the file while the lock is still held. Once the lock is released, the path could refer to another
        // process's lock file.
        if self.file.as_ref().is_some_and(|file| is_still_at(file, &self.path)) {
            let _ = std::fs::remove_file(&self.path);
        }
    }
}

fn is_still_at(file: &File, path: &Path) -> bool {
    use std::os::unix::fs::MetadataExt as _;
    match (file.metadata(), std::fs::metadata(path)) {
        (Ok(ours), Ok(theirs)) => (ours.dev(), ours.ino()) == (theirs.dev(), theirs.ino()),
        _ => false,
    }
}

/// LMDB's reader table: the `-lock` file beside the data file. LMDB never removes this file, so it is removed when the
/// `ReaderTable` is dropped. The file is kept if another process has the data file open and therefore holds a lock on
/// the table.
pub(super) struct ReaderTable(PathBuf);

impl ReaderTable {
    pub(super) fn of(file: &Path) -> Self {
        // If `file` is a symbolic link, the reader table is next to the link's target.
        let mut table = file.canonicalize().unwrap_or_else(|_| file.to_owned()).into_os_string();
        table.push("-lock");
        Self(table.into())
    }

    /// Makes way if the table is another user's. Returns `false` if a process still has the data file open through it.
    pub(super) fn take_over(&self) -> std::io::Result<bool> {
        Ok(!foreign_lock::is_in_the_way(&self.0) || foreign_lock::remove(&self.0)?)
    }

    /// Creates a missing table with its disk space. LMDB would create a sparse file and map it, so that a full disk
    /// kills the process with SIGBUS. Any other failure is left to LMDB, which can do without a table or reports it.
    pub(super) fn allocate(&self) -> std::io::Result<()> {
        /// The size of LMDB's table for its default number of readers.
        const TABLE_BYTES: u64 = 8192;
        let created = OpenOptions::new().write(true).create_new(true).mode(0o600).open(&self.0);
        let allocated = created.and_then(|table| {
            Ok(rustix::fs::fallocate(&table, rustix::fs::FallocateFlags::empty(), 0, TABLE_BYTES)?)
        });
        match allocated {
            Err(error) if matches!(error.kind(), ErrorKind::StorageFull | ErrorKind::QuotaExceeded) => {
                Err(error)
            }
            _ => Ok(()),
        }
    }

    /// Unlinks the table's file. Processes that have the file open keep using it. Other processes create a new file.
    pub(super) fn unlink(&self) {
        let _ = std::fs::remove_file(&self.0);
    }

    /// Whether another process has the data file open. The calling process must not have the data file open: this
    /// method opens and closes the reader table, which would release the caller's fcntl locks on that table.
    pub(super) fn is_held(&self) -> std::io::Result<bool> {
        let table = match OpenOptions::new().read(true).write(true).open(&self.0) {
            // On a read-only file system no process can have a reader table.
            Err(error) if matches!(error.kind(), ErrorKind::NotFound | ErrorKind::ReadOnlyFilesystem) => {
                return Ok(false);
            }
            Err(error) if error.kind() == ErrorKind::PermissionDenied => {
                return foreign_lock::is_held(&self.0);
            }
            table => table?,
        };
        Ok(rustix::fs::fcntl_lock(&table, rustix::fs::FlockOperation::NonBlockingLockExclusive).is_err())
    }
}

impl Drop for ReaderTable {
    fn drop(&mut self) {
        let Ok(table) = OpenOptions::new().read(true).write(true).open(&self.0) else { return };
        let exclusive = rustix::fs::FlockOperation::NonBlockingLockExclusive;
        if rustix::fs::fcntl_lock(&table, exclusive).is_ok() {
            self.unlink();
        }
    }
}
