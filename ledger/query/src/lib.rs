//! SQL on containers, from a SQLite file that is derived from the ledger. Consensus never reads the file, and it can
//! be deleted at any time.
//!
//! [`QueryFile`] is its only writer, and [`select`] answers a query from it. This crate starts no threads or processes.
#![forbid(unsafe_code)]

mod catalog;
mod columns;
mod file;
mod lexer;
mod select;
mod sqlite;

pub use columns::{parse_columns, parse_new_columns};
pub use file::{FILE_NAME, FileError, QueryFile, TableLimits};
pub use select::{AnswerLimits, ResultSet, SelectError, limit_memory, rewrite, select};
