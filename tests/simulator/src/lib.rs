//! Runs whole networks of consensus cores in one thread and virtual time. This is a crate of its own because it must be
//! optimized even in test builds.
//!
//! [`sim`] is the simulator, [`byzantine`] has its faulty validators, and [`twins`] runs one validator twice.
#![forbid(unsafe_code)]
#![allow(clippy::unwrap_used, clippy::panic, reason = "a test harness fails by panicking")]

pub mod byzantine;
pub mod random;
pub mod sim;
pub mod twins;
