//! Runs `dgt` commands as a user would from a shell: those that query a node, verify its responses or manage settings.
#![allow(clippy::unwrap_used, clippy::panic, reason = "a test fails by panicking")]

mod batches;
mod config;
mod permissions;
mod proofs;
mod reads;
mod shell;
mod site;
mod terminal;
