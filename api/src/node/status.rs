//! The node's description and status, and the traits through which it reports them.

use std::time::Duration;
use std::time::Instant;

use dgt_api_types::{
    Abstention, Backlog, CatchingUp, FollowedSource, LastFailure, NodeRole, Obstacle, Offender,
    RegisteredVersion, Saturation, SignerShare, Transition, U64, VotingState,
};
use ledger::Epochs;
use ledger::reader::{FileUse, ReadError};
use ledger_types::certificate::Certificate;
use ledger_types::external::ExternalFamily;
use ledger_types::family::FamilyDescription;
use ledger_types::{Lineage, ValidatorId};

/// The properties of a node that do not change while it runs, and a handle for reading its epochs.
#[derive(Clone)]
pub struct NodeDescription {
    /// The address at which other nodes reach this one, for example `tcp://127.0.0.1:8101`.
    pub endpoint: String,
    pub lineage: Lineage,
    /// The text of the network file.
    pub network_file: String,
    /// The names that the network file gives to members' ids.
    pub founders: std::collections::BTreeMap<ledger_types::PublicKey, String>,
    pub epochs: Epochs,
    pub families: Vec<FamilyDescription>,
}

/// Reports a node's dynamic state: the properties that change while the node runs.
pub trait StatusSource: Send + Sync + 'static {
    fn status(&self) -> NodeStatus;

    /// The node's clock, as in [`Self::status`]. Every submission needs it, so it must take no lock.
    fn time_ms(&self) -> u64;

    /// The backlogs of the pool, and the largest signers of rejected batches. It goes through the whole pool, so it is
    /// no part of [`Self::status`], which many requests need. A node without a pool has neither.
    fn backlogs(&self) -> (Vec<Backlog>, Vec<SignerShare>) {
        Default::default()
    }

    /// Why it is not certain that the other validators can decide without this node. Only those count that have shown
    /// after `since` that they vote, and have the block at `height`.
    fn why_needed(&self, _since: Instant, _height: u64) -> Option<String> {
        None
    }

    /// The traffic on the links to the other validators since the node started.
    fn traffic(&self) -> LinkTraffic;

    fn files(&self) -> Vec<FileUse>;

    /// The free space on the disk that holds the ledger's files, if the file system reports it.
    fn disk_free_bytes(&self) -> Option<u64>;
}

/// Provides certificates to the API. They are stored by the consensus layer, so the node implements this trait.
pub trait FinalitySource: Send + Sync + 'static {
    /// The finalization of the block at `height`, or else of the block's nearest descendant that has one. Returns
    /// `None` for the first block, or if this node has no such finalization.
    fn finalization(&self, height: u64) -> Result<Option<Certificate>, ReadError>;
}

/// The part of `GET /status` that changes while the node runs.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NodeStatus {
    /// Why a write to this node cannot be committed now. [`crate::BatchIntake`] refuses with the same words.
    pub obstacle: Option<Obstacle>,
    /// The links to the other validators, in the topology's order.
    pub links: Vec<Link>,
    /// The node's clock, in milliseconds since 1970.
    pub time_ms: u64,
    /// The current consensus view.
    pub view: u64,
    /// The leader of this view.
    pub leader: ValidatorId,
    /// The node's role in this view.
    pub role: NodeRole,
    /// The height of the highest block that this node knows to be final, even if it does not have the block yet.
    pub final_height: u64,
    /// How many votes are needed for a decision.
    pub quorum: u32,
    pub pool_batches: usize,
    pub pool_bytes: usize,
    /// How long the oldest batch that is eligible for a block has been waiting.
    pub pool_oldest_ms: Option<u64>,
    /// `None` unless the node lags.
    pub catching_up: Option<CatchingUp>,
    pub duty: VotingState,
    /// How many validators have been heard from recently, including this one.
    pub heard: usize,
    /// Whether the validators counted in `heard` form a quorum.
    pub is_quorum_heard: bool,
    /// How many of the validators counted in `heard` can vote now.
    pub voting: usize,
    /// Why this validator is not one of them.
    pub why_not_voting: Option<Abstention>,
    /// How many more validators can fail, in the worst case, without loss of the quorum. `None` if those that vote are
    /// not a quorum.
    pub may_fail: Option<usize>,
    /// The validators that are proven to have equivocated.
    pub offenders: Vec<Offender>,
    /// `None` unless the node is a replica.
    pub following: Option<Following>,
    pub seat: SeatStatus,
    pub has_component_port: bool,
    /// One item for each family that is enabled or registered, in any order.
    pub processors: Vec<FamilyStatus>,
    /// The pool's figures for each contract. Empty unless the node votes.
    pub contracts: Vec<FamilyStatus>,
}

impl NodeStatus {
    /// Why clients should use another node, or `None` if this one is ready.
    pub fn not_ready(&self) -> Option<&str> {
        self.obstacle.as_ref().filter(|it| !it.kind.is_ready()).map(|it| it.detail.as_str())
    }

