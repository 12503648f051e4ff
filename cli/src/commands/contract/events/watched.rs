//! A locked file that notices when somebody else renames, deletes or changes it. Editors and logrotate ignore locks.

use std::fs::{File, Metadata, OpenOptions, TryLockError};
use std::io::{Error, ErrorKind, Result, stderr};
use std::os::fd::{AsFd as _, AsRawFd as _};
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};

pub(super) struct WatchedFile {
    path: PathBuf,
    file: File,
    /// As this process has left it.
    metadata: Metadata,
}

impl WatchedFile {
    /// Fails with [`ErrorKind::WouldBlock`] if another process has the lock.
    pub(super) fn open(path: &Path, options: &OpenOptions) -> Result<Self> {
        let file = options.open(path)?;
        if !file.metadata()?.is_file() {
            return Err(Error::other("the path is not a regular file"));
        }
        file.try_lock().map_err(|error| match error {
            TryLockError::WouldBlock => {
                Error::new(ErrorKind::WouldBlock, "another process is appending to the file")
            }
            TryLockError::Error(error) => error,
        })?;
        Ok(Self { path: path.to_owned(), metadata: file.metadata()?, file })
    }

    pub(super) fn file(&self) -> &File {
        &self.file
    }

    pub(super) fn metadata(&self) -> &Metadata {
        &self.metadata
    }

    pub(super) fn is_changed(&self) -> bool {
        self.found(self.metadata.len()).is_none_or(|it| it.modified().ok() != self.metadata.modified().ok())
    }

    /// Whether it was deleted under its own name, and not renamed first. Only Linux tells.
    pub(super) fn is_deleted(&self) -> bool {
        let mut deleted = self.path.file_name().unwrap_or_default().to_owned();
        deleted.push(" (deleted)");
        std::fs::read_link(format!("/proc/self/fd/{}", self.file.as_raw_fd()))
            .is_ok_and(|it| it.ends_with(deleted))
    }

    /// Makes a durable change, after which the file has this length. Returns `false` if somebody else came in between,
    /// so that the change may not have reached the file under this name.
    pub(super) fn write(&mut self, length: u64, change: impl FnOnce(&File) -> Result<()>) -> Result<bool> {
        if self.is_changed() {
            return Ok(false);
        }
        change(&self.file)?;
        // Before the sync, which takes far longer: whoever renames the file from here on has the change in it.
        let found = self.found(length);
        self.file.sync_data()?;
        Ok(found.map(|found| self.metadata = found).is_some())
    }

    /// A script may send standard error to the same file. What this process has said there is no change by others.
    pub(super) fn accept_own_messages(&mut self) -> Result<()> {
        let found = File::from(stderr().as_fd().try_clone_to_owned()?).metadata()?;
        if (found.dev(), found.ino()) == (self.metadata.dev(), self.metadata.ino()) {
            self.metadata = found;
        }
        Ok(())
    }

    /// What the path leads to, if that is this file and has this length.
    fn found(&self, length: u64) -> Option<Metadata> {
        let expected = (self.metadata.dev(), self.metadata.ino(), length);
        self.path.metadata().ok().filter(|it| (it.dev(), it.ino(), it.len()) == expected)
    }
}
