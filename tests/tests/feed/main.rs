//! `dgt feed`, with real nodes and PostgreSQL servers.
#![allow(clippy::unwrap_used, clippy::panic, reason = "tests fail by panicking")]

mod connecting;
mod faults;
mod history;
mod page;
mod partitions;
mod publishing;
mod rollback;
mod site;
mod tables;
