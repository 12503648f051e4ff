//! The functions, operators and casts that a query can use. Each topic has its [signatures](signature), and implements
//! what SQLite lacks or does differently from PostgreSQL. A query cannot name SQLite's functions, or those below.

mod aggregates;
mod json;
mod numbers;
mod signature;
mod text;
mod times;

use std::ops::RangeInclusive;

use rusqlite::functions::{Context, FunctionFlags};
use rusqlite::types::ValueRef;
use rusqlite::{Connection, ToSql};

pub use signature::{Signature, SignatureKind};

type Computed<T> = Result<T, Box<dyn std::error::Error + Send + Sync>>;

const FLAGS: FunctionFlags = FunctionFlags::SQLITE_UTF8.union(FunctionFlags::SQLITE_DETERMINISTIC);

/// The table of functions, operators and casts.
pub fn signatures() -> impl Iterator<Item = &'static Signature> {
    let topics =
        [numbers::SIGNATURES, aggregates::SIGNATURES, text::SIGNATURES, times::SIGNATURES, json::SIGNATURES];
    topics.into_iter().flatten().copied().flatten()
}

/// `max_bytes` is the size of the largest value. A function checks it before it builds a larger one.
pub(super) fn register(db: &Connection, block_time_ms: u64, max_bytes: usize) -> rusqlite::Result<()> {
    aggregates::register(db)?;
    json::register(db, max_bytes)?;
    numbers::register(db)?;
    text::register(db, max_bytes)?;
    times::register(db, block_time_ms, max_bytes)?;
    define(db, "_fail", 1..=1, |call| Err::<bool, _>(string(call, 0)?.into()))
}

/// Defines a function that returns NULL if any argument is NULL.
fn define<T: ToSql>(
    db: &Connection,
    name: &'static str,
    mut arguments: RangeInclusive<i32>,
    compute: impl Fn(&Context<'_>) -> Computed<T> + Clone + Send + 'static,
) -> rusqlite::Result<()> {
    arguments.try_for_each(|count| {
        let compute = compute.clone();
        db.create_scalar_function(name, count, FLAGS, move |call| {
            if (0..call.len()).any(|index| call.get_raw(index) == ValueRef::Null) {
                return Ok(None);
            }
            attributed(name, compute(call).map(Some))
        })
    })
}

/// Names the function in its error, unless the user did not write the call.
fn attributed<T>(name: &str, result: Computed<T>) -> rusqlite::Result<T> {
    result.map_err(|error| match name.starts_with('_') {
        true => rusqlite::Error::UserFunctionError(error),
        false => rusqlite::Error::UserFunctionError(format!("{name}: {error}").into()),
    })
}

/// A value as error messages quote it.
fn shown(value: ValueRef<'_>) -> String {
    match value {
        ValueRef::Null => "NULL".to_owned(),
        ValueRef::Integer(number) => number.to_string(),
        ValueRef::Real(number) => format!("{number:?}"),
        ValueRef::Text(text) => crate::sqlite::excerpt(&String::from_utf8_lossy(text)),
        ValueRef::Blob(_) => "a BLOB".to_owned(),
    }
}

fn integer(call: &Context<'_>, index: usize) -> Computed<i64> {
    Ok(call.get_raw(index).as_i64()?)
}

fn string<'a>(call: &'a Context<'_>, index: usize) -> Computed<&'a str> {
    Ok(call.get_raw(index).as_str()?)
}

/// Fails if a function's result would be larger than `max_bytes`.
fn check_size(bytes: usize, max_bytes: usize) -> Computed<()> {
    if bytes > max_bytes {
        return Err("a value is larger than query.answer_mib allows".into());
    }
    Ok(())
}
