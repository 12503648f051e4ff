//! Aggregates, which also work as window functions. They ignore NULL.

mod accumulator;
mod binary_sum;
mod bits;
mod dispersion;
mod general;
mod percentiles;
mod sums;

use rusqlite::Connection;

use super::Signature;

pub(super) const SIGNATURES: &[&[Signature]] = &[
    general::SIGNATURES,
    sums::SIGNATURES,
    dispersion::SIGNATURES,
    percentiles::SIGNATURES,
    bits::SIGNATURES,
];

pub(super) fn register(db: &Connection) -> rusqlite::Result<()> {
    general::register(db)?;
    sums::register(db)?;
    dispersion::register(db)?;
    percentiles::register(db)?;
    bits::register(db)
}
