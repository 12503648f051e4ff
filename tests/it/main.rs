//! The tests from outside, in one program. It is a test of the package `dgt`, so cargo builds the binary first.
//!
//! A test that needs a tool or takes long is ignored with that reason, and the gate runs it.
//! See docs/internals/testing.md.
#![allow(clippy::unwrap_used, clippy::panic, reason = "a test fails by panicking")]
#![allow(clippy::print_stdout, clippy::print_stderr, reason = "tests print their seeds and measurements")]
#![allow(clippy::disallowed_methods, reason = "the list in node/clippy.toml is for the node's own code")]

mod applications;
mod backup;
mod clients;
mod commands;
mod execution;
mod faults;
mod house;
mod operate;
mod promise;
mod reference;
mod releases;
mod sawtooth;
mod simulated;
mod start;
