use rusqlite::ErrorCode;
use serde::{Deserialize, Serialize};
use thiserror::Error;

use crate::sqlite::{is_damage, message};

pub(super) const ONLY_SELECT: &str = "only SELECT is allowed; to change rows, submit a signed transaction";
/// The first words of the statements that get the answer [`ONLY_SELECT`].
pub(super) const WRITES: [&str; 8] =
    ["ALTER", "CREATE", "DELETE", "DROP", "INSERT", "REPLACE", "TRUNCATE", "UPDATE"];

#[derive(Clone, Debug, PartialEq, Eq, Error, Serialize, Deserialize)]
pub enum SelectError {
    #[error("{0}")]
    Invalid(String),
    /// The query exceeds a limit.
    #[error("{0}")]
    Aborted(String),
    /// The same query may succeed later.
    #[error("{0}")]
    Unavailable(String),
    /// The node does not hold the private values of a container in the query.
    #[error("{0}")]
    NotHeld(String),
    #[error("the SQL file is damaged")]
    Damaged,
}

/// The result of reading or translating a statement.
pub(super) type Checked<T> = Result<T, SelectError>;

/// The reason may quote any part of the statement, so it is cut off.
pub(super) fn invalid(reason: impl AsRef<str>) -> SelectError {
    SelectError::Invalid(reason.as_ref().chars().take(1000).collect())
}

impl SelectError {
    /// Classifies an error caused by the user's statement.
    pub(super) fn of_statement(error: rusqlite::Error) -> Self {
        use ErrorCode::{AuthorizationForStatementDenied, OutOfMemory, SystemIoFailure, TooBig};
        match error.sqlite_error_code() {
            Some(AuthorizationForStatementDenied) => Self::Invalid(ONLY_SELECT.to_owned()),
            Some(OutOfMemory) => {
                Self::Aborted("the query needs more memory than query.memory_mib allows".to_owned())
            }
            Some(TooBig) => Self::Aborted("a value is larger than query.answer_mib allows".to_owned()),
            code if code == Some(SystemIoFailure) || is_damage(&error) => error.into(),
            _ => invalid(message(error)),
        }
    }
}

impl From<rusqlite::Error> for SelectError {
    fn from(error: rusqlite::Error) -> Self {
        match error.sqlite_error_code() {
            // SQLite's message would reveal the path.
            Some(ErrorCode::CannotOpen) => Self::Unavailable("the SQL file cannot be opened".to_owned()),
            _ if is_damage(&error)
                || matches!(
                    error,
                    rusqlite::Error::InvalidColumnType(..) | rusqlite::Error::FromSqlConversionFailure(..)
                ) =>
            {
                Self::Damaged
            }
            _ => Self::Unavailable(format!("the SQL file cannot be read: {}", message(error))),
        }
    }
}
