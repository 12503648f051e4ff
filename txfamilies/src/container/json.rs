//! Converts rows and keys to and from the formats of the REST interface.

use std::fmt;

use serde_json::Value as Json;

use super::identifier::Identifier;
use super::schema::{Column, TableSchema};
use super::value::{ColumnType, Row, Value, quoted};
use super::written_time::{TimeError, WrittenTime};

/// Why a container or a row cannot be looked up.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum LookupError {
    InvalidName(String),
    InvalidKey(String),
    /// A state value cannot be decoded.
    Damaged(String),
}

impl fmt::Display for LookupError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::InvalidName(reason) | Self::InvalidKey(reason) => f.write_str(reason),
            Self::Damaged(reason) => write!(f, "a state value of the container family is damaged: {reason}"),
        }
    }
}

impl std::error::Error for LookupError {}

/// The row as a JSON array with one value for each column, padded with nulls.
pub fn row_to_json(schema: &TableSchema, row: &[Value]) -> Vec<Json> {
    let padded = row.iter().chain(std::iter::repeat(&Value::Null));
    schema.columns().iter().zip(padded).map(|(column, value)| column.kind.to_json(value)).collect()
}

pub(super) fn parse_name(text: &str) -> Result<Identifier, LookupError> {
    text.parse().map_err(LookupError::InvalidName)
}

/// Parses a row's key. A single-column key is given as plain text, and a multi-column key as a JSON array of strings
/// and integers.
pub(super) fn parse_key(schema: &TableSchema, text: &str) -> Result<Row, LookupError> {
    let texts = match schema.key().len() {
        1 => Some(vec![text.to_owned()]),
        count => texts_in_array(text).filter(|texts| texts.len() == count),
    };
    let texts = texts.ok_or_else(|| {
        let names: Vec<&str> = schema.key_columns().map(|column| column.name.as_str()).collect();
        LookupError::InvalidKey(format!("expected a JSON array with the values of {}", names.join(", ")))
    })?;
    schema.key_columns().zip(&texts).map(|(column, text)| parse_key_value(column, text)).collect()
}

/// Parses the value of a key column.
fn parse_key_value(column: &Column, text: &str) -> Result<Value, LookupError> {
    if column.kind == ColumnType::Timestamp {
        return time(column, text)?.stored(true).map_err(|error| invalid_time(column, text, error));
    }
    column.kind.parse(text).map_err(|reason| LookupError::InvalidKey(format!("{}: {reason}", column.name)))
}

/// The least value of a key column that is not below `text`. Unlike a key, a bound may be finer than a millisecond.
pub fn parse_lower_bound(column: &Column, text: &str) -> Result<Value, LookupError> {
    if column.kind != ColumnType::Timestamp {
        return parse_key_value(column, text);
    }
    let bound = time(column, text)?;
    Ok(Value::Integer(bound.ms + i64::from(bound.is_finer)))
}

/// The greatest value of a key column that is not above `text`.
pub fn parse_upper_bound(column: &Column, text: &str) -> Result<Value, LookupError> {
    if column.kind != ColumnType::Timestamp {
        return parse_key_value(column, text);
    }
    Ok(Value::Integer(time(column, text)?.ms))
}

fn time(column: &Column, text: &str) -> Result<WrittenTime, LookupError> {
    text.parse().map_err(|error| invalid_time(column, text, error))
}

fn invalid_time(column: &Column, text: &str, error: TimeError) -> LookupError {
    LookupError::InvalidKey(format!("{}: {} {error}", column.name, quoted(text)))
}

fn texts_in_array(text: &str) -> Option<Vec<String>> {
    let text_of = |item| match item {
        Json::String(text) => Some(text),
        other => other.as_i64().map(|number| number.to_string()),
    };
    serde_json::from_str::<Vec<Json>>(text).ok()?.into_iter().map(text_of).collect()
}
