//! Tests every feature that reads old blocks, using chains whose committee has changed.
#![allow(clippy::unwrap_used, clippy::panic, reason = "a test fails by panicking")]

mod common;
mod files;
mod followers;
mod proofs;
mod released;
mod rollback;
