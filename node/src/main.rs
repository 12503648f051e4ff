//! `dgt`: a permissioned ledger node and its tools.
#![forbid(unsafe_code)]
#![cfg_attr(
    test,
    allow(clippy::disallowed_methods, reason = "a panic in a test's own thread fails the test")
)]

mod admin;
mod aliases;
mod backup;
mod batches;
mod cli;
mod clock;
mod clusters;
mod coin;
mod config;
mod containers;
mod engine;
mod fault;
mod file_check;
mod file_system;
mod follower;
mod home;
mod http;
mod identity;
mod keys;
mod log;
mod member;
mod names;
mod network;
mod network_file;
mod node_keys;
mod peers;
mod progress;
mod quota;
mod reason;
mod refusal;
mod role;
mod runs;
mod serving;
mod sql;
mod status;
#[cfg(test)]
mod testing;
mod text_file;
mod thread;
mod tls;
mod unused;
mod validator;
mod vote_keys;
mod votes;
mod wiring;

use std::process::ExitCode;

fn main() -> ExitCode {
    // The panic hook has already reported the panic.
    std::panic::catch_unwind(cli::run).unwrap_or_else(|_panic| {
        log::flush();
        ExitCode::FAILURE
    })
}
