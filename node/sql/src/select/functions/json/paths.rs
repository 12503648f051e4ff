//! PostgreSQL's paths into a JSON value: lists of keys and positions, such as `{items,0,sku}`.

use rusqlite::Connection;
use rusqlite::functions::Context;

use super::document::{Shape, element, for_each_member, validated};
use super::reading::owned_text;
use crate::select::functions::signature::{function, operator};
use crate::select::functions::{Computed, Signature, define, string};
use crate::select::types::SqlType::{self, Json, Text};
use crate::sqlite::excerpt;

const STEPS: &[SqlType] = &[Json, Text, Text];

pub(super) const SIGNATURES: &[Signature] = &[
    operator("#>", &[Json, Text], Json, "_json_at($1, $2)"),
    operator("#>>", &[Json, Text], Text, "_json_text_at($1, $2)"),
    function("json_extract_path", STEPS, Json, "json_extract_path($*)").variadic(),
    function("json_extract_path_text", STEPS, Text, "json_extract_path_text($*)").variadic(),
    function("jsonb_extract_path", STEPS, Json, "_jsonb(json_extract_path($*))").variadic(),
    function("jsonb_extract_path_text", STEPS, Text, "_json_text_at(_jsonb(json_extract_path($*)), '{}')")
        .variadic(),
];

pub(super) fn register(db: &Connection) -> rusqlite::Result<()> {
    define(db, "_json_at", 2..=2, |call| Ok(at_written_path(call)?.map(str::to_owned)))?;
    define(db, "_json_text_at", 2..=2, |call| owned_text(at_written_path(call)?))?;
    define(db, "json_extract_path", -1..=-1, |call| Ok(at_arguments(call)?.map(str::to_owned)))?;
    define(db, "json_extract_path_text", -1..=-1, |call| owned_text(at_arguments(call)?))
}

fn at_written_path<'a>(call: &'a Context<'_>) -> Computed<Option<&'a str>> {
    let path = call.get_or_create_aux(1, |path| parse(path.as_str()?))?;
    follow(string(call, 0)?, path.iter().map(String::as_str))
}

fn at_arguments<'a>(call: &'a Context<'_>) -> Computed<Option<&'a str>> {
    let steps: Vec<&str> = (1..call.len()).map(|index| string(call, index)).collect::<Computed<_>>()?;
    follow(string(call, 0)?, steps.into_iter())
}

/// Refuses the two kinds of paths on which PostgreSQL's `json` goes astray, and differs from its `jsonb`.
fn follow<'a, 's>(json: &'a str, steps: impl ExactSizeIterator<Item = &'s str>) -> Computed<Option<&'a str>> {
    let Some(last) = steps.len().checked_sub(1) else { return validated(json).map(Some) };
    let mut value = json;
    for (depth, step) in steps.enumerate() {
        let mut found = None;
        if Shape::of(value) == Shape::Array
            && let Ok(index) = step.trim_ascii_start().parse::<i64>()
        {
            if index < 0 && depth > 0 {
                return Err(
                    format!("a path cannot count from the end of an inner array; use -> {index}").into()
                );
            }
            found = element(value, index)?;
        } else {
            for_each_member(value, |key, member| {
                if key.as_deref() != Some(step) {
                    return Ok(());
                }
                if found.is_some() && depth < last {
                    return Err(
                        format!("the path leads through the repeated key {}; use ->", excerpt(step)).into()
                    );
                }
                found = Some(member);
                Ok(())
            })?;
        }
        let Some(member) = found else { return Ok(None) };
        value = member;
    }
    Ok(Some(value))
}

/// Reads PostgreSQL's notation for an array of texts, without NULLs, and with backslashes only in quotes.
fn parse(path: &str) -> Computed<Vec<String>> {
    let invalid = || format!("{} is not a path such as '{{items,0,\"unit price\"}}'", excerpt(path));
    let inner = path.trim_ascii().strip_prefix('{').and_then(|rest| rest.strip_suffix('}'));
    let mut rest = inner.ok_or_else(invalid)?.trim_ascii();
    let mut steps = Vec::new();
    while !rest.is_empty() {
        if !steps.is_empty() {
            rest = rest.strip_prefix(',').ok_or_else(invalid)?.trim_ascii_start();
        }
        let (step, after) = first_step(rest).ok_or_else(invalid)?;
        steps.push(step);
        rest = after.trim_ascii_start();
    }
    Ok(steps)
}

/// The step at the start of the text, and what follows it.
fn first_step(text: &str) -> Option<(String, &str)> {
    let Some(quoted) = text.strip_prefix('"') else {
        let (step, rest) = text.split_at(text.find(',').unwrap_or(text.len()));
        let step = step.trim_ascii_end();
        if step.is_empty() || step.eq_ignore_ascii_case("null") || step.contains(['"', '\\', '{', '}']) {
            return None;
        }
        return Some((step.to_owned(), rest));
    };
    let mut step = String::new();
    let mut characters = quoted.chars();
    loop {
        match characters.next()? {
            '"' => return Some((step, characters.as_str())),
            '\\' => step.push(characters.next()?),
            character => step.push(character),
        }
    }
}
