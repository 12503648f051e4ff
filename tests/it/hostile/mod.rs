//! Attacks real nodes from a separate process over TCP, Noise and Yamux, as an outsider or as a faulty validator. The
//! targets are always nodes of the test's own network.
//!
//! [`dial`] connects and performs all or part of the handshake. [`link`] maintains a link as a node does. [`raw`]
//! writes Yamux frames that no correct library would write. [`liar`] runs the simulator's Byzantine strategies with the
//! keys of a validator. The attacks are in [`strangers`] and [`members`], and [`siege`] measures their effect on a
//! network.

pub(crate) mod dial;
pub(crate) mod liar;
pub(crate) mod link;
pub(crate) mod members;
pub(crate) mod raw;
pub(crate) mod siege;
pub(crate) mod strangers;

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};

/// Counts the actions of an attack.
#[derive(Clone, Debug, Default)]
pub(crate) struct Acts(Arc<AtomicU64>);

impl Acts {
    pub(crate) fn add(&self) {
        self.0.fetch_add(1, Relaxed);
    }

    pub(crate) fn count(&self) -> u64 {
        self.0.load(Relaxed)
    }
}
