//! How values are represented in SQLite, and the setup shared by all connections to the SQL file.

use std::cmp::Ordering;
use std::path::Path;

use rusqlite::{Connection, ErrorCode, OpenFlags, Result, Statement};
use txfamilies::container::{Column, ColumnType, Value, timestamp};

use crate::{decimal, interval, quotient, time};

pub(crate) const INSTANT: &str = "instant";
pub(crate) const DECIMAL: &str = "decimal";
pub(crate) const QUOTIENT: &str = "quotient";
pub(crate) const INTERVAL: &str = "interval";

type TextOrder = fn(&str, &str) -> Ordering;
pub(crate) const COLLATIONS: [(&str, TextOrder); 4] = [
    (INSTANT, time::compare),
    (DECIMAL, decimal::compare),
    (QUOTIENT, quotient::compare),
    (INTERVAL, interval::compare),
];

pub(crate) fn connect(path: &Path, flags: OpenFlags) -> Result<Connection> {
    let connection = Connection::open_with_flags(path, flags | OpenFlags::SQLITE_OPEN_NO_MUTEX)?;
    COLLATIONS.into_iter().try_for_each(|(name, compare)| connection.create_collation(name, compare))?;
    Ok(connection)
}

pub(crate) fn declared_type(kind: ColumnType) -> &'static str {
    match kind {
        ColumnType::Bool => "BOOL INTEGER",
        ColumnType::Byte | ColumnType::Short | ColumnType::Integer | ColumnType::Long => "INTEGER",
        ColumnType::Float | ColumnType::Double => "REAL",
        ColumnType::String => "TEXT",
        ColumnType::Decimal(_) => "TEXT COLLATE decimal",
        ColumnType::Blob => "BLOB",
        ColumnType::Timestamp => "TEXT COLLATE instant",
    }
}

/// Binds the values of `row` to the first parameters. The remaining parameters become NULL.
pub(crate) fn bind_row<'a>(
    statement: &mut Statement<'_>,
    columns: impl Iterator<Item = &'a Column>,
    row: &[Value],
) -> Result<()> {
    statement.clear_bindings();
    (1..).zip(columns.zip(row)).try_for_each(|(index, (Column { kind, .. }, value))| match value {
        Value::Null => Ok(()),
        Value::Bool(value) => statement.raw_bind_parameter(index, value),
        Value::Integer(ms) if *kind == ColumnType::Timestamp => {
            statement.raw_bind_parameter(index, timestamp::format(*ms))
        }
        Value::Integer(number) => statement.raw_bind_parameter(index, number),
        // Convert a FLOAT to `f64` via its JSON encoding, so that `value = 0.1` matches a FLOAT stored as 0.1.
        Value::Float(_) | Value::Double(_) => {
            statement.raw_bind_parameter(index, kind.to_json(value).as_f64())
        }
        Value::Text(text) => statement.raw_bind_parameter(index, text),
        Value::Blob(bytes) => statement.raw_bind_parameter(index, bytes),
    })
}

pub(crate) fn literal(text: &str) -> String {
    format!("'{}'", text.replace('\'', "''"))
}

pub(crate) fn identifier(name: &str) -> String {
    format!("\"{}\"", name.replace('"', "\"\""))
}

/// The start of a text, quoted for an error message.
pub(crate) fn excerpt(text: &str) -> String {
    match text.char_indices().nth(64) {
        Some((end, _)) => format!("{}...", literal(&text[..end])),
        None => literal(text),
    }
}

pub(crate) fn is_damage(error: &rusqlite::Error) -> bool {
    matches!(error.sqlite_error_code(), Some(ErrorCode::DatabaseCorrupt | ErrorCode::NotADatabase))
}

/// Returns SQLite's error message without the SQL text, because that text may differ from what the user wrote.
pub(crate) fn message(error: rusqlite::Error) -> String {
    match error {
        rusqlite::Error::SqlInputError { msg, .. } => msg,
        other => other.to_string(),
    }
}
