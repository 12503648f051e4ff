//! The nodes with which this node keeps links.

use std::collections::BTreeMap;

use ledger_types::ValidatorId;
use ledger_types::topology::NetKey;

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Roster {
    /// The epoch that outgoing frames name, and to which the places refer.
    pub(crate) epoch: u64,
    /// By the key with which they authenticate. Unlike a place, it tells a machine from its replacement.
    pub(crate) peers: BTreeMap<NetKey, PeerConfig>,
    /// The smallest number of validators that cannot all be faulty.
    pub(crate) believed: usize,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct PeerConfig {
    /// For the log.
    pub(crate) name: String,
    /// `None` for a node that is joining or has left.
    pub(crate) place: Option<ValidatorId>,
    /// `HOST:PORT`, tried in turn. Without any, the peer has to dial this node.
    pub(crate) addresses: Vec<String>,
}
