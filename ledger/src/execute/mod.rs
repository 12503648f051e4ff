//! Turns batches into a block's entries, state changes, receipts and roots. Deterministic: the same parent state
//! and batches give the same bytes on every node.

mod ahead;
mod answers;
mod batch;
mod block;
mod builder;
mod comparison;
mod confined;
mod context;
mod contracts;
mod effects;
mod executed;
mod executor;
mod filling;
mod network;
mod opening;
mod pace;
mod plan;
mod route;
mod rules;
mod scope;
mod simulate;
#[cfg(test)]
mod tests;
mod view;
mod work;

pub use answers::FailedBatch;
pub use batch::Invalid;
pub(crate) use block::{Built, list_of, protocol_after};
pub use comparison::{Difference, Disagreement};
pub use executed::Executed;
pub use executor::{BlockTemplate, CheckError, Executor, PendingBatch, ProposedEntry};
pub use filling::{BUILD_MS, Filling, Portion, Selection};
pub use pace::{Pace, Unhurried};
pub use simulate::{Draft, Simulation, SimulationError, Simulator};
pub(crate) use view::ParentView;
