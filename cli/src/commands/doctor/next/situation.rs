//! The facts from which the next step is decided.

use ledger_types::{NetworkId, Rollback};

use dgt::OwnVotes;
use dgt::home::declared_start::DeclaredStart;

#[derive(Debug)]
pub(super) struct Situation {
    /// An error in the folder's owners or in the settings, which hides the rest of the situation.
    pub(super) unreadable: Option<Problem>,
    /// An error that would make a start fail.
    pub(super) obstacle: Option<Problem>,
    /// `None` if no process of this machine or container runs the node.
    pub(super) running: Option<Running>,
    pub(super) is_replica: bool,
    pub(super) keys: Keys,
    /// Whether nothing in the folder points to an existing network, as after `dgt init`.
    pub(super) is_founder: bool,
    /// The id in the newest network file, if there is such a file.
    pub(super) network_id: Option<NetworkId>,
    /// The last rollback that the network file records.
    pub(super) last_rollback: Option<Rollback>,
    pub(super) ledger: LedgerState,
    /// The newest block, if it can be read.
    pub(super) head: Option<Rollback>,
    /// Whether the ledger is known to be missing the block of the pending or agreed rollback.
    pub(super) lacks_block: bool,
    /// Whether the newest committee in the ledger, or else in the network file, has only one validator.
    pub(super) is_alone: bool,
    pub(super) epoch: u64,
    /// Whether `keys` records a later epoch than the ledger.
    pub(super) are_keys_newer: bool,
    pub(super) is_halted: bool,
    pub(super) is_restore_unfinished: bool,
    pub(super) votes: OwnVotes,
    pub(super) declared: DeclaredStart,
    /// Whether `network.join` is set.
    pub(super) joins: bool,
    /// The setting `network.address`.
    pub(super) listen: Option<String>,
    /// The validator's name, if a committee lists its net key.
    pub(super) name: Option<String>,
    /// The address at which the peers reach the validator.
    pub(super) address: Option<String>,
    pub(super) peer: PeerState,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Problem {
    pub(super) what: String,
    pub(super) fix: String,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Keys {
    Present,
    /// The vote key or the net key is missing. `has_remains` if other files of the lost keys are still there.
    Missing {
        has_remains: bool,
    },
    /// The committee lists the net key, together with a vote key that the folder does not contain.
    Outdated,
}

/// What a start would find in the folder `data`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) enum LedgerState {
    #[default]
    Missing,
    /// Also for errors that no restore fixes, such as a missing permission. Those are the situation's `obstacle`.
    Present,
    /// Locked by a node that this process cannot see, as in another container.
    InUse,
    /// The state or the receipts are unusable, for this reason, but the blocks may be intact.
    Rebuildable(String),
    Unusable(String),
    /// The network file records a rollback that the ledger has not completed. `relaunched` is the network id after that
    /// record, if the record may be the second one of a relaunch.
    BeforeRollback {
        rollback: Rollback,
        relaunched: Option<NetworkId>,
    },
    /// The ledger has completed a rollback that the network file does not record.
    AfterRollback,
}

#[derive(Debug)]
pub(super) struct Running {
    pub(super) process: i32,
    pub(super) condition: Condition,
    /// The node's own description of its condition.
    pub(super) detail: String,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Condition {
    Ready,
    /// The node is expected to recover without help.
    Passing,
    /// The node has a fault, damaged votes or no usable vote key, or nobody whom it could query for its votes.
    NeedsRepair,
    /// Nobody has proposed to give the validator its new keys. Holds the arguments of `dgt topology replace`.
    Unproposed(Vec<String>),
    /// The node has not received its next block for a long time.
    Stuck,
    /// The validators that can vote are no quorum, and the `absent` ones have no link. `is_quorum_heard` if the linked
    /// ones would be a quorum.
    PeersAbsent {
        absent: String,
        is_quorum_heard: bool,
    },
    /// All validators are linked, but too many of them have lost their votes.
    TooManyRestored,
}

/// What a validator of another member reports.
#[derive(Debug)]
pub(super) enum PeerState {
    Unnamed,
    Failed(String),
    Known(Peer),
}

#[derive(Debug)]
pub(super) struct Peer {
    /// Without a password.
    pub(super) url: String,
    pub(super) network_id: NetworkId,
    pub(super) epoch: u64,
    /// The newest block that the peer has pruned, or 0.
    pub(super) base: u64,
    pub(super) has_quorum: bool,
    /// Whether the peer has a link to a process with this node's net key.
    pub(super) is_linked_to_us: bool,
    /// Whether `network.join` names the peer already.
    pub(super) is_source: bool,
}