    /// The fault that keeps the node from taking part in its network, if there is one.
    pub fn fault(&self) -> Option<&str> {
        self.obstacle.as_ref().filter(|it| it.kind.is_fault()).map(|it| it.detail.as_str())
    }

    /// The other validators that can vote now.
    pub fn voting_peers(&self) -> impl Iterator<Item = ValidatorId> {
        self.links.iter().filter(|link| link.is_voting == Some(true)).map(|link| link.validator)
    }

    /// The endpoints of the connected peers.
    pub(crate) fn peers(&self) -> impl Iterator<Item = &str> {
        self.links.iter().filter(|link| link.is_up).map(|link| link.endpoint.as_str())
    }

    /// How many final blocks are not yet readable on this node. `head` is the height of the newest readable block.
    pub(crate) fn lag(&self, head: u64) -> u64 {
        self.final_height.saturating_sub(head)
    }
}

/// Whether a node is in the committee, or is joining or leaving it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct SeatStatus {
    /// `None` unless the node is a validator.
    pub place: Option<ValidatorId>,
    pub joining: Option<Transition>,
    pub leaving: Option<Transition>,
    /// Why an agreed committee change has not taken effect yet. If several changes are waiting, this refers to the
    /// oldest one in which this validator keeps its seat.
    pub change: Option<String>,
}

impl SeatStatus {
    /// The node's place, such as `c1-1`, or `replica` if it has none.
    pub(crate) fn name(&self) -> String {
        self.place.map_or_else(|| "replica".to_owned(), |place| place.to_string())
    }
}

/// What the ledger, the component port and the pool know about a family.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct FamilyStatus {
    pub name: String,
    /// The family's definition at the head.
    pub enabled: Option<ExternalFamily>,
    pub registered: Vec<RegisteredVersion>,
    pub is_resting: bool,
    pub is_outvoted: bool,
    pub outvoted_blocks: u64,
    pub waiting_batches: usize,
    pub dropped_batches: u64,
    pub last_failure: Option<LastFailure>,
}

/// The state of a replica.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Following {
    /// An upper bound on the replica's lag: the replica has every final block that is more than this many milliseconds
    /// old.
    pub behind_ms: u64,
    /// Whether a source has ever confirmed that the replica had the newest block.
    pub is_confirmed: bool,
    pub sources: Vec<FollowedSource>,
}

/// The link to another validator.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Link {
    pub validator: ValidatorId,
    /// The validator's address, for example `tcp://127.0.0.1:8102`.
    pub endpoint: String,
    pub is_up: bool,
    /// Whether the validator can vote now. `None` if this node cannot tell, as while the link is down.
    pub is_voting: Option<bool>,
    pub why_not_voting: Option<Abstention>,
    /// Why the link is down or, if the link is up, why this node's own attempts to dial the peer fail. `None` if no
    /// problem is known.
    pub trouble: Option<String>,
    /// The validator's last report. `None` while the link is down.
    pub heartbeat: Option<PeerReport>,
    /// `None` while the link is down, or if the validator does not report them.
    pub vitals: Option<Vitals>,
    /// What waits to be sent to the validator.
    pub unsent_bytes: u64,
    /// How long the oldest of those frames has waited.
    pub waited_ms: u64,
}

impl Link {
    /// A shorter wait is an ordinary burst. The alert `DgtLinkSaturated` has the same threshold.
    const SATURATED_MS: u64 = 1_000;

    pub(crate) fn saturation(&self) -> Option<Saturation> {
        (self.waited_ms >= Self::SATURATED_MS)
            .then_some(Saturation { unsent_bytes: U64(self.unsent_bytes), waited_ms: self.waited_ms })
    }
}

/// What a node says about its process and its machine. Consensus does not depend on it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Vitals {
    pub version: String,
    pub uptime_seconds: u32,
    pub disk_free_bytes: Option<u64>,
    /// What keeps the node from voting, if its peers cannot tell that from its messages.
    pub abstention: Option<Abstention>,
    /// Whether the node hears too few validators for a quorum. It tells that only if it has no abstention.
    pub lacks_quorum: bool,
}

impl Vitals {
    pub fn own(uptime: Duration, disk_free_bytes: Option<u64>) -> Self {
        let uptime_seconds = uptime.as_secs().try_into().unwrap_or(u32::MAX);
        Self {
            version: env!("CARGO_PKG_VERSION").to_owned(),
            uptime_seconds,
            disk_free_bytes,
            abstention: None,
            lacks_quorum: false,
        }
    }
}

/// A validator's report about itself, sent every second.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct PeerReport {
    /// The height of the peer's newest final block.
    pub final_height: u64,
    /// How far the validator's clock was ahead of this node's. The figure includes the network delay.
    pub clock_offset_ms: i64,
}

/// The total traffic on all links. A frame contains one message or several batches.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct LinkTraffic {
    pub sent_frames: u64,
    pub sent_bytes: u64,
    pub received_frames: u64,
    pub received_bytes: u64,
    /// The number of frames that were not sent because the peer was too slow.
    pub dropped_frames: u64,
}
