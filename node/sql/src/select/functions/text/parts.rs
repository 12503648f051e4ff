//! Functions that measure a text, search in it, or take a part of it.

use rusqlite::Connection;
use rusqlite::functions::Context;

use crate::select::functions::signature::{cast, function};
use crate::select::functions::{Computed, Signature, define, integer, string};
use crate::select::types::SqlType::{Blob, Bool, Integer, Long, Text};

pub(super) const SIGNATURES: &[Signature] = &[
    // SQLite's `length` stops at a NUL character.
    function("length", &[Text], Integer, "char_length($1)"),
    function("length", &[Blob], Integer, "length($1)"),
    function("char_length", &[Text], Integer, "char_length($1)"),
    function("character_length", &[Text], Integer, "char_length($1)"),
    function("octet_length", &[Text], Integer, "octet_length($1)"),
    function("octet_length", &[Blob], Integer, "length($1)"),
    function("strpos", &[Text, Text], Integer, "instr($1, $2)"),
    function("strpos", &[Blob, Blob], Integer, "instr($1, $2)").extension(),
    function("instr", &[Text, Text], Integer, "instr($1, $2)").extension(),
    function("instr", &[Blob, Blob], Integer, "instr($1, $2)").extension(),
    function("starts_with", &[Text, Text], Bool, "starts_with($1, $2)"),
    function("substr", &[Text, Long], Text, "_substring($*)"),
    function("substr", &[Text, Long, Long], Text, "_substring($*)"),
    function("substr", &[Blob, Long], Blob, "_blob_substring($*)"),
    function("substr", &[Blob, Long, Long], Blob, "_blob_substring($*)"),
    function("substring", &[Text, Long], Text, "_substring($*)"),
    function("substring", &[Text, Long, Long], Text, "_substring($*)"),
    function("substring", &[Blob, Long], Blob, "_blob_substring($*)"),
    function("substring", &[Blob, Long, Long], Blob, "_blob_substring($*)"),
    function("left", &[Text, Long], Text, "_left($1, $2)"),
    function("right", &[Text, Long], Text, "_right($1, $2)"),
    function("split_part", &[Text, Text, Long], Text, "split_part($*)"),
    function("trim", &[Text], Text, "trim($1)"),
    function("trim", &[Text, Text], Text, "trim($1, $2)"),
    function("btrim", &[Text], Text, "trim($1)"),
    function("btrim", &[Text, Text], Text, "trim($1, $2)"),
    function("ltrim", &[Text], Text, "ltrim($1)"),
    function("ltrim", &[Text, Text], Text, "ltrim($1, $2)"),
    function("rtrim", &[Text], Text, "rtrim($1)"),
    function("rtrim", &[Text, Text], Text, "rtrim($1, $2)"),
    function("ascii", &[Text], Integer, "ascii($1)"),
    function("unicode", &[Text], Integer, "unicode($1)").extension(),
    cast("text", &[Text], Text, "$1"),
    cast("text", &[Text, Long], Text, "_left($1, $2)"),
];

pub(super) fn register(db: &Connection) -> rusqlite::Result<()> {
    define(db, "char_length", 1..=1, |call| Ok(i64::try_from(string(call, 0)?.chars().count())?))?;
    define(db, "starts_with", 2..=2, |call| Ok(string(call, 0)?.starts_with(string(call, 1)?)))?;
    define(db, "ascii", 1..=1, |call| Ok(string(call, 0)?.chars().next().map_or(0, u32::from)))?;
    define(db, "_left", 2..=2, |call| Ok(left(string(call, 0)?, integer(call, 1)?).to_owned()))?;
    define(db, "_right", 2..=2, |call| Ok(right(string(call, 0)?, integer(call, 1)?).to_owned()))?;
    define(db, "split_part", 3..=3, |call| {
        Ok(split_part(string(call, 0)?, string(call, 1)?, integer(call, 2)?)?.to_owned())
    })?;
    define(db, "_substring", 2..=3, |call| {
        let (skipped, taken) = span(call)?;
        let (_, rest) = split_after(string(call, 0)?, skipped);
        Ok(split_after(rest, taken).0.to_owned())
    })?;
    define(db, "_blob_substring", 2..=3, |call| {
        let (skipped, taken) = span(call)?;
        let rest = call.get_raw(0).as_blob()?.get(skipped..).unwrap_or_default();
        Ok(rest[..taken.min(rest.len())].to_vec())
    })
}

/// A count of characters. A negative one is 0.
pub(super) fn clamped(count: i64) -> usize {
    usize::try_from(count.max(0)).unwrap_or(usize::MAX)
}

/// The first `count` characters, and the rest.
pub(super) fn split_after(text: &str, count: usize) -> (&str, &str) {
    match text.char_indices().nth(count) {
        Some((end, _)) => text.split_at(end),
        None => (text, ""),
    }
}

/// The rest, and the last `count` characters.
fn split_before(text: &str, count: usize) -> (&str, &str) {
    split_after(text, text.chars().count().saturating_sub(count))
}

/// How many characters or bytes a substring skips, and how many it takes. Positions before the first count towards the
/// length.
fn span(call: &Context<'_>) -> Computed<(usize, usize)> {
    let start = integer(call, 1)?;
    let skipped = clamped(start.saturating_sub(1));
    if call.len() == 2 {
        return Ok((skipped, usize::MAX));
    }
    let length = integer(call, 2)?;
    if length < 0 {
        return Err(format!("the length of a substring cannot be negative, but is {length}").into());
    }
    let end = clamped(start.saturating_add(length).saturating_sub(1));
    Ok((skipped, end.saturating_sub(skipped)))
}

/// A negative count is that of the characters to leave out.
fn left(text: &str, count: i64) -> &str {
    let length = clamped(count.saturating_abs());
    if count < 0 { split_before(text, length).0 } else { split_after(text, length).0 }
}

fn right(text: &str, count: i64) -> &str {
    let length = clamped(count.saturating_abs());
    if count < 0 { split_after(text, length).1 } else { split_before(text, length).1 }
}

fn split_part<'a>(text: &'a str, delimiter: &str, position: i64) -> Computed<&'a str> {
    if position == 0 {
        return Err("the position cannot be 0; the first part is 1, and the last is -1".into());
    }
    let distance = clamped(position.saturating_abs());
    if delimiter.is_empty() {
        return Ok(if distance == 1 { text } else { "" });
    }
    let mut parts = text.split(delimiter);
    // Splitting from the end would give other parts where delimiters overlap.
    let index = if position > 0 { Some(distance - 1) } else { parts.clone().count().checked_sub(distance) };
    let Some(index) = index else { return Ok("") };
    Ok(parts.nth(index).unwrap_or_default())
}
