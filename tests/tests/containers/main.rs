//! Containers, as their users work with them.
#![allow(clippy::unwrap_used, clippy::panic, reason = "a test fails by panicking")]

mod common;
mod expiry;
mod files;
mod kills;
mod page;
mod rows;
