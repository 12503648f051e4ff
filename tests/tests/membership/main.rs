//! Changes of the committee, made with the commands that operators use.
#![allow(clippy::unwrap_used, clippy::panic, reason = "a test fails by panicking")]

mod common;
mod evidence;
mod growing;
mod page;
mod quorum;
mod replacing;
mod rotating;
