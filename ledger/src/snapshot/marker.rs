//! The file that marks a data folder while its stores are being exchanged for those of a snapshot.

use std::fs;
use std::io::{self, ErrorKind, Write as _};
use std::path::Path;

use crate::chain::LedgerError;
use crate::durable::{TempFile, sync_folder, unless_missing};

const NAME: &str = "installing";

/// An installation that has begun to change the folder, and has not finished.
pub(crate) struct Marker {
    /// The snapshot's height. It stands in for the old head, which may be gone, and the vote store may know of it.
    pub(super) height: u64,
}

impl Marker {
    /// Fails if the folder is marked.
    pub(crate) fn refuse(directory: &Path) -> Result<(), LedgerError> {
        match Self::read(directory) {
            Ok(None) => Ok(()),
            Ok(Some(_)) => Err(LedgerError::Installing(directory.to_owned())),
            Err(source) => Err(LedgerError::Directory { path: directory.join(NAME), source }),
        }
    }

    pub(super) fn read(directory: &Path) -> io::Result<Option<Self>> {
        match fs::read(directory.join(NAME)) {
            Ok(text) => Ok(Some(Self { height: String::from_utf8_lossy(&text).trim().parse().unwrap_or(0) })),
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
            Err(error) => Err(error),
        }
    }

    pub(super) fn write(&self, directory: &Path) -> io::Result<()> {
        let mut file = TempFile::create(&directory.join(NAME), 0o644)?;
        writeln!(file, "{}", self.height)?;
        file.publish()
    }

    /// Call this once all stores in the folder belong together, and are durable.
    pub(crate) fn remove(directory: &Path) -> io::Result<()> {
        unless_missing(fs::remove_file(directory.join(NAME)))?;
        sync_folder(directory)
    }
}
