//! Tests for committee changes, using the same commands as an operator would.
#![allow(clippy::unwrap_used, clippy::panic, reason = "a test fails by panicking")]

mod common;
mod evidence;
mod growing;
mod page;
mod quorum;
mod replacing;
mod rotating;
