//! The rows and errors that result from reading a file.

use txfamilies::container::{Row, RowError};

/// One record of a file, with either its parsed values or the reason why it is invalid.
#[derive(Clone, Debug, PartialEq)]
pub struct SourceRow {
    /// The line on which the record begins, counted from 1.
    pub line: u64,
    /// The record as it appears in the file, without the final line break.
    pub text: String,
    /// The values, already checked against the schema.
    pub values: Result<Row, RowError>,
}

/// An error that aborts the whole import, as opposed to an error in one row.
#[derive(Debug, thiserror::Error)]
pub enum ImportError {
    #[error(transparent)]
    Io(#[from] std::io::Error),
    #[error("{0}")]
    Invalid(String),
    #[error(
        "cannot use the temporary file that holds the checked rows (set TMPDIR to choose its folder): {0}"
    )]
    Staging(#[from] rusqlite::Error),
}

impl From<String> for ImportError {
    fn from(reason: String) -> Self {
        Self::Invalid(reason)
    }
}

/// Quotes up to 64 bytes of `text` for use in a message, and escapes control characters.
pub(crate) fn quoted(text: &str) -> String {
    let start = &text[..text.floor_char_boundary(64)];
    format!("{start:?}{}", if start.len() < text.len() { "..." } else { "" })
}
