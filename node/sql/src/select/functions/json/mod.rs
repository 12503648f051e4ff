//! JSON, as PostgreSQL's type `json` has it: a value is its text, so numbers keep their digits and objects their order.
//! An argument may come from any STRING column, so each function that reads one also checks it.

mod aggregates;
mod building;
mod document;
mod normalizing;
mod paths;
mod reading;
mod tables;

use rusqlite::Connection;

use super::Signature;

pub(super) const SIGNATURES: &[&[Signature]] = &[
    reading::SIGNATURES,
    paths::SIGNATURES,
    tables::SIGNATURES,
    building::SIGNATURES,
    aggregates::SIGNATURES,
    normalizing::SIGNATURES,
];

pub(super) fn register(db: &Connection, max_bytes: usize) -> rusqlite::Result<()> {
    aggregates::register(db, max_bytes)?;
    building::register(db, max_bytes)?;
    normalizing::register(db, max_bytes)?;
    paths::register(db)?;
    reading::register(db)?;
    tables::register(db, max_bytes)
}
