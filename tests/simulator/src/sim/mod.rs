//! Simulates whole networks of validators on one thread, in virtual time.
//!
//! [`Scenario::draw`] derives the faulty validators, network faults, crashes and client load from one seed. [`run`]
//! plays the scenario; the same seed always gives the same run. An oracle that shares no code with the consensus crate
//! checks every message and every committed block. [`shrink`] finds a short scenario with the same violation.
//!
//! The simulation runs production code for the cores, the message codec, verification, records, startup from a vote
//! store, the pool, the outbox, and the choice and assembly of a block's batches. The network, disks, clocks,
//! execution, processors and clients are simulated.

mod arbitrators;
mod batches;
mod boundary;
mod clients;
mod clock;
mod common;
mod compact;
mod crypto;
mod disk;
pub mod execution;
mod executor;
mod family;
mod follower;
mod imports;
mod liar;
mod lifecycle;
mod limits;
mod links;
mod membership;
pub mod mixing;
mod names;
mod network;
mod oracle;
mod outcome;
mod pool;
mod processors;
mod queue;
mod reads;
mod record;
mod roster;
mod runner;
mod scenario;
mod shell;
mod shrink;
mod sightings;
mod smaller;
mod spreading;
mod summary;
mod text;
pub mod traffic;
mod uplink;
mod wires;
mod words;
mod world;

pub use arbitrators::{BadArbitrators, Neglect};
pub use batches::Flaw;
pub use clients::{Callee, Client, Wait};
pub use clock::ClockPlan;
pub use crypto::Signatures;
pub use family::{Family, Share};
pub use imports::Import;
pub use limits::{LimitedNode, Limits, Manner, Outage, Situation};
pub use membership::{BoundaryFault, Harm, Membership, Moment, PlannedChange, Step};
pub use network::{Cut, Delay, NetworkPlan};
pub use outcome::{LEAST_BLOCKS, Outcome, Violation};
pub use processors::{Defect, External, ProcessorFault};
pub use record::{Acts, Counters, Verbosity};
pub use roster::{Roster, Seat};
pub use runner::play;
pub use scenario::{Drill, Flood, Load, Mishap, Model, Role, Scenario, Slowness, Trouble};
pub use shrink::{Shrunk, shrink};
pub use summary::{Summary, shape_name};

/// Runs a scenario until it ends or the first violation occurs.
pub fn run(scenario: &Scenario, verbosity: Verbosity) -> Outcome {
    world::World::new(scenario, verbosity).run()
}
