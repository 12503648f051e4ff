//! The state of a node and its peers.

use ledger_types::{BlockId, NetworkId};
use schemars::{JsonSchema, Schema};
use serde::{Deserialize, Serialize};

use self::TransitionStage::{Done, Follows, Ready, Serves, Waits};
use crate::backlog::{Backlog, SignerShare};
use crate::obstacle::Obstacle;
use crate::private::{MemberNodes, PrivateState};
use crate::processors::ProcessorFamily;
use crate::scalars::{Hex, U64, words};

/// The header with the value `false` in the answers of a node that is not ready, so that clients can prefer another.
pub const READY_HEADER: &str = "dgt-ready";

/// Whether a node that may be behind refuses a read of this path, unless it names a block or has `stale=true`. The
/// status of an id is not refused: a payment stays paid, and clients read any other status fresh.
pub fn refuses_stale_reads(path: &str) -> bool {
    let segments: Vec<&str> = path.split('/').skip(1).collect();
    let is_status =
        matches!(segments[..], ["dec", "accounts", _, "transfer" | "run" | "verdict"] | ["dec", "payers"]);
    let is_feed = matches!(segments[..], ["containers", _, "changes"]);
    matches!(segments[..], ["containers" | "dec" | "query", ..]) && !is_status && !is_feed
}

/// The response to a probe: `ok` or `ready`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Health {
    pub status: String,
}

/// A node's status. `endpoint` and `peers` are Sawtooth's fields. The fields specific to dgt are under `node`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(rename = "Node")]
pub struct Status {
    pub endpoint: String,
    pub node: NodeState,
    pub peers: Vec<Peer>,
}

/// A connected peer.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub struct Peer {
    pub endpoint: String,
}

/// The state of a node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub struct NodeState {
    /// The queues in which batches wait long, the fullest first. Left out if there are none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub backlogs: Vec<Backlog>,
    /// The newest block whose body the node lacks. Left out if it has the whole chain.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub base: Option<U64>,
    pub catching_up: Option<CatchingUp>,
    /// Why an agreed committee change has not taken effect yet.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub change: Option<String>,
    pub disk_free_bytes: Option<U64>,
    pub duty: VotingState,
    #[serde(default)]
    pub epoch: U64,
    /// The fault that prevents the node from participating, if any.
    pub fault: Option<String>,
    pub final_height: U64,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub following: Option<Following>,
    /// Whether the node listens for transaction processors. Left out if it does not.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_component_port: bool,
    #[schemars(with = "Hex<128>")]
    pub head: BlockId,
    /// How many validators have been heard from recently, including this one.
    pub heard: usize,
    pub height: U64,
    /// The newest block in the node's id log. It is below `height` while an upgraded node computes the log.
    #[schemars(with = "U64")]
    pub ids_height: Option<U64>,
    /// Whether the token is limited to containers, so that lists and causes are omitted. Left out if it is not.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_limited: bool,
    pub is_quorum_heard: bool,
    #[schemars(with = "bool")]
    pub is_ready: Option<bool>,
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(transform = stages(JOINING))]
    pub joining: Option<Transition>,
    /// How many final blocks are not yet readable on this node.
    pub lag: U64,
    pub leader: String,
    pub leader_name: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(transform = stages(LEAVING))]
    pub leaving: Option<Transition>,
    pub links: Vec<PeerLink>,
    /// How many more validators can fail, in the worst case, without loss of the quorum.
    pub may_fail: Option<usize>,
    /// Who runs which validator, in the members' own words. Left out if none has said so.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub members: Vec<MemberNodes>,
    /// The node's place. Its name is in `validator_name`.
    pub name: String,
    #[schemars(with = "Hex<64>")]
    pub network_id: NetworkId,
    pub network_state: Option<NetworkState>,
    pub obstacle: Option<Obstacle>,
    pub offenders: Vec<Offender>,
    pub pool_batches: usize,
    /// Left out if the node has no private store.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub private: Option<PrivateState>,
    /// The families that are enabled or registered, by name. Left out if there are none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub processors: Vec<ProcessorFamily>,
    pub quorum: u32,
    /// A time that the clocks of a quorum of validators have reached. Left out unless the request has `quorum_time`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub quorum_time_ms: Option<U64>,
    /// The largest signers among the last 1,000 batches rejected within 10 minutes, if they have ten or more. Left
    /// out if there are none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub rejected: Vec<SignerShare>,
    pub role: NodeRole,
    /// How far the newest block's time is ahead of the node's clock. Left out if that is less than 5 s.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub time_ahead_ms: Option<U64>,
    pub time_ms: U64,
    #[schemars(with = "u32")]
    pub uptime_seconds: Option<u32>,
    pub validator_name: Option<String>,
    pub validators: usize,
    pub version: String,
    pub view: U64,
    /// How many of the validators counted in `heard` can vote now.
    #[schemars(with = "usize")]
    pub voting: Option<usize>,
    /// Left out if the node counts itself in `voting`, or is a replica.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub why_not_voting: Option<Abstention>,
}

