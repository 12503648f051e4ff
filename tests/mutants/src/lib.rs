//! The simulator and the Twins harness from the `simulator` crate, built against the mutated consensus crate.
#![forbid(unsafe_code)]
#![allow(clippy::unwrap_used, clippy::panic, reason = "a test harness fails by panicking")]

pub mod attack;
#[path = "../../simulator/src/byzantine/mod.rs"]
pub mod byzantine;
pub mod plan;
#[path = "../../simulator/src/random.rs"]
pub mod random;
#[path = "../../simulator/src/sim/mod.rs"]
pub mod sim;
pub mod trial;
#[path = "../../simulator/src/twins/mod.rs"]
pub mod twins;
