//! What reading a file yields.

use txfamilies::container::{Row, RowError};

/// A record of a file with its values, or the reason why it has none.
#[derive(Clone, Debug, PartialEq)]
pub struct SourceRow {
    /// The line on which the record begins, counted from 1.
    pub line: u64,
    /// The record as the file has it, without the final line break.
    pub text: String,
    /// Checked against the schema.
    pub values: Result<Row, RowError>,
}

/// An error that aborts the whole import, as opposed to an error in one row.
#[derive(Debug, thiserror::Error)]
pub enum ImportError {
    #[error(transparent)]
    Io(#[from] std::io::Error),
    #[error("{0}")]
    Invalid(String),
    #[error("the temporary file for checked rows (TMPDIR selects its folder): {0}")]
    Staging(#[from] rusqlite::Error),
}

impl From<String> for ImportError {
    fn from(reason: String) -> Self {
        Self::Invalid(reason)
    }
}

/// Quotes the start of a text for a message, with control characters escaped.
pub(crate) fn quoted(text: &str) -> String {
    let start = &text[..text.floor_char_boundary(64)];
    format!("{start:?}{}", if start.len() < text.len() { "..." } else { "" })
}
