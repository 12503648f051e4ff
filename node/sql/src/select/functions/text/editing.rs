//! Functions that join texts, or make a text from another.

use rusqlite::Connection;
use rusqlite::functions::Context;

use super::parts::{clamped, split_after};
use crate::select::functions::signature::{aggregate, function, operator};
use crate::select::functions::{Computed, FLAGS, Signature, attributed, check_size, define, integer, string};
use crate::select::types::SqlType::{AnyAsText, Long, Text};

pub(super) const SIGNATURES: &[Signature] = &[
    operator("||", &[Text, Text], Text, "$1 || $2"),
    function("concat", &[AnyAsText, AnyAsText], Text, "concat($*)").variadic(),
    function("concat_ws", &[Text, AnyAsText, AnyAsText], Text, "concat_ws($*)").variadic(),
    aggregate("string_agg", &[Text, Text], Text, "string_agg($1, $2)"),
    aggregate("group_concat", &[AnyAsText], Text, "group_concat($1)").extension(),
    aggregate("group_concat", &[AnyAsText, Text], Text, "group_concat($1, $2)").extension(),
    // SQLite's `replace` ignores that the replacement is NULL if the pattern is empty.
    function("replace", &[Text, Text, Text], Text, "_replace($*)"),
    function("translate", &[Text, Text, Text], Text, "translate($*)"),
    function("reverse", &[Text], Text, "reverse($1)"),
    function("repeat", &[Text, Long], Text, "repeat($1, $2)"),
    function("lpad", &[Text, Long], Text, "lpad($1, $2, ' ')"),
    function("lpad", &[Text, Long, Text], Text, "lpad($*)"),
    function("rpad", &[Text, Long], Text, "rpad($1, $2, ' ')"),
    function("rpad", &[Text, Long, Text], Text, "rpad($*)"),
    function("chr", &[Long], Text, "_characters($1)"),
    function("char", &[Long, Long], Text, "_characters($*)").variadic().extension(),
];

pub(super) fn register(db: &Connection, max_bytes: usize) -> rusqlite::Result<()> {
    define(db, "_replace", 3..=3, move |call| {
        replace(string(call, 0)?, string(call, 1)?, string(call, 2)?, max_bytes)
    })?;
    define(db, "translate", 3..=3, |call| {
        Ok(translate(string(call, 0)?, string(call, 1)?, string(call, 2)?))
    })?;
    define(db, "reverse", 1..=1, |call| Ok(string(call, 0)?.chars().rev().collect::<String>()))?;
    define(db, "repeat", 2..=2, move |call| {
        let (text, count) = (string(call, 0)?, clamped(integer(call, 1)?));
        check_size(text.len().saturating_mul(count), max_bytes)?;
        Ok(text.repeat(count))
    })?;
    define(db, "lpad", 3..=3, move |call| {
        let (text, padding) = padded(call, max_bytes)?;
        Ok(padding + text)
    })?;
    define(db, "rpad", 3..=3, move |call| {
        let (text, padding) = padded(call, max_bytes)?;
        Ok(format!("{text}{padding}"))
    })?;
    define(db, "_characters", -1..=-1, |call| {
        (0..call.len()).map(|index| character(integer(call, index)?)).collect::<Computed<String>>()
    })?;
    db.create_scalar_function("_join", 2, FLAGS, move |call| attributed("_join", join(call, max_bytes)))
}

fn replace(text: &str, pattern: &str, replacement: &str, max_bytes: usize) -> Computed<String> {
    if pattern.is_empty() {
        return Ok(text.to_owned());
    }
    if replacement.len() > pattern.len() {
        let growth = text.matches(pattern).count().saturating_mul(replacement.len() - pattern.len());
        check_size(growth.saturating_add(text.len()), max_bytes)?;
    }
    Ok(text.replace(pattern, replacement))
}

/// A character of `from` without a counterpart in `to` is removed.
fn translate(text: &str, from: &str, to: &str) -> String {
    let translated = |character: char| match from.chars().position(|listed| listed == character) {
        Some(index) => to.chars().nth(index),
        None => Some(character),
    };
    text.chars().filter_map(translated).collect()
}

/// For the arguments `(text, length, filler)`: the text, cut to the length, and what fills it up to that length.
fn padded<'a>(call: &'a Context<'_>, max_bytes: usize) -> Computed<(&'a str, String)> {
    let (length, filler) = (clamped(integer(call, 1)?), string(call, 2)?);
    let (text, _) = split_after(string(call, 0)?, length);
    if filler.is_empty() {
        return Ok((text, String::new()));
    }
    let missing = length - text.chars().count();
    let filler_length = filler.chars().count();
    let repetitions = missing / filler_length;
    check_size(filler.len().saturating_mul(repetitions), max_bytes)?;
    Ok((text, filler.repeat(repetitions) + split_after(filler, missing % filler_length).0))
}

fn character(code: i64) -> Computed<char> {
    match u32::try_from(code).ok().and_then(char::from_u32) {
        Some('\0') | None => Err(format!("{code} is not the code of a character").into()),
        Some(character) => Ok(character),
    }
}

/// `_join(JSON array of texts and nulls, separator)` is `string_agg` of the array's members.
fn join(call: &Context<'_>, max_bytes: usize) -> Computed<Option<String>> {
    let members: Vec<Option<String>> = serde_json::from_str(string(call, 0)?)?;
    let separator = call.get_raw(1).as_str_or_null()?.unwrap_or_default();
    let texts: Vec<String> = members.into_iter().flatten().collect();
    if texts.is_empty() {
        return Ok(None);
    }
    check_size(separator.len().saturating_mul(texts.len() - 1), max_bytes)?;
    Ok(Some(texts.join(separator)))
}
