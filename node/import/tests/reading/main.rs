//! Each test reads a file and checks the resulting values or errors.
#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]

mod encodings;
mod griddb;
mod json;
mod layout;
mod values;
mod workbooks;

use std::io::Cursor;

use import::{CsvOptions, CsvTable, ImportError, SourceRow, TableFile};
use txfamilies::container::{Column, ColumnType, TableSchema};

/// A schema with the key `id` and a column `the_value` of the given type.
fn schema(kind: ColumnType) -> TableSchema {
    let columns = [("id", ColumnType::Long), ("the_value", kind)]
        .map(|(name, kind)| Column::new(name.parse().unwrap(), kind));
    TableSchema::new(columns.into(), &["id".parse().unwrap()]).unwrap()
}

/// Formats a row's values, separated by `|`. If the row is invalid, formats its error instead.
fn describe(schema: &TableSchema, row: SourceRow) -> String {
    match row.values {
        Ok(values) => {
            let texts =
                schema.columns().iter().zip(&values).map(|(column, value)| column.kind.to_text(value));
            texts.map(|text| text.unwrap_or("NULL".to_owned())).collect::<Vec<_>>().join("|")
        }
        Err(error) => error.at(format_args!("line {}", row.line)),
    }
}

/// Reads a CSV file. Returns one line per row, or the error that aborted the import.
fn read(kind: ColumnType, file: impl AsRef<[u8]>, options: &CsvOptions) -> String {
    let schema = schema(kind);
    let lines = TableFile::open(Cursor::new(file), options).and_then(|mut file| {
        let table = CsvTable::survey(&mut file, &schema, options)?;
        table.rows(&mut file)?.map(|row| Ok(describe(&schema, row?))).collect::<Result<Vec<_>, ImportError>>()
    });
    lines.map_or_else(|error| error.to_string(), |lines| lines.join("\n"))
}

#[track_caller]
fn assert_says(text: &str, words: &str) {
    assert!(text.contains(words), "{words:?} is missing from {text:?}");
}
