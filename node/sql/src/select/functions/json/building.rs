//! Functions that make JSON of their arguments, which arrive as JSON text already.

use rusqlite::Connection;
use rusqlite::functions::Context;

use super::document::{Shape, quoted};
use crate::select::functions::signature::function;
use crate::select::functions::{Computed, FLAGS, Signature, attributed, check_size, define, string};
use crate::select::types::SqlType::{AnyAsJson, Json};

pub(super) const SIGNATURES: &[Signature] = &[
    function("to_json", &[AnyAsJson], Json, "$1"),
    function("to_jsonb", &[AnyAsJson], Json, "_jsonb($1)"),
    function("json_build_array", &[AnyAsJson], Json, "json_build_array($*)").variadic(),
    function("json_build_object", &[AnyAsJson], Json, "json_build_object($*)").variadic(),
    function("jsonb_build_array", &[AnyAsJson], Json, "_jsonb(json_build_array($*))").variadic(),
    function("jsonb_build_object", &[AnyAsJson], Json, "_jsonb(json_build_object($*))").variadic(),
    function("json_object", &[AnyAsJson], Json, "_json_object($*)").variadic().extension(),
];

/// The punctuation of an array or an object. Each function of PostgreSQL has its own.
#[derive(Clone, Copy)]
pub(super) struct Layout {
    pub(super) open: &'static str,
    pub(super) comma: &'static str,
    /// Only an object has one.
    pub(super) colon: Option<&'static str>,
    pub(super) close: &'static str,
}

impl Layout {
    pub(super) const ARRAY: Self = Self { open: "[", comma: ", ", colon: None, close: "]" };
    pub(super) const OBJECT: Self = Self { open: "{", comma: ", ", colon: Some(" : "), close: "}" };
    pub(super) const SQLITE_ARRAY: Self = Self { comma: ",", ..Self::ARRAY };
    pub(super) const SQLITE_OBJECT: Self = Self { comma: ",", colon: Some(":"), ..Self::OBJECT };

    /// How many arguments make a member.
    pub(super) fn arguments(self) -> usize {
        if self.colon.is_some() { 2 } else { 1 }
    }

    /// Appends the member whose arguments begin at `first`.
    pub(super) fn push_member(self, json: &mut String, call: &Context<'_>, first: usize) -> Computed<()> {
        let last = first + self.arguments() - 1;
        if last >= call.len() {
            return Err("the last key has no value".into());
        }
        if let Some(colon) = self.colon {
            let key = call.get_raw(first).as_str_or_null()?.ok_or("a key cannot be NULL")?;
            if Shape::of(key) != Shape::Scalar {
                return Err("a key cannot be an object or an array".into());
            }
            if key.starts_with('"') {
                json.push_str(key);
            } else {
                json.push_str(&quoted(key)?);
            }
            json.push_str(colon);
        }
        json.push_str(call.get_raw(last).as_str_or_null()?.unwrap_or("null"));
        Ok(())
    }
}

pub(super) fn register(db: &Connection, max_bytes: usize) -> rusqlite::Result<()> {
    define(db, "_json_string", 1..=1, |call| quoted(string(call, 0)?))?;
    for (name, layout) in [("json_build_array", Layout::ARRAY), ("json_build_object", Layout::OBJECT)] {
        db.create_scalar_function(name, -1, FLAGS, move |call| {
            attributed(name, build(call, layout, max_bytes))
        })?;
    }
    db.create_scalar_function("_json_object", -1, FLAGS, move |call| {
        attributed("json_object", sqlite_object(call, max_bytes))
    })
}

fn build(call: &Context<'_>, layout: Layout, max_bytes: usize) -> Computed<String> {
    let mut json = layout.open.to_owned();
    for first in (0..call.len()).step_by(layout.arguments()) {
        if first > 0 {
            json.push_str(layout.comma);
        }
        layout.push_member(&mut json, call, first)?;
        check_size(json.len(), max_bytes)?;
    }
    Ok(json + layout.close)
}

/// PostgreSQL's function of this name takes an array of keys and one of values, such as `'{a,b}'` and `'{1,2}'`.
fn sqlite_object(call: &Context<'_>, max_bytes: usize) -> Computed<String> {
    if call.len() == 2 {
        let key = call.get_raw(0).as_str_or_null()?.unwrap_or_default();
        if Shape::of(key.trim_start_matches('"')) != Shape::Scalar {
            return Err("it takes keys and values in turn, not arrays; use json_build_object".into());
        }
    }
    build(call, Layout::SQLITE_OBJECT, max_bytes)
}
