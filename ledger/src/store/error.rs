//! Storage errors. Each names the file, so that an operator knows where to look.

use std::io::ErrorKind;
use std::path::PathBuf;

use ledger_types::{NetworkId, UnknownProtocol};
use thiserror::Error;

use super::{FileKind, FileName};

#[derive(Debug, Error)]
pub enum StoreError {
    #[error("{file}: {operation} failed: {source}")]
    Failed { file: String, operation: &'static str, source: heed::Error },
    /// A stock LMDB 0.9 tool has the file open.
    #[error(
        "{file}: held by another LMDB version. Check whether mdb_dump, mdb_load or mdb_stat has the file open"
    )]
    HeldByStockTool { file: String },
    #[error(
        "{file}: written by LMDB 1.0 or later, but dgt needs the file format of LMDB 0.9. Move the file away. Then \
         load a dump of the file with `dgt mdb load`, or with an mdb_load of version 0.9"
    )]
    NewerLmdb { file: String },
    #[error(
        "{file}: written by the original DGT or by Sawtooth, whose named databases dgt does not read. To move its \
         data, see docs/build/original-dgt.md"
    )]
    OriginalDgt { file: String },
    #[error("{file}: the map of {map_bytes} bytes is full; restart with a larger --map-gib")]
    MapFull { file: String, map_bytes: usize },
    /// The map is full, and the process cannot get the address space for a larger one.
    #[error(
        "{file}: the map of {map_bytes} bytes is full, and there is no address space for a larger one ({source}); \
         restart with a higher limit on virtual memory (ulimit -v)"
    )]
    NoAddresses { file: String, map_bytes: usize, source: std::io::Error },
    #[error(
        "{file}: only {free_bytes} bytes are free on its disk and {reserve_bytes} must stay free; free some space"
    )]
    NoRoom { file: String, free_bytes: u64, reserve_bytes: u64 },
    /// After a failed write the disk's contents are unknown, and a later sync could succeed although data is missing.
    #[error("{file}: a previous write failed, so nothing more is written to this file; restart dgt")]
    PreviousFailure { file: String },
    #[error("{file}: not a dgt file: it has records but no meta record")]
    Foreign { file: String },
    #[error("{file}: holds {found}, not {expected}")]
    WrongKind { file: String, found: String, expected: &'static str },
    #[error("{file}: format version {found} is not supported; this dgt supports {known}")]
    UnknownVersion { file: String, found: u32, known: u32 },
    #[error("{file}: belongs to network {found}, not {expected}")]
    OtherNetwork { file: String, found: NetworkId, expected: NetworkId },
    /// One of a store's numbered files is missing. `last_height` is `None` if the other files do not show where the
    /// missing one ends.
    #[error(
        "{name} is missing; it holds the heights from {first_height} {}. Mount the file's disk, or restore the file \
         from a backup{}",
        last_height.map_or("onward".to_owned(), |last| format!("to {last}")),
        if name.kind == FileKind::Receipts { "; `dgt start --rebuild` rebuilds it from the blocks" } else { "" }
    )]
    MissingFile { name: FileName, first_height: u64, last_height: Option<u64> },
    #[error("{name}: does not match {other}: {reason}")]
    Mismatch { name: FileName, other: FileName, reason: String },
    /// A file's id filter could not be stored. No data is lost, but id lookups may have to search the file itself.
    #[error("{name}: storing its filter failed: {source}")]
    NoFilter { name: FileName, source: std::io::Error },
    /// A segment could not be written. No data is lost: its keys stay in memory, or in the segments that it replaces.
    #[error("{}: writing a segment failed: {source}", folder.display())]
    NoSegment { folder: PathBuf, source: std::io::Error },
    #[error(
        "ids-01.lmdb is missing or ends before block {base}, and this node no longer stores the blocks needed to \
         rebuild it. Restore the file from the same backup as the other files, or run `dgt snapshot install \
         --replace`"
    )]
    NoIds { base: u64 },
    /// Not a fault: [`crate::Ledger`] completes the log, and tries again.
    #[error("the id log is not complete yet")]
    IdsBehind,
    /// Not a fault: the block is at or below the base.
    #[error("this node no longer has block {height}: its blocks begin above height {base}")]
    Pruned { height: u64, base: u64 },
    /// A page of the file violates the LMDB format.
    #[error("{file}: page {page} is damaged: {reason}")]
    DamagedPage { file: String, page: u64, reason: String },
    #[error(
        "{file}: the state of height {height} is no longer kept; the oldest kept state is at height {oldest}"
    )]
    NoState { file: String, height: u64, oldest: u64 },
    /// The files are intact, but the next blocks need a newer version of dgt.
    #[error(transparent)]
    UnknownProtocol(#[from] UnknownProtocol),
    /// The files are intact, but this node lacks memory, or its engine has a fault.
    #[error(
        "contract {name} cannot run on this node: {reason}. The files are intact: restart dgt, and give it more \
         memory if the cause is a lack of memory"
    )]
    Contract { name: String, reason: String },
    /// Not a fault: the caller no longer needs the result of an execution.
    #[error("the execution was abandoned")]
    Abandoned,
    #[error("{file}: record {record} is damaged: {reason}")]
    Damaged { file: String, record: String, reason: String },
}

impl StoreError {
    /// Whether the map or the disk is full.
    pub fn is_out_of_space(&self) -> bool {
        match self {
            Self::MapFull { .. } | Self::NoAddresses { .. } | Self::NoRoom { .. } => true,
            Self::Failed { source: heed::Error::Io(error), .. } | Self::NoSegment { source: error, .. } => {
                matches!(error.kind(), ErrorKind::StorageFull | ErrorKind::QuotaExceeded)
            }
            _ => false,
        }
    }

    /// Whether this user lacks a permission.
    pub fn is_denied(&self) -> bool {
        matches!(self, Self::Failed { source: heed::Error::Io(error), .. } if error.kind() == ErrorKind::PermissionDenied)
    }

    pub(crate) fn io(
        file: impl std::fmt::Display,
        operation: &'static str,
    ) -> impl FnOnce(std::io::Error) -> Self {
        move |source| Self::Failed { file: file.to_string(), operation, source: source.into() }
    }

    /// Builds the error for a damaged record. `record` identifies the record in human-readable form.
    pub fn damaged(file: &str, record: impl Into<String>, reason: impl std::fmt::Display) -> Self {
        Self::Damaged { file: file.to_owned(), record: record.into(), reason: reason.to_string() }
    }
}
