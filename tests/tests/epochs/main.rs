//! Uses chains whose committee has changed to test every feature that reads old blocks.
#![allow(clippy::unwrap_used, clippy::panic, reason = "a test fails by panicking")]

mod common;
mod files;
mod followers;
mod proofs;
mod released;
mod rollback;
