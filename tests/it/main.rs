//! The tests from outside that the README's command leaves to the gate. `.ci/test` runs them.
//!
//! A test that needs a tool or takes long is ignored with that reason.
//! See docs/internals/testing.md.
#![forbid(unsafe_code)]
#![allow(clippy::unwrap_used, clippy::panic, reason = "a test fails by panicking")]
#![allow(clippy::print_stdout, clippy::print_stderr, reason = "tests print their seeds and measurements")]

mod applications;
mod backup;
mod clients;
mod commands;
mod faults;
mod hostile;
mod operate;
mod releases;
mod sawtooth;
mod simulated;
mod start;
