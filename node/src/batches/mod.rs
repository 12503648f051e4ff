//! The admission pipeline, which takes a batch from the socket to the pool.
//!
//! Client batches arrive through [`ClientIntake`], peer batches through [`PeerIntake`]. Low-priority threads verify
//! their signatures ([`Verifiers`]). The batches then enter the pool through [`Admission`], on one thread for clients
//! and one for peers. If a proposal refers to a batch, that batch can skip the queue: [`Collector`] looks for it at
//! every stage. [`Broadcast`] runs the outbox, through which clients' batches leave for the peers.
//!
//! This module does not import the engine, and calls it only through [`EngineHooks`].

mod admission;
mod arriving;
mod backpressure;
mod broadcast;
mod clients;
mod collector;
mod governors;
mod hooks;
mod peers;
mod queue;
mod reserve;
mod signatures;
#[cfg(test)]
mod tests;
mod verifiers;

pub(crate) use admission::Admission;
pub(crate) use broadcast::Broadcast;
pub(crate) use clients::{ClientAdmission, ClientIntake};
pub(crate) use collector::Collector;
pub(crate) use hooks::EngineHooks;
pub(crate) use peers::PeerIntake;
pub(crate) use reserve::Room;
pub(crate) use verifiers::Verifiers;
