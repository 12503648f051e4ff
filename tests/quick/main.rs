//! What the README's command runs beside the crates' own tests: the vectors, the rules of the project, and a few
//! scenarios with the real binary. A newcomer waits for these, so other tests from outside belong in `tests/it`.
#![allow(clippy::unwrap_used, clippy::panic, reason = "a test fails by panicking")]
#![allow(clippy::print_stdout, clippy::print_stderr, reason = "tests print their seeds and measurements")]
#![allow(clippy::disallowed_methods, reason = "the list in clippy.toml is for the node's own code")]

mod crash;
mod execution;
mod house;
mod links;
mod reference;
mod scenarios;
