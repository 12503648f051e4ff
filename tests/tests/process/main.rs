//! Process-level faults: unread output, a hanging system resolver, panicking threads.
#![allow(clippy::unwrap_used, clippy::panic, reason = "a test fails by panicking")]

mod panics;
mod resolver;
mod shim;
mod unread;
