//! End-to-end tests of containers, from the user's point of view.
#![allow(clippy::unwrap_used, clippy::panic, reason = "a test fails by panicking")]

mod common;
mod expiry;
mod files;
mod kills;
mod page;
mod rows;
