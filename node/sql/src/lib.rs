//! Runs SQL queries on containers, using a SQLite file that is derived from the ledger. Consensus never reads the file,
//! so it can be deleted at any time.
//!
//! [`QueryFile`] is the file's only writer, and [`select`] runs a query against the file. This crate starts no threads
//! or processes.
//!
//! A row of a container is a value in the state, and the *SQL file*, `query.sqlite`, has a copy of it
//! (docs/build/sql.md). The node's thread `query` writes the file. Each of its transactions applies whole blocks, and
//! then does a portion of the slow work: copying tables from the state, building indexes, and deleting expired and
//! dropped rows. The node runs queries in child processes.
#![forbid(unsafe_code)]

mod catalog;
mod columns;
mod decimal;
mod file;
mod interval;
mod lexer;
mod quotient;
mod select;
mod shortage;
mod sqlite;
mod time;
mod type_names;

pub use columns::{ColumnList, parse_columns};
pub use file::{FILE_NAME, FileError, QueryFile, TableLimits};
pub use select::{
    AnswerLimits, BodyPage, BodyRequest, BodySource, ContainerLimit, ResultSet, SelectError, Signature,
    SignatureKind, SqlType, Statement, limit_memory, select, select_with, signatures, translate,
};
pub use shortage::UsedShare;
