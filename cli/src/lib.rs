//! The command line: one subcommand for each task. Results go to stdout, everything else to stderr.
//!
//! Commands print to the output that they are given, and return a report or an error. `outcome` decides the exit code.
#![allow(clippy::print_stderr, reason = "commands print warnings and hints to stderr")]
#![forbid(unsafe_code)]
#![cfg_attr(
    test,
    allow(clippy::disallowed_methods, reason = "a panic in a test's own thread fails the test")
)]

mod ask;
mod commands;
mod connection;
mod duration;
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
