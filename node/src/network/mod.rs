//! Links to the other validators: libp2p over TCP with Noise and Yamux, or over QUIC.
//!
//! [`open()`] returns two halves: [`Links`], in which senders queue frames without blocking, and `Network`, which does
//! the I/O. `Network` runs one task that maintains a link to every peer, plus the tasks that read and write the
//! streams. Frames from peers go to an [`Inbox`].

mod budget;
mod claims;
mod frames;
#[cfg(test)]
mod fuzz;
mod gate;
mod hello;
mod lane;
mod link;
mod links;
mod manager;
mod muxer;
mod open;
mod peer;
mod questions;
mod remote;
mod roster;
mod socket;
mod streams;
#[cfg(test)]
mod tests;
mod traffic;
mod transport;
mod trouble;
mod vitals;

pub(crate) use link::Inbox;
pub(crate) use links::{LinkState, LinkedValidator, Links};
pub(crate) use open::{Config, open};
pub(crate) use questions::Answerer;
pub(crate) use roster::{Handover, PeerConfig, Roster};
pub(crate) use streams::StreamKind;
pub use transport::Transport;
pub(crate) use vitals::measure_vitals;
