//! Numbers: their operators, functions and casts. Every result is checked. An overflow or a division by zero is an
//! error, where SQLite would go on with floating point or NULL.

mod bits;
mod casts;
mod divisors;
mod double_text;
mod mathematics;
mod operators;
mod rounding;
pub(super) mod values;

use rusqlite::Connection;

use super::Signature;

pub(super) const SIGNATURES: &[&[Signature]] = &[
    operators::SIGNATURES,
    bits::SIGNATURES,
    divisors::SIGNATURES,
    rounding::SIGNATURES,
    mathematics::SIGNATURES,
    casts::SIGNATURES,
];

pub(super) fn register(db: &Connection) -> rusqlite::Result<()> {
    operators::register(db)?;
    bits::register(db)?;
    divisors::register(db)?;
    rounding::register(db)?;
    mathematics::register(db)?;
    casts::register(db)
}
