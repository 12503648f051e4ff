//! Errors that occur while writing or loading a dump.

use std::path::{Path, PathBuf};

use thiserror::Error;

use crate::store::{LockError, StoreError};

#[derive(Debug, Error)]
pub enum DumpError {
    #[error("{dump}: line {line}: {reason}")]
    Line { dump: String, line: u64, reason: String },
    #[error("{name}: {operation} failed: {source}")]
    Io { name: String, operation: &'static str, source: std::io::Error },
    #[error("{}: already exists; use --replace to overwrite it with the dump", path.display())]
    Exists { path: PathBuf },
    #[error("{}: another process has it open", path.display())]
    Open { path: PathBuf },
    #[error("{}: contains {found} records, but the dump has {expected}", path.display())]
    Count { path: PathBuf, expected: u64, found: u64 },
    #[error(transparent)]
    Lock(#[from] LockError),
    #[error(transparent)]
    Store(#[from] StoreError),
}

impl DumpError {
    pub(in crate::backup) fn io(path: &Path, operation: &'static str) -> impl FnOnce(std::io::Error) -> Self {
        let name = path.display().to_string();
        move |source| Self::Io { name, operation, source }
    }
}
