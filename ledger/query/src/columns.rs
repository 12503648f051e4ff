//! Parses column lists in `CREATE TABLE` syntax, by having SQLite create the table in memory.

use std::collections::BTreeMap;

use rusqlite::Connection;
use txfamilies::container::{Column, Identifier, TableSchema};

use crate::lexer::split;
use crate::sqlite::message;

/// Keywords that are refused, because SQLite would accept them but a container would not enforce them.
const UNSUPPORTED: [&str; 8] =
    ["AS", "AUTOINCREMENT", "CHECK", "COLLATE", "DEFAULT", "ON", "REFERENCES", "UNIQUE"];

/// Parses text such as `ts TIMESTAMP, value DOUBLE NOT NULL, PRIMARY KEY (ts)`.
pub fn parse_columns(text: &str) -> Result<TableSchema, String> {
    match parse(text)? {
        (_, key) if key.is_empty() => Err("a container needs a PRIMARY KEY".to_owned()),
        (columns, key) => TableSchema::new(columns, &key),
    }
}

/// Parses the columns to add to an existing container.
pub fn parse_new_columns(text: &str) -> Result<Vec<Column>, String> {
    match parse(text)? {
        (columns, key) if key.is_empty() => Ok(columns),
        _ => Err("the PRIMARY KEY of a container cannot be changed".to_owned()),
    }
}

fn parse(text: &str) -> Result<(Vec<Column>, Vec<Identifier>), String> {
    if let Some(word) = split(text)?.iter().find(|lexeme| lexeme.is_any(&UNSUPPORTED)) {
        return Err(format!(
            "{} is not supported: a column has a name, a type, and optionally NOT NULL",
            word.text
        ));
    }
    let mut columns = Vec::new();
    let mut key = BTreeMap::new();
    for (name, kind, not_null, place_in_key) in table_info(text).map_err(message)? {
        let name: Identifier = name.parse()?;
        let kind = kind.parse().map_err(|reason| format!("column {name}: {reason}"))?;
        key.extend((place_in_key > 0).then(|| (place_in_key, name.clone())));
        columns.push(Column { not_null, ..Column::new(name, kind) });
    }
    Ok((columns, key.into_values().collect()))
}

fn table_info(text: &str) -> rusqlite::Result<Vec<(String, String, bool, u16)>> {
    let db = Connection::open_in_memory()?;
    db.execute(&format!("CREATE TABLE container ({text}\n)"), [])?;
    let mut info = db.prepare("SELECT name, type, \"notnull\", pk FROM pragma_table_info('container')")?;
    info.query_map([], |row| row.try_into())?.collect()
}
