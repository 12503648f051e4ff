//! The columns and cells of a list, and how each format renders them.

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use serde_json::Value;

use super::text::python_bytes;

#[derive(Clone, Copy, Debug)]
pub(crate) struct Column {
    /// The column's key in JSON and YAML output.
    pub(crate) key: &'static str,
    /// The column's heading in tables and CSV.
    pub(crate) heading: &'static str,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Cell {
    Text(String),
    /// An id, address or key in hexadecimal, or base64 for CSV. On a terminal, only its first characters are printed.
    /// CSV never escapes it.
    Id(String),
    Number(u64),
    /// A value of any type. Tables and CSV show null as an empty cell.
    Json(Value),
    /// Binary data. Tables and CSV use Python's bytes notation; JSON and YAML use base64.
    Bytes {
        bytes: Vec<u8>,
        /// A description that terminals show instead of the bytes.
        summary: Option<String>,
    },
}

/// The values of one item, in the order of the columns.
pub(crate) type Row = Vec<Cell>;

/// How many characters of an id are shown in a terminal.
const ID_CHARS: usize = 16;

/// Abbreviates an id to its first characters. Commands accept this prefix in place of the full id.
pub(super) fn short_id(id: &str) -> String {
    id.chars().take(ID_CHARS).collect()
}

impl Cell {
    pub(crate) fn shown(value: &impl ToString) -> Self {
        Self::Text(value.to_string())
    }

    pub(crate) fn id(value: &impl ToString) -> Self {
        Self::Id(value.to_string())
    }

    /// A length.
    pub(crate) fn count(count: usize) -> Self {
        Self::Number(count as u64)
    }

    /// The cell's text as shown in a terminal.
    pub(super) fn short_text(&self) -> String {
        match self {
            Self::Id(id) => short_id(id),
            Self::Bytes { summary: Some(summary), .. } => summary.clone(),
            _ => self.text(),
        }
    }

    /// The cell's text as it is shown in tables and CSV.
    pub(super) fn text(&self) -> String {
        match self {
            Self::Text(text) | Self::Id(text) => text.clone(),
            Self::Number(number) => number.to_string(),
            Self::Json(Value::Null) => String::new(),
            Self::Json(value) => value.as_str().map_or_else(|| value.to_string(), str::to_owned),
            Self::Bytes { bytes, .. } => python_bytes(bytes),
        }
    }

    /// The cell's text, or `None` for null.
    pub(crate) fn nullable_text(&self) -> Option<String> {
        (*self != Self::Json(Value::Null)).then(|| self.text())
    }

    /// Whether this is null or a number of a row. JSON has a DECIMAL, and a large LONG, as text.
    pub(super) fn suits_numbers(&self) -> bool {
        match self {
            Self::Json(Value::String(text)) => text.parse::<serde_json::Number>().is_ok(),
            Self::Json(value) => value.is_number() || value.is_null(),
            _ => false,
        }
    }

    /// The cell's value in JSON and YAML output.
    pub(super) fn value(&self) -> Value {
        match self {
            Self::Text(text) | Self::Id(text) => text.as_str().into(),
            Self::Number(number) => (*number).into(),
            Self::Json(value) => value.clone(),
            Self::Bytes { bytes, .. } => BASE64_STANDARD.encode(bytes).into(),
        }
    }
}
