//! Tests the dashboard in a real Chromium browser. Screenshots of every page in each of its states are saved in
//! `target/screenshots`.
#![allow(
    clippy::unwrap_used,
    clippy::panic,
    clippy::print_stdout,
    reason = "a test fails by panicking, and prints its measurements"
)]

mod browser;
mod busy;
mod chromium;
mod consortium;
mod containers;
mod epochs;
mod files;
mod lone;
mod money;
mod proofs;
mod proxy;
mod sample;
