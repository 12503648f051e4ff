//! Tests of the public interface of the consensus core, in one program.
#![allow(clippy::unwrap_used, clippy::panic, reason = "a test fails by panicking")]

mod catch_up;
mod clocks;
mod codec;
mod common;
mod copies;
mod costs;
mod entries;
mod epochs;
mod evidence;
mod guard;
mod kept;
mod linger;
mod lone;
mod machines;
mod network;
mod origin;
mod passed;
mod peers;
mod processors;
mod quorum;
mod read_ahead;
mod relay;
mod restarts;
mod rules;
mod scrutiny;
mod snapshot;
mod start;
mod timers;
mod verify;
