//! `dgt feed`, with real nodes and PostgreSQL servers.

mod amounts;
mod faults;
mod history;
mod page;
mod partitions;
mod publishing;
mod queries;
mod refusals;
mod rollback;
mod tables;
mod long {
    mod connecting;
}
