//! Links to the other validators: libp2p over TCP with Noise and Yamux, or over QUIC.
//!
//! [`open()`] returns two halves: [`Links`], in which senders queue frames without blocking, and `Network`, which does
//! the I/O. `Network` runs one task that maintains a link to every peer, plus the tasks that read and write the
//! streams. Frames from peers go to an [`Inbox`].
//!
//! There is one link to every other validator, and both sides dial. The network id is part of the handshake. With QUIC,
//! which needs the cargo feature `quic`, it is in the names of the streams. Only the net keys of the current and the
//! previous committee get past the handshake, and those of nodes that the members have agreed to admit. Votes and
//! batches are sent to current validators only.
//!
//! # Streams
//!
//! A vote must never wait for a whole transfer. So a link has four streams in each direction: for consensus, for blocks,
//! for the outbox's batches and for their acknowledgements. Their frames take turns. Noise and the socket each take only
//! 16 KiB that they cannot send yet, and the socket reads up to 1 MiB ahead while it waits.
//!
//! A link has two other streams. `questions` explains `/dgt/private/1`, and `vitals` explains `/dgt/vitals/1`.
//!
//! # Versions
//!
//! A peer is refused if its vitals state a version before the previous release, or if it refuses their stream. Its
//! link lasts until that is known, and a process that has stated such a version gets no further one. A peer that only
//! sends no vitals stays linked: a node that searches for newer validators before it starts sends none, and neither does
//! one whose disk hangs.
//!
//! # Limits
//!
//! A slow peer must not block a sender or fill its memory. So frames wait in the stream's bounded queue, its *lane*.
//! Lost frames do no harm, because the protocol requests or resends what is needed. The lane for consensus has 16 MiB,
//! and drops its oldest frames. The others have 32 MiB, and drop new frames.
//!
//! A fast peer must not take all of this node's time. So the node pauses reading from a peer that reaches one of the
//! following limits. A *unit* is about one signature to verify, and bursts of four seconds' worth are allowed.
//!
//! - Consensus: 4,000 units and 16 MB per second.
//! - Blocks: 4,000 units and 64 MB per second. Together with those of consensus, at most 256 messages and 32 MiB may be
//!   received and not handled yet.
//! - The outbox, and likewise its acknowledgements: 30,000 units and 32 MB per second. At most 512 frames and 2 MiB of
//!   batches may be received and not handled yet.
//!
//! # Keeping a link up
//!
//! A link is dropped after 5 s of silence on the consensus stream, or after a pause of that length in reading it.
//! Silence is excused while another stream brings a long frame. An idle consensus stream carries a keep-alive every
//! 2.5 s. The other streams may pause for any time.
//!
//! The node makes 4 dials at once, each counted for at most 0.5 s. After a failure it waits 0.25 s, doubled up to 2 s.
//! After a protocol violation it *bans* the peer, which means that it refuses its connections, for 1 s, doubled up to
//! 60 s.
//!
//! Strangers must not crowd out peers. Handshakes with unknown addresses are limited to 16 at once, 2 per address and
//! 20 per second. Known addresses have separate limits.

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
pub(crate) use links::{LinkState, Links};
pub(crate) use open::{Config, open};
pub(crate) use questions::Answerer;
pub(crate) use roster::{Handover, PeerConfig, Roster};
pub(crate) use streams::StreamKind;
pub use transport::Transport;
pub(crate) use vitals::measure_vitals;
