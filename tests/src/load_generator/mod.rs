//! A load generator for the public REST interface of one or more nodes. It counts only durable commits.
//!
//! - All batches are signed before the measurement starts (`workload`). During the measurement, the generator only
//!   posts bytes over persistent connections.
//! - A *closed loop* keeps a fixed number of batches in flight and measures peak throughput. An *open loop* posts at a
//!   fixed rate, regardless of the responses, and measures the latency at that rate. Latency is measured from the time
//!   a batch was due, so it includes any time that the batch waits in the generator because a node is slow (`driver`).
//! - Batches are sent to the nodes round-robin. A batch counts as committed when **every** node has reported COMMITTED
//!   (`observer`).
//! - Throughput is computed from the chain, not from responses. The generator records the head at the start and at the
//!   end of the measurement, and counts its own transactions in the blocks in between (`chain`).
//! - The report includes the generator's own CPU time, because the generator shares the machine with the nodes.
#![allow(clippy::print_stderr, reason = "prints a progress line")]

mod accounts;
mod chain;
mod driver;
mod node;
mod observer;
mod options;
mod progress;
mod report;
mod run;
mod workload;

pub use accounts::make_accounts;
pub use options::{CurveName, FamilyName, Options};
pub use report::{Ended, Generator, Latency, Measured, Report, WholeRun};
pub use run::{run, run_watched};
pub use workload::signers;
