//! Errors from reading or writing the mirror.

use crate::connect::{ConnectError, explain};

pub(crate) type Result<T> = std::result::Result<T, MirrorError>;

#[derive(Debug, thiserror::Error)]
pub enum MirrorError {
    #[error(transparent)]
    Connect(#[from] ConnectError),
    #[error("{}", explain(.0))]
    Database(tokio_postgres::Error),
    #[error(
        "the mirror's position has changed unexpectedly. Either another feed writes to this database, or the \
         database was restored from a dump"
    )]
    CursorMoved,
    #[error(
        "the schema `ledger` is not a complete mirror. Either the database is still being restored, or another \
         program uses a schema of that name"
    )]
    Incomplete,
    #[error("cannot sign the published rows: {0}")]
    Signing(String),
    /// The only error that reconnecting cannot fix.
    #[error("{0}")]
    Incompatible(String),
}

impl From<tokio_postgres::Error> for MirrorError {
    fn from(error: tokio_postgres::Error) -> Self {
        Self::Database(error)
    }
}

pub(crate) fn unsigned(reason: impl std::fmt::Display) -> MirrorError {
    MirrorError::Signing(reason.to_string())
}

pub(crate) fn undecodable(what: &str, reason: impl std::fmt::Display) -> MirrorError {
    MirrorError::Incompatible(format!("cannot decode {what}: {reason}"))
}
