//! The ledger in PostgreSQL.

pub mod connect;
