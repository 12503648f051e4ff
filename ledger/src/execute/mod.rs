//! Turns batches into a block's entries, state changes, receipts and roots. Deterministic: the same parent state
//! and batches give the same bytes on every node.
//!
//! A leader *builds* a block. A voter *checks* it, which includes executing the batches that the leader has rejected. A
//! certified block is *replayed*, without those. All three share the same code.
//!
//! # The protocol
//!
//! All nodes must change their rules at the same block. So the setting `dgt.protocol` in the parent's state selects the
//! version of the rules. Any change to the result of a block needs a new version, even a reworded rejection.
//! `tests/vectors` has the results of every released protocol. Block 0 has no parent: each of its batches runs under
//! the protocol that the batches before it have set.
//!
//! # What a batch sees
//!
//! Before a batch is executed, `permissions` checks its signers against the roles in the parent's state, and reads each
//! role or policy once per block. `acting` decides from the same state for whom each signer acts. Families read
//! settings with `Context::setting`, also as the parent block left them. No input needs to declare them.
//!
//! `ahead` and `rounds` explain parallel execution, `work` the limits on a batch, and `charge` its cost.
//! `contracts` and `answers` explain the families whose rules are not built in, and `relaunch` the one block that
//! stands outside the protocols.

mod acting;
mod ahead;
mod answers;
mod batch;
mod block;
mod builder;
mod charge;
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
mod outcome;
mod pace;
mod relaunch;
mod rounds;
mod route;
mod rules;
mod scope;
mod simulate;
#[cfg(test)]
mod tests;
mod view;
mod work;

pub use answers::FailedBatch;
pub(crate) use block::{Built, list_of, protocol_after};
pub(crate) use charge::from_receipts as charges_from_receipts;
pub use charge::{BatchKind, Charge, Origin, Verdict};
pub use comparison::{Difference, Disagreement};
pub use executed::Executed;
pub use executor::{BlockTemplate, CheckError, Executor, PendingBatch, ProposedEntry};
pub use filling::{BUILD_MS, Filling, Portion, Selection};
pub use outcome::Invalid;
pub use pace::{Pace, Unhurried};
pub use simulate::{Draft, Simulation, SimulationError, Simulator};
pub(crate) use view::ParentView;
