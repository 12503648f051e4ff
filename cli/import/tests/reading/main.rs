//! Each test reads a file and checks the resulting values or errors.
#![allow(clippy::unwrap_used, clippy::panic, reason = "a test fails by panicking")]

mod cell_formats;
mod changed_files;
mod choices;
mod codes;
mod command;
mod dice;
mod encodings;
mod griddb;
mod headers;
mod inferring;
mod json;
mod layout;
mod long;
mod payments;
mod separators;
mod sheet_totals;
mod spellings;
mod totals;
mod unread_columns;
mod values;
mod workbooks;

use std::io::Cursor;

use import::{CsvOptions, CsvTable, ImportError, InferredSchema, SchemaWishes, SourceRow, TableFile};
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

/// The schema with columns such as `ts TIMESTAMP key; meter STRING key; n LONG`. The first is always in the key.
fn schema_of(columns: &str) -> TableSchema {
    let words: Vec<Vec<_>> = columns.split("; ").map(|column| column.split(' ').collect()).collect();
    let columns = words.iter().map(|it| Column::new(it[0].parse().unwrap(), it[1].parse().unwrap()));
    let key = words.iter().enumerate().filter(|(at, it)| *at == 0 || it.len() > 2);
    let key: Vec<_> = key.map(|(_, it)| it[0].parse().unwrap()).collect();
    TableSchema::new(columns.collect(), &key).unwrap()
}

/// Like [`explained`], for the columns that [`schema_of`] takes.
fn into(columns: &str, file: &(impl AsRef<[u8]> + ?Sized), options: &CsvOptions) -> String {
    explained(&schema_of(columns), file, options)
}

/// The notes and the rows, or the error that aborted the import.
fn explained(schema: &TableSchema, file: &(impl AsRef<[u8]> + ?Sized), options: &CsvOptions) -> String {
    let lines = TableFile::open(Cursor::new(file), options).and_then(|mut file| {
        let table = CsvTable::survey(&mut file, schema, options)?;
        let notes = table.notes().iter().map(|note| Ok(format!("note: {note}")));
        let rows = table.rows(&mut file)?.map(|row| Ok(describe(schema, row?)));
        notes.chain(rows).collect::<Result<Vec<_>, ImportError>>()
    });
    lines.map_or_else(|error| error.to_string(), |lines| lines.join("\n"))
}

/// The columns that `--create` makes, in the form that [`into`] takes but without the key, or its error.
fn created(file: &[u8], options: &CsvOptions) -> Result<String, String> {
    let inferred = TableFile::open(Cursor::new(file), options)
        .and_then(|mut file| InferredSchema::of(&mut file, options, &SchemaWishes::default()));
    let schema = inferred.map_err(|error| error.to_string())?.schema;
    Ok(schema.columns().iter().map(|it| format!("{} {}", it.name, it.kind)).collect::<Vec<_>>().join("; "))
}

#[track_caller]
fn assert_says(text: &str, words: &str) {
    assert!(text.contains(words), "{words:?} is missing from {text:?}");
}
