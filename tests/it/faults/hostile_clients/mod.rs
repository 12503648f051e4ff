//! Runs malicious and faulty clients against the real binary, over real sockets.
//!
//! Each test starts a fresh node and subjects it to one kind of abuse. Every request must get a clear response; the
//! only 5xx allowed is 503, from a node at capacity. Afterwards [`Victim`](victim::Victim) checks that a new batch
//! still commits, that no committed batch was lost, and that memory stayed below [`MEMORY_CAP`](victim::MEMORY_CAP).
//! The node must then stop cleanly, with no panic or error in its log. `--nocapture` shows the peak memory and the
//! number of responses of each kind.

mod connections;
mod floods;
pub(crate) mod forgery;
mod limits;
mod payloads;
mod places;
mod pool;
mod requests;
mod streams;
mod submissions;
mod vanishing;
mod victim;
mod weight;
mod wire;
