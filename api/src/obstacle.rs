//! Why a write to a node cannot be committed now. The node decides that in one place, and every route, metric and
//! command shows the same answer.

use serde::{Serialize, Serializer};

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Obstacle {
    /// The reason in words, with what to do about it.
    pub detail: String,
    pub kind: ObstacleKind,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ObstacleKind {
    /// The node has stopped adding blocks.
    Fault,
    /// The node may have lost vote history, so it signs nothing.
    NotVoting,
    /// The committee lists the node, but with a vote key that the node lacks.
    NoVoteKey,
    /// The node is not in the committee, and reaches no node that would take its batches.
    CutOff,
    /// The validators that are heard are not a quorum.
    NoQuorum,
    /// A quorum is heard, but too many of its validators have lost their vote history.
    TooFewVote,
    /// Blocks are due, but none has been committed for a long time. The cause is unknown.
    Stalled,
    /// The node has just started or been restored, and does not take part yet.
    Starting,
    /// The node lacks too many blocks.
    Behind,
    /// The pool has recently had no room for a client's batches.
    PoolFull,
}

impl ObstacleKind {
    pub(crate) const ALL: [Self; 10] = [
        Self::Fault,
        Self::NotVoting,
        Self::NoVoteKey,
        Self::CutOff,
        Self::NoQuorum,
        Self::TooFewVote,
        Self::Stalled,
        Self::Starting,
        Self::Behind,
        Self::PoolFull,
    ];

    /// The kind's name in `/status`, metrics and logs.
    pub fn name(self) -> &'static str {
        match self {
            Self::Fault => "fault",
            Self::NotVoting => "not_voting",
            Self::NoVoteKey => "no_vote_key",
            Self::CutOff => "cut_off",
            Self::NoQuorum => "no_quorum",
            Self::TooFewVote => "too_few_vote",
            Self::Stalled => "stalled",
            Self::Starting => "starting",
            Self::Behind => "behind",
            Self::PoolFull => "pool_full",
        }
    }

    pub fn named(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|kind| kind.name() == name)
    }

    pub fn because(self, detail: impl Into<String>) -> Obstacle {
        Obstacle { detail: detail.into(), kind: self }
    }

    /// Whether the node still counts as ready. A full pool is ordinary backpressure. The pools of all nodes fill
    /// together, so a load balancer that reacted to it would drop every node just when the network is busiest.
    pub(crate) fn is_ready(self) -> bool {
        self == Self::PoolFull
    }

    /// Whether `/status` also reports it as `fault`.
    pub(crate) fn is_fault(self) -> bool {
        matches!(self, Self::Fault | Self::NotVoting | Self::NoVoteKey | Self::TooFewVote)
    }
}

impl Serialize for ObstacleKind {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(self.name())
    }
}
