//! The mark in front of a frame of batches that travels through a carrier (SPEC 3.17).

use bytes::Bytes;

/// A list begins with a batch's id, and no signature is zero.
const NO_ID: [u8; 64] = [0; 64];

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
    /// In another cluster, so it may need a carrier.
    Far,
}