/// The link to another validator.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub struct PeerLink {
    /// How far the validator's clock is ahead of this node's. Unknown while the link is down.
    pub clock_offset_ms: Option<i64>,
    pub disk_free_bytes: Option<U64>,
    pub endpoint: String,
    /// The height of the validator's newest final block. Unknown while the link is down.
    pub final_height: Option<U64>,
    pub is_up: bool,
    pub is_voting: Option<bool>,
    pub name: Option<String>,
    /// Left out unless the link is saturated.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub saturation: Option<Saturation>,
    pub trouble: Option<String>,
    pub uptime_seconds: Option<u32>,
    pub validator: String,
    pub version: Option<String>,
    /// Left out unless `is_voting` is false.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub why_not_voting: Option<Abstention>,
}

/// Something has waited for a second or longer to be sent on a link: the link is too slow for the load, or the peer is
/// too busy to read.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub struct Saturation {
    /// All that waits to be sent.
    pub unsent_bytes: U64,
    /// How long the oldest frame has waited.
    pub waited_ms: u64,
}

/// The progress of a node that lags.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub struct CatchingUp {
    /// The average rate since the node began to catch up.
    pub blocks_per_second: u64,
    /// The remaining time at this rate, if it is known.
    pub remaining_seconds: Option<u64>,
}

/// The state of a replica.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub struct Following {
    /// An upper bound on the replica's lag: it has every final block that is more than this many milliseconds old.
    pub behind_ms: u64,
    pub sources: Vec<FollowedSource>,
}

/// Where a replica gets blocks.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub struct FollowedSource {
    /// A URL or a folder.
    pub source: String,
    /// The error of the last request to this source, if it failed.
    pub trouble: Option<String>,
}

/// A faulty validator that signed two conflicting statements.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub struct Offender {
    /// The epoch in which the statements were signed.
    #[serde(default)]
    pub epoch: U64,
    /// Both statements in hex, encoded as in the vote store (SPEC 3.9).
    #[serde(default)]
    pub evidence: String,
    /// The validator's name in that epoch.
    #[serde(default)]
    pub name: String,
    /// The validator's id as in `/topology`, for example `c1-1`.
    pub validator: String,
    /// The view number in the first of the two conflicting statements.
    pub view: U64,
}

/// How far a node has come in joining or leaving the committee.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub struct Transition {
    /// A human-readable description of what the transition is still waiting for.
    pub detail: String,
    pub stage: TransitionStage,
}

// In an attribute, a list needs a feature of `syn` that only other crates of this workspace turn on.
const JOINING: &[TransitionStage] = &[Waits, Follows, Ready];
const LEAVING: &[TransitionStage] = &[Serves, Done];

/// Narrows the schema of a [`Transition`] to the stages of joining or of leaving.
fn stages(stages: &'static [TransitionStage]) -> impl FnMut(&mut Schema) {
    move |schema| {
        if let Some(words) = schema.pointer_mut("/properties/stage/enum") {
            *words = stages.iter().map(|stage| stage.name()).collect();
        }
    }
}

words! {
    /// A step in joining or leaving the committee.
    TransitionStage {
        /// Joining: the node has no seat and is not yet part of any agreed change.
        Waits = "waits",
        /// Joining: the node is still missing some blocks or some links to its peers.
        Follows = "follows",
        /// Joining: the node has declared itself ready and is waiting for other nodes to do so.
        Ready = "ready",
        /// Leaving: the next committee may still need blocks from the node.
        Serves = "serves",
        /// Leaving: it is now safe to shut the node down.
        Done = "done",
    } else Other
}

words! {
    /// Whether a node may vote. The rollback guard forbids voting if the node may have lost vote history (SPEC 3.10).
    VotingState {
        Votes = "votes",
        /// The node has just started and is asking its peers which votes it last cast.
        Asks = "asks",
        /// The node may have lost vote history. It signs nothing until its peers have reported the highest view it
        /// voted in.
        Forgot = "forgot",
        /// The node does not vote in the current view, because it may already have voted in it and lost the record.
        Silent = "silent",
        /// The node is a replica, or is catching up to the block that its network rolled back to.
        Follows = "follows",
        /// The node's vote store is damaged. It signs nothing until the operator acts.
        Observes = "observes",
    } else Other
}

words! {
    /// Why a validator that runs cannot vote now.
    Abstention {
        /// It lacks many final blocks, or has lacked one for long.
        Behind = "behind",
        /// It may have lost vote history.
        LostVotes = "lost_votes",
        /// It sends nothing, because it has a fault or lacks its vote key.
        Mute = "mute",
        /// A quorum has contradicted one of its processors. It still votes for blocks without that family.
        Outvoted = "outvoted",
    } else Other
}

words! {
    /// A node's role in the current view.
    NodeRole {
        Leader = "leader",
        Validator = "validator",
        /// The node follows the chain without voting.
        Observer = "observer",
    } else Other
}

words! {
    /// The state of the network in one word.
    NetworkState {
        /// No quorum has been heard since the node started.
        InitWait = "INIT_WAIT",
        /// All validators vote.
        Stable = "STABLE",
        /// A quorum votes, but some validators do not.
        Unstable = "UNSTABLE",
        /// No block can become final.
        Wait = "WAIT",
    } else Other
}
