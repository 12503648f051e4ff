//! The interface through which the API runs SQL on containers.

use std::future::Future;
use std::pin::Pin;

use dgt_api_types::SqlRequest;
use ledger_types::{Address, BlockId};
use serde::{Deserialize, Serialize};

use super::private::PrivateError;
use crate::grants::ReadScope;
use crate::http::claimant::Claimant;
use crate::http::error::{ApiError, ErrorKind};

pub type SqlFuture<'a, T> = Pin<Box<dyn Future<Output = Result<T, SqlError>> + Send + 'a>>;

pub trait SqlSource: Send + Sync + 'static {
    /// Runs a query against data that includes at least the blocks up to `height`. Dropping the future aborts the
    /// query. The query sees only what `scope` includes, and of private columns only those that this node holds.
    fn select(
        &self,
        claimant: Claimant,
        request: SqlRequest,
        format: SqlFormat,
        scope: ReadScope,
        height: u64,
    ) -> SqlFuture<'_, SqlAnswer>;

    /// Builds the indexes that were too large to build automatically, and returns their names.
    fn reindex(&self) -> SqlFuture<'_, Vec<String>>;

    /// The height of the newest block in the SQL file, or `None` if the file is unavailable.
    fn height(&self) -> Option<u64>;
}

#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub enum SqlFormat {
    Json,
    Csv,
}

#[derive(Debug)]
pub struct SqlAnswer {
    pub height: u64,
    pub head: BlockId,
    /// Of a private query: in how many rows the private values were missing or invalid.
    pub unreadable_rows: Option<u64>,
    /// The address of the first of those rows, and its description for a person.
    pub first_unreadable: Option<(Address, String)>,
    pub body: Vec<u8>,
}

#[derive(Debug)]
pub enum SqlError {
    Invalid(String),
    /// The query exceeds a limit.
    Aborted(String),
    /// A temporary failure: the same query may succeed later.
    Unavailable(String),
    Private(PrivateError),
}

impl From<SqlError> for ApiError {
    fn from(error: SqlError) -> Self {
        match error {
            SqlError::Invalid(reason) => Self::with_reason(ErrorKind::SqlInvalid, reason),
            SqlError::Aborted(reason) => Self::with_reason(ErrorKind::SqlAborted, reason),
            SqlError::Unavailable(reason) => Self::with_reason(ErrorKind::SqlUnavailable, reason),
            SqlError::Private(error) => error.into(),
        }
    }
}
