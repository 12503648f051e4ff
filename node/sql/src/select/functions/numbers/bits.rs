//! Operators on the bits of integers.

use rusqlite::Connection;
use rusqlite::functions::Context;

use crate::select::functions::signature::operator;
use crate::select::functions::{Computed, Signature, define, integer};
use crate::select::types::SqlType::{Integer, Long};

pub(super) const SIGNATURES: &[Signature] = &[
    operator("&", &[Integer, Integer], Integer, "$1 & $2"),
    operator("&", &[Long, Long], Long, "$1 & $2"),
    operator("|", &[Integer, Integer], Integer, "$1 | $2"),
    operator("|", &[Long, Long], Long, "$1 | $2"),
    operator("#", &[Integer, Integer], Integer, "_xor($1, $2)"),
    operator("#", &[Long, Long], Long, "_xor($1, $2)"),
    operator("~", &[Integer], Integer, "~$1"),
    operator("~", &[Long], Long, "~$1"),
    operator("<<", &[Integer, Long], Integer, "_shift_left($1, $2, 32)"),
    operator("<<", &[Long, Long], Long, "_shift_left($1, $2, 64)"),
    operator(">>", &[Integer, Long], Integer, "_shift_right($1, $2, 32)"),
    operator(">>", &[Long, Long], Long, "_shift_right($1, $2, 64)"),
];

pub(super) fn register(db: &Connection) -> rusqlite::Result<()> {
    define(db, "_xor", 2..=2, |call| Ok(integer(call, 0)? ^ integer(call, 1)?))?;
    define(db, "_shift_right", 3..=3, |call| Ok(integer(call, 0)? >> distance(call)?))?;
    // PostgreSQL drops the bits that leave the type, so a result with more bits would differ from its own.
    define(db, "_shift_left", 3..=3, |call| {
        let (number, distance, bits) = (integer(call, 0)?, distance(call)?, integer(call, 2)?);
        let shifted = i128::from(number) << distance;
        if !matches!(shifted >> (bits - 1), 0 | -1) {
            return Err(format!("{number} << {distance} does not fit in {bits} bits{}", advice(bits)).into());
        }
        Ok(shifted as i64)
    })
}

/// Of a call with a number, a distance, and the bits of the number's type.
fn distance(call: &Context<'_>) -> Computed<i64> {
    let (distance, bits) = (integer(call, 1)?, integer(call, 2)?);
    if !(0..bits).contains(&distance) {
        let most = bits - 1;
        return Err(format!("cannot shift by {distance} bits, only by 0 to {most}{}", advice(bits)).into());
    }
    Ok(distance)
}

fn advice(bits: i64) -> &'static str {
    if bits < 64 { "; for 64 bits, shift CAST(x AS LONG)" } else { "" }
}
