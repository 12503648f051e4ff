//! The node of dgt, a permissioned ledger: a validator or a replica.
#![forbid(unsafe_code)]
#![cfg_attr(
    test,
    allow(clippy::disallowed_methods, reason = "a panic in a test's own thread fails the test")
)]

pub mod admin;
mod aliases;
pub mod backup;
mod batches;
pub mod clock;
pub mod clusters;
mod coin;
pub mod config;
pub mod containers;
pub mod engine;
mod fault;
mod file_check;
mod follower;
pub mod home;
pub mod log;
pub mod network;
pub mod progress;
mod quota;
pub mod reason;
mod role;
pub mod runs;
mod serving;
pub mod sql;
mod status;
#[cfg(test)]
mod testing;
pub mod text_file;
pub mod thread;
pub mod tls;
pub mod validator;
mod votes;
pub mod wiring;
