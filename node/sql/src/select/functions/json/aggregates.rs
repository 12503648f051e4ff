//! Aggregates that collect rows in a JSON array or object. They also work as window functions.

use std::collections::VecDeque;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use rusqlite::Connection;
use rusqlite::functions::{Aggregate, Context, WindowAggregate};

use super::building::Layout;
use super::normalizing::normalized;
use crate::select::functions::signature::aggregate;
use crate::select::functions::{FLAGS, Signature, attributed, check_size};
use crate::select::types::SqlType::{self, AnyAsJson, Json};

const PAIR: &[SqlType] = &[AnyAsJson, AnyAsJson];

pub(super) const SIGNATURES: &[Signature] = &[
    aggregate("json_agg", &[AnyAsJson], Json, "json_agg($1)"),
    aggregate("jsonb_agg", &[AnyAsJson], Json, "jsonb_agg($1)"),
    aggregate("json_object_agg", PAIR, Json, "json_object_agg($1, $2)"),
    aggregate("jsonb_object_agg", PAIR, Json, "jsonb_object_agg($1, $2)"),
    aggregate("json_group_array", &[AnyAsJson], Json, "_json_group_array($1)").extension(),
    aggregate("json_group_object", PAIR, Json, "_json_group_object($1, $2)").extension(),
];

#[derive(Clone, Copy, PartialEq, Eq)]
enum Dialect {
    Json,
    Jsonb,
    /// Without rows, the result is empty instead of NULL.
    Sqlite,
}

pub(super) fn register(db: &Connection, max_bytes: usize) -> rusqlite::Result<()> {
    let spaced_object = Layout { open: "{ ", close: " }", ..Layout::OBJECT };
    let held_bytes = Arc::new(AtomicUsize::new(0));
    for (name, layout, dialect) in [
        ("json_agg", Layout::ARRAY, Dialect::Json),
        ("jsonb_agg", Layout::ARRAY, Dialect::Jsonb),
        ("json_object_agg", spaced_object, Dialect::Json),
        ("jsonb_object_agg", Layout::OBJECT, Dialect::Jsonb),
        ("_json_group_array", Layout::SQLITE_ARRAY, Dialect::Sqlite),
        ("_json_group_object", Layout::SQLITE_OBJECT, Dialect::Sqlite),
    ] {
        let collector = Collector { name, layout, dialect, held_bytes: Arc::clone(&held_bytes), max_bytes };
        db.create_window_function(name, layout.arguments() as i32, FLAGS, collector)?;
    }
    Ok(())
}

struct Collector {
    name: &'static str,
    layout: Layout,
    dialect: Dialect,
    /// What all these aggregates hold at the moment. SQLite's limit on memory does not cover it, so together they may
    /// hold as much as one result can have.
    held_bytes: Arc<AtomicUsize>,
    max_bytes: usize,
}

#[derive(Default)]
struct Members {
    /// Each member is followed by a comma.
    text: String,
    /// The bytes of each member with its comma, for the time when it leaves a window.
    lengths: VecDeque<usize>,
}

impl Aggregate<Members, Option<String>> for Collector {
    fn init(&self, _: &mut Context<'_>) -> rusqlite::Result<Members> {
        Ok(Members::default())
    }

    fn step(&self, call: &mut Context<'_>, members: &mut Members) -> rusqlite::Result<()> {
        let mut member = String::new();
        attributed(self.name, self.layout.push_member(&mut member, call, 0))?;
        member.push_str(self.layout.comma);
        members.text.push_str(&member);
        members.lengths.push_back(member.len());
        let held_bytes = self.held_bytes.fetch_add(member.len(), Ordering::Relaxed) + member.len();
        attributed(self.name, check_size(held_bytes, self.max_bytes))
    }

    fn finalize(
        &self,
        _: &mut Context<'_>,
        mut members: Option<Members>,
    ) -> rusqlite::Result<Option<String>> {
        if let Some(members) = &members {
            self.held_bytes.fetch_sub(members.text.len(), Ordering::Relaxed);
        }
        self.value(members.as_mut())
    }
}

impl WindowAggregate<Members, Option<String>> for Collector {
    fn value(&self, members: Option<&mut Members>) -> rusqlite::Result<Option<String>> {
        let Layout { open, comma, close, .. } = self.layout;
        let text = members.map(|members| members.text.as_str()).unwrap_or_default();
        if text.is_empty() && self.dialect != Dialect::Sqlite {
            return Ok(None);
        }
        let json = [open, text.strip_suffix(comma).unwrap_or_default(), close].concat();
        if self.dialect == Dialect::Jsonb {
            return attributed(self.name, normalized(&json, self.max_bytes).map(Some));
        }
        Ok(Some(json))
    }

    fn inverse(&self, _: &mut Context<'_>, members: &mut Members) -> rusqlite::Result<()> {
        let length = members.lengths.pop_front().unwrap_or_default();
        members.text.replace_range(..length, "");
        self.held_bytes.fetch_sub(length, Ordering::Relaxed);
        Ok(())
    }
}
