//! Mirrors the ledger in PostgreSQL (docs/build/postgresql.md).
//!
//! Verified blocks become [`RunRows`], which a [`Mirror`] stores as history and as a journal of container changes. The
//! SQL functions in `sql/` fill the containers' tables from that journal. In the other direction, the member inserts
//! rows in PostgreSQL, and a [`PublishQueue`] turns them into signed batches.
//!
//! New blocks, opt-ins and rollbacks only queue steps in `ledger.backlog`, and one function in `sql/backlog.sql` applies
//! them from `ledger.journal`. It first compares the table's columns with the container's, and reads the rows back if
//! the table has triggers. The view `ledger.problems` derives from what it records, and the feed's warnings from that
//! view.
#![forbid(unsafe_code)]

pub mod connect;

mod columns;
mod content;
mod copy;
mod database;
mod error;
mod history;
mod journal;
mod migration;
mod money;
mod outbox;
pub mod partition;
mod problems;
mod references;
mod run;
mod schema;
mod submission;

pub use database::{Mirror, MirrorCursor};
pub use error::MirrorError;
pub use outbox::{OutboxBatch, PublishQueue};
pub use problems::{MirrorProblems, TableProblem, Unpublished};
pub use run::{BatchDecision, MirrorScope, RunRows};
pub use schema::{SchemaRemark, install, schema_sql};
