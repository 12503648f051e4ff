//! Why a write to a node cannot be committed now. The node decides that in one place, and every route, metric and
//! command shows the same answer.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::scalars::words;

/// Why a write to the node cannot be committed now.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub struct Obstacle {
    /// The reason in words, with what to do about it.
    pub detail: String,
    pub kind: ObstacleKind,
}

words! {
    /// The kind of an obstacle, as `/status`, metrics and logs name it.
    ObstacleKind {
        /// The node has stopped adding blocks.
        Fault = "fault",
        /// The node may have lost vote history, so it signs nothing.
        NotVoting = "not_voting",
        /// The committee lists the node, but with a vote key that the node lacks.
        NoVoteKey = "no_vote_key",
        /// The node is not in the committee, and reaches no node that would take its batches.
        CutOff = "cut_off",
        /// The validators that are heard are not a quorum.
        NoQuorum = "no_quorum",
        /// A quorum is heard, but too many of its validators have lost their vote history.
        TooFewVote = "too_few_vote",
        /// A quorum is heard, but too many of its validators are behind, or blocks are due and none has been
        /// committed for a long time.
        Stalled = "stalled",
        /// The node has just started or been restored, and does not take part yet.
        Starting = "starting",
        /// The node lacks too many blocks.
        Behind = "behind",
        /// The pool has recently had no room for a client's batches.
        PoolFull = "pool_full",
        /// The validators' disks are nearly full, so the node refuses a member that has used up its share of them, or
        /// admits only governance.
        DiskReserve = "disk_reserve" as 11,
    } else Other as 10
}

impl ObstacleKind {
    /// An obstacle of this kind.
    pub fn because(self, detail: impl Into<String>) -> Obstacle {
        Obstacle { detail: detail.into(), kind: self }
    }

    /// Whether the node still counts as ready. A full pool is ordinary backpressure. The pools of all nodes fill
    /// together, so a load balancer that reacted to it would drop every node just when the network is busiest.
    /// The same holds for the reserve, during which the members must still reach a node to vote.
    pub fn is_ready(self) -> bool {
        matches!(self, Self::PoolFull | Self::DiskReserve)
    }

    /// Whether `/status` also reports it as `fault`.
    pub fn is_fault(self) -> bool {
        matches!(self, Self::Fault | Self::NotVoting | Self::NoVoteKey | Self::TooFewVote)
    }
}
