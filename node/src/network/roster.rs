//! The nodes with which this node keeps links.

use std::collections::BTreeMap;

use ledger_types::ValidatorId;
use ledger_types::topology::NetKey;

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Roster {
    /// The epoch number for outgoing frames. The places in `peers` also refer to this epoch.
    pub epoch: u64,
    /// The peers, indexed by the net key that authenticates them. Places would not work as an index, because a machine
    /// and its replacement have the same place.
    pub peers: BTreeMap<NetKey, PeerConfig>,
    /// The maximum number of faulty validators, plus one. Any group of this size includes an honest validator.
    pub(crate) believed: usize,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct PeerConfig {
    /// The name used in log messages.
    pub name: String,
    /// `None` for a node that is joining or has left.
    pub place: Option<ValidatorId>,
    /// `HOST:PORT` addresses, tried round-robin. If there are none, the peer has to dial this node.
    pub addresses: Vec<String>,
    /// `None` unless the node has left the committee.
    pub(crate) handover: Option<Handover>,
}

/// The grace period after a boundary. During it, a removed validator may still read new blocks and forward batches.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Handover {
    /// The height of the boundary. Blocks up to this height stay available even after the handover ends, so that the
    /// removed node can learn of its removal.
    pub height: u64,
    /// When the handover ends, in milliseconds since 1970.
    pub(crate) ends_ms: u64,
}
