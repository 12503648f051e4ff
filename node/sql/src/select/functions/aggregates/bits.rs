//! Aggregates of truth values and of bits.

use rusqlite::Connection;
use rusqlite::types::{Value, ValueRef};

use super::accumulator::{Accumulator, define};
use crate::select::functions::numbers::values::whole;
use crate::select::functions::signature::aggregate;
use crate::select::functions::{Computed, Signature};
use crate::select::types::SqlType::{Bool, Integer, Long};

pub(super) const SIGNATURES: &[Signature] = &[
    aggregate("bool_and", &[Bool], Bool, "min($1)"),
    aggregate("every", &[Bool], Bool, "min($1)"),
    aggregate("bool_or", &[Bool], Bool, "max($1)"),
    aggregate("bit_and", &[Integer], Integer, "_bit_and($1)"),
    aggregate("bit_and", &[Long], Long, "_bit_and($1)"),
    aggregate("bit_or", &[Integer], Integer, "_bit_or($1)"),
    aggregate("bit_or", &[Long], Long, "_bit_or($1)"),
    aggregate("bit_xor", &[Integer], Integer, "_bit_xor($1)"),
    aggregate("bit_xor", &[Long], Long, "_bit_xor($1)"),
];

pub(super) fn register(db: &Connection) -> rusqlite::Result<()> {
    define(db, "_bit_and", || BitCounts { ones: [0; _], is_set: |ones, count| ones == count })?;
    define(db, "_bit_or", || BitCounts { ones: [0; _], is_set: |ones, _| ones > 0 })?;
    define(db, "_bit_xor", || BitCounts { ones: [0; _], is_set: |ones, _| ones % 2 == 1 })
}

/// Counting lets a value leave a window.
struct BitCounts {
    /// For each bit, how many values have it set.
    ones: [i64; 64],
    /// Whether the result has a bit, given how many of how many values have it.
    is_set: fn(i64, i64) -> bool,
}

impl Accumulator for BitCounts {
    fn add(&mut self, value: ValueRef<'_>, weight: i64) -> Computed<()> {
        let number = whole(value)?;
        for (bit, ones) in self.ones.iter_mut().enumerate() {
            *ones += ((number >> bit) & 1) * weight;
        }
        Ok(())
    }

    fn result(&mut self, count: i64) -> Computed<Value> {
        if count == 0 {
            return Ok(Value::Null);
        }
        let mut result = 0;
        for (bit, ones) in self.ones.iter().enumerate() {
            result |= i64::from((self.is_set)(*ones, count)) << bit;
        }
        Ok(Value::Integer(result))
    }
}
