//! The rows and errors that result from reading a file.

use txfamilies::container::{ColumnType, Row, RowError, TableSchema};

/// One record of a file, with either its parsed values or the reason why it is invalid.
#[derive(Clone, Debug, PartialEq)]
pub struct SourceRow {
    /// The line on which the record begins, counted from 1.
    pub line: u64,
    /// The record as it appears in the file, without the final line break.
    pub text: String,
    /// The values, already checked against the schema.
    pub values: Result<Row, RowError>,
    /// What truncating has cut from the key's times. It tells two readings within one millisecond from a repeated line.
    pub key_times: String,
    /// The positions of the columns that the file has but this record omits, as a JSON object can.
    pub absent: Vec<usize>,
}

/// Joins what is finer than a millisecond in the key's times. Each cell comes with the position of its column.
pub(crate) fn key_times<'a>(
    schema: &TableSchema,
    cells: impl IntoIterator<Item = (usize, &'a str)>,
) -> String {
    let is_key_time = |at| schema.key().contains(&at) && schema.columns()[at].kind == ColumnType::Timestamp;
    cells
        .into_iter()
        .filter(|(at, _)| is_key_time(*at))
        .flat_map(|(_, text)| [finer_digits(text.trim()), " "])
        .collect()
}

/// The digits after the milliseconds. A time that is one number is returned whole, because its unit is not known here.
fn finer_digits(time: &str) -> &str {
    let is_in_number = |it: char| it.is_ascii_digit() || ".,".contains(it);
    let Some((_, clock)) = time.split_once(':') else {
        return if time.trim_start_matches('-').chars().all(is_in_number) { time } else { "" };
    };
    let clock = clock.split(|it| it != ':' && !is_in_number(it)).next().unwrap_or_default();
    let fraction = clock.split_once(['.', ',']).map_or("", |(_, fraction)| fraction);
    fraction.get(3..).unwrap_or_default().trim_end_matches('0')
}

/// An error that aborts the whole import, as opposed to an error in one row.
#[derive(Debug, thiserror::Error)]
pub enum ImportError {
    #[error(transparent)]
    Io(#[from] std::io::Error),
    #[error("{0}")]
    Invalid(String),
    /// The file can be read once the user has decided something.
    #[error("{reason}")]
    NeedsFlags { reason: String, choices: Vec<Vec<String>> },
    #[error(
        "cannot use the temporary file that holds the checked rows: {0}. To choose another folder for that file, set \
         TMPDIR"
    )]
    Staging(#[from] rusqlite::Error),
}

impl ImportError {
    pub(crate) fn needs(
        reason: impl Into<String>,
        choices: impl IntoIterator<Item = impl IntoIterator<Item = impl Into<String>>>,
    ) -> Self {
        let choices = choices.into_iter().map(|words| words.into_iter().map(Into::into).collect()).collect();
        Self::NeedsFlags { reason: reason.into(), choices }
    }

    /// The ways to resolve the error. Each is a list of words to add to the command line.
    pub fn choices(&self) -> &[Vec<String>] {
        match self {
            Self::NeedsFlags { choices, .. } => choices,
            _ => &[],
        }
    }

    /// Reports both errors, with the choices of the first that has any.
    pub(crate) fn and(&self, other: &Self) -> Self {
        let choices = if self.choices().is_empty() { other.choices() } else { self.choices() };
        Self::needs(format!("{self}\n{other}"), choices)
    }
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
