//! The operators `->` and `->>`, and the functions that describe a JSON value.

use std::borrow::Cow;

use rusqlite::Connection;
use rusqlite::functions::Context;
use rusqlite::types::ValueRef;

use super::document::{Shape, element, field, member_count, text_of, unquoted, validated};
use crate::select::functions::signature::{cast, function, operator};
use crate::select::functions::{Computed, Signature, define, string};
use crate::select::types::SqlType::{Bool, Extracted, Integer, Json, Long, Text};
use crate::sqlite::excerpt;

pub(super) const SIGNATURES: &[Signature] = &[
    operator("->", &[Json, Text], Json, "_json_member($1, $2)"),
    operator("->", &[Json, Long], Json, "_json_member($1, $2)"),
    operator("->>", &[Json, Text], Text, "_json_member_text($1, $2)"),
    operator("->>", &[Json, Long], Text, "_json_member_text($1, $2)"),
    function("json_typeof", &[Json], Text, "json_typeof($1)"),
    function("jsonb_typeof", &[Json], Text, "json_typeof($1)"),
    function("json_array_length", &[Json], Integer, "_json_array_length($1)"),
    function("jsonb_array_length", &[Json], Integer, "_json_array_length($1)"),
    function("json", &[Text], Json, "_json($1)"),
    function("json", &[Json], Json, "$1"),
    cast("json", &[Json], Json, "$1"),
    cast("json", &[Text], Json, "_json($1)"),
    cast("text", &[Json], Text, "$1"),
    cast("text", &[Extracted], Text, "_json_unquoted($1)"),
    // These take SQLite's paths, and so does its own `->`, which gives JSON text.
    function("json_extract", &[Json, Text], Extracted, "nullif($1 -> $2, 'null')").extension(),
    function("json_array_length", &[Json, Text], Integer, "_json_array_length($1 -> $2)").extension(),
    function("json_type", &[Json], Text, "json_type($1)").extension(),
    function("json_type", &[Json, Text], Text, "json_type($1, $2)").extension(),
    function("json_valid", &[Json], Bool, "json_valid($1)").extension(),
    function("json_valid", &[Text], Bool, "json_valid($1)").extension(),
];

pub(super) fn register(db: &Connection) -> rusqlite::Result<()> {
    define(db, "_json_member", 2..=2, |call| Ok(member(call)?.map(str::to_owned)))?;
    define(db, "_json_member_text", 2..=2, |call| owned_text(member(call)?))?;
    define(db, "json_typeof", 1..=1, |call| Ok(type_name(validated(string(call, 0)?)?)))?;
    define(db, "_json_array_length", 1..=1, |call| {
        let json = string(call, 0)?;
        if Shape::of(json) != Shape::Array {
            return Err(format!("json_array_length needs an array, not {}", excerpt(json)).into());
        }
        member_count(json)
    })?;
    define(db, "_json", 1..=1, |call| {
        let json = string(call, 0)?;
        validated(json)?;
        Ok(json.to_owned())
    })?;
    define(db, "_json_unquoted", 1..=1, |call| Ok(unquoted(string(call, 0)?)?.into_owned()))
}

/// What `->>` and `#>>` make of the value that they found.
pub(super) fn owned_text(value: Option<&str>) -> Computed<Option<String>> {
    let Some(value) = value else { return Ok(None) };
    Ok(text_of(value)?.map(Cow::into_owned))
}

fn member<'a>(call: &'a Context<'_>) -> Computed<Option<&'a str>> {
    let json = string(call, 0)?;
    if let ValueRef::Integer(index) = call.get_raw(1) {
        // PostgreSQL's `json` finds nothing there, and its `jsonb` finds the value itself.
        if matches!(index, 0 | -1) && Shape::of(json) == Shape::Scalar && validated(json)? != "null" {
            return Err(format!("{} is not an array; check json_typeof first", excerpt(json)).into());
        }
        return element(json, index);
    }
    let key = string(call, 1)?;
    // SQLite and MySQL take it for a path. As a key, it would silently find nothing.
    if key.starts_with("$.") || key.starts_with("$[") {
        let path = excerpt(key);
        return Err(format!("-> and ->> take a key, not a path; write json_extract(..., {path})").into());
    }
    field(json, key)
}

fn type_name(value: &str) -> &'static str {
    match value.as_bytes().first() {
        Some(b'{') => "object",
        Some(b'[') => "array",
        Some(b'"') => "string",
        Some(b't' | b'f') => "boolean",
        Some(b'n') => "null",
        _ => "number",
    }
}
