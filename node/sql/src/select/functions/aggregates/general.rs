//! The aggregates and window functions for values of any type.

use std::cmp::Ordering;

use rusqlite::Connection;
use rusqlite::functions::{Aggregate, Context};
use rusqlite::types::{Value, ValueRef};

use crate::select::functions::signature::{Signature, aggregate, window};
use crate::select::functions::{Computed, FLAGS, attributed, string};
use crate::select::types::SqlType::{Any, Double, Integer, Long};
use crate::sqlite::COLLATIONS;

pub(super) const SIGNATURES: &[Signature] = &[
    aggregate("count", &[], Long, "count()"),
    aggregate("count", &[Any], Long, "count($1)"),
    aggregate("min", &[Any], Any, "min($1)"),
    aggregate("max", &[Any], Any, "max($1)"),
    window("first_value", &[Any], Any, "first_value($1)"),
    window("last_value", &[Any], Any, "last_value($1)"),
    window("nth_value", &[Any, Long], Any, "nth_value($1, $2)"),
    window("ntile", &[Long], Integer, "ntile($1)"),
    window("row_number", &[], Long, "row_number()"),
    window("rank", &[], Long, "rank()"),
    window("dense_rank", &[], Long, "dense_rank()"),
    window("percent_rank", &[], Double, "percent_rank()"),
    window("cume_dist", &[], Double, "cume_dist()"),
];

pub(super) fn register(db: &Connection) -> rusqlite::Result<()> {
    for (name, wanted) in [("_greatest", Ordering::Greater), ("_least", Ordering::Less)] {
        db.create_scalar_function(name, -1, FLAGS, move |call| attributed(name, extreme(call, wanted)))?;
    }
    db.create_aggregate_function("_only", 1, FLAGS, OnlyValue)
}

/// `_greatest(collation, values...)`. Unlike SQLite's `max(a, b)`, it ignores NULL.
fn extreme(call: &Context<'_>, wanted: Ordering) -> Computed<Value> {
    let collation = string(call, 0)?;
    let collation = COLLATIONS.iter().find(|(name, _)| *name == collation);
    let mut best = ValueRef::Null;
    for value in (1..call.len()).map(|index| call.get_raw(index)) {
        let order = match (value, best, collation) {
            (ValueRef::Null, ..) => continue,
            (_, ValueRef::Null, _) => wanted,
            (_, _, Some((_, compare))) => compare(value.as_str()?, best.as_str()?),
            (ValueRef::Integer(left), ValueRef::Integer(right), _) => left.cmp(&right),
            (ValueRef::Real(left), ValueRef::Real(right), _) => {
                left.partial_cmp(&right).unwrap_or(Ordering::Equal)
            }
            _ => value.as_bytes()?.cmp(best.as_bytes()?),
        };
        if order == wanted {
            best = value;
        }
    }
    Ok(best.try_into()?)
}

/// The value of a subquery, which must not have a second row.
struct OnlyValue;

impl Aggregate<Option<Value>, Option<Value>> for OnlyValue {
    fn init(&self, _: &mut Context<'_>) -> rusqlite::Result<Option<Value>> {
        Ok(None)
    }

    fn step(&self, call: &mut Context<'_>, value: &mut Option<Value>) -> rusqlite::Result<()> {
        if value.replace(call.get(0)?).is_none() {
            return Ok(());
        }
        let reason = "a subquery that is used as a value has more than one row; use IN, a join, an aggregate, or \
                      ORDER BY with LIMIT 1";
        Err(rusqlite::Error::UserFunctionError(reason.into()))
    }

    fn finalize(&self, _: &mut Context<'_>, value: Option<Option<Value>>) -> rusqlite::Result<Option<Value>> {
        Ok(value.flatten())
    }
}
