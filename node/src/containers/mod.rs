//! Reads containers from the state. Used by the REST interface, by proofs and by sweeps.

mod claim;
mod json;
mod page;
mod range;
mod rest;
mod scan;
pub mod sweepable;
mod sweeper;

pub use claim::{find_definition, row_claim};
pub(crate) use rest::ContainerRecords;
pub use sweepable::sweepable;
pub(crate) use sweeper::Sweeper;
