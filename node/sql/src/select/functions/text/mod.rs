//! Text and blobs. Positions and lengths count characters, and letters have the cases that PostgreSQL gives them in the
//! locale `C.UTF-8`.

mod blobs;
mod case;
mod editing;
mod formats;
mod parts;
mod patterns;
mod printf;

use rusqlite::Connection;

use super::Signature;

pub(super) const SIGNATURES: &[&[Signature]] = &[
    parts::SIGNATURES,
    editing::SIGNATURES,
    case::SIGNATURES,
    patterns::SIGNATURES,
    formats::SIGNATURES,
    printf::SIGNATURES,
    blobs::SIGNATURES,
];

pub(super) fn register(db: &Connection, max_bytes: usize) -> rusqlite::Result<()> {
    blobs::register(db)?;
    case::register(db)?;
    editing::register(db, max_bytes)?;
    formats::register(db, max_bytes)?;
    parts::register(db)?;
    patterns::register(db)?;
    printf::register(db)
}
