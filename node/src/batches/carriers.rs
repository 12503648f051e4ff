//! What a node does for validators of version 0.3.0 and older, which send their batches to another cluster through one
//! of its nodes, the *carrier* (SPEC 3.18).

use bytes::Bytes;
use ledger::outbox::NO_ID;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Hop {
    /// The receiver passes the batches on to its cluster.
    ToCarrier = 1,
    /// The sender has not verified the signatures.
    FromCarrier = 2,
}

impl Hop {
    pub(super) fn mark(self, list: &[u8]) -> Bytes {
        [&NO_ID[..], &[self as u8], list].concat().into()
    }

    /// Splits a frame into its mark, if it has one, and the list.
    pub(super) fn read(frame: Bytes) -> (Option<Self>, Bytes) {
        let hop = match frame.strip_prefix(&NO_ID) {
            Some([1, ..]) => Self::ToCarrier,
            Some([2, ..]) => Self::FromCarrier,
            _ => return (None, frame),
        };
        (Some(hop), frame.slice(NO_ID.len() + 1..))
    }
}

/// Where a frame's sender is, in a network of several clusters.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Side {
    /// In this node's cluster, so it may be a carrier.
    Near,
    /// In another cluster of a network that relays, so it may need a carrier for this node's cluster.
    Far { own_cluster: u16 },
}
