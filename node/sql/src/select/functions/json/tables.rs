//! The functions in `FROM` that make a row of each member. They rewrite an object or an array so that each value is a
//! string with the column's text, because SQLite would convert any other.

use std::borrow::Cow;

use rusqlite::Connection;

use super::document::{Shape, for_each_member, quoted, text_of};
use crate::select::functions::signature::table;
use crate::select::functions::{Computed, Signature, check_size, define, string};
use crate::select::types::SqlType::{Extracted, Json, Text};
use crate::sqlite::excerpt;

pub(super) const SIGNATURES: &[Signature] = &[
    table("json_each", &[Json], Some(Extracted), Extracted, "_json_members($1)"),
    // SQLite's `->` follows its paths.
    table("json_each", &[Json, Text], Some(Extracted), Extracted, "_json_members($1 -> $2)").extension(),
    table("json_each_text", &[Json], Some(Text), Text, "_json_field_texts($1)"),
    table("json_array_elements", &[Json], None, Json, "_json_elements($1)"),
    table("json_array_elements_text", &[Json], None, Text, "_json_element_texts($1)"),
    table("jsonb_each", &[Json], Some(Extracted), Extracted, "_json_fields(_jsonb($1))"),
    table("jsonb_each_text", &[Json], Some(Text), Text, "_json_field_texts(_jsonb($1))"),
    table("jsonb_array_elements", &[Json], None, Json, "_json_elements(_jsonb($1))"),
    table("jsonb_array_elements_text", &[Json], None, Text, "_json_element_texts(_jsonb($1))"),
];

/// Makes the text of a row's last column from a member's JSON.
type Column = fn(&str) -> Computed<Option<Cow<'_, str>>>;

pub(super) fn register(db: &Connection, max_bytes: usize) -> rusqlite::Result<()> {
    let functions: [(&'static str, &'static [Shape], &'static str, Column); 5] = [
        ("_json_members", &[Shape::Object, Shape::Array], "an object or an array", extracted),
        ("_json_fields", &[Shape::Object], "an object", extracted),
        ("_json_field_texts", &[Shape::Object], "an object", text_of),
        ("_json_elements", &[Shape::Array], "an array", unchanged),
        ("_json_element_texts", &[Shape::Array], "an array", text_of),
    ];
    for (name, shapes, expected, column) in functions {
        define(db, name, 1..=1, move |call| {
            let json = string(call, 0)?;
            if !shapes.contains(&Shape::of(json)) {
                return Err(
                    format!("the JSON function in FROM needs {expected}, not {}", excerpt(json)).into()
                );
            }
            rows(json, column, max_bytes)
        })?;
    }
    Ok(())
}

fn unchanged(value: &str) -> Computed<Option<Cow<'_, str>>> {
    Ok(Some(Cow::Borrowed(value)))
}

fn extracted(value: &str) -> Computed<Option<Cow<'_, str>>> {
    if value == "null" { Ok(None) } else { unchanged(value) }
}

fn rows(json: &str, column: Column, max_bytes: usize) -> Computed<String> {
    let (open, close) = if Shape::of(json) == Shape::Object { ('{', '}') } else { ('[', ']') };
    let mut rows = String::from(open);
    for_each_member(json, |key, value| {
        if rows.len() > 1 {
            rows.push(',');
        }
        if let Some(key) = key {
            rows += &quoted(&key)?;
            rows.push(':');
        }
        match column(value)? {
            Some(text) => rows += &quoted(&text)?,
            None => rows += "null",
        }
        check_size(rows.len(), max_bytes)
    })?;
    rows.push(close);
    Ok(rows)
}
