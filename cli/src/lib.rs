//! The command line: one subcommand for each task. Results go to stdout, everything else to stderr.
//!
//! Commands write to the output they are given and return whether they succeeded; only `commands::run` deals with exit codes.
//! If the reader of stdout closes the pipe early, as `head` does, the command exits without an error.
#![allow(clippy::print_stderr, reason = "commands print warnings and hints to stderr")]
#![forbid(unsafe_code)]
#![cfg_attr(
    test,
    allow(clippy::disallowed_methods, reason = "a panic in a test's own thread fails the test")
)]

mod ask;
mod commands;
mod connection;
mod families;
mod help;
mod joining;
mod local;
mod membership;
mod outcome;
mod output;
mod parties;
mod proof;
mod proposals;
mod reading;
mod recovery;
mod writing;

use std::process::ExitCode;

use crate::output::log;

/// Runs the command that the process's arguments name.
pub fn run() -> ExitCode {
    // The panic hook has already reported the panic.
    std::panic::catch_unwind(commands::run).unwrap_or_else(|_panic| {
        log::flush();
        ExitCode::FAILURE
    })
}
