//! The public status of a core.

use ledger_types::certificate::VoteKind;
use ledger_types::{BlockHeader, BlockId, ValidatorId};

use super::state::Core;
use crate::evidence::Evidence;

/// The committed head that a core starts from. On a node's first start, this is the genesis block.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CommittedHead {
    pub height: u64,
    pub block: BlockId,
    pub header: BlockHeader,
}

/// This node's role in the current view.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Role {
    Leader,
    Voter,
}

/// Whether a node may vote, according to its rollback guard (SPEC 3.10).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Duty {
    Votes,
    /// The node has just started and is asking its peers about its vote history.
    Asks,
    /// The node has lost vote history, or must assume that it has. It signs nothing until enough voting peers have
    /// reported the highest view in which they voted. If this state persists, it means that too many nodes lost vote
    /// history at once.
    Forgot,
    /// The node signs nothing in any view up to and including the given one.
    SilentUpTo(u64),
    /// The node does not have the origin block yet (SPEC 3.15), or its vote store is in a later epoch than its block
    /// store. The node is catching up and signs nothing.
    Follows,
    /// The node's vote store is damaged. The node follows the chain and signs nothing until the operator intervenes.
    Observes,
}

/// The state of a core, for operators and metrics.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct CoreStatus {
    pub view: u64,
    /// The leader of the current view.
    pub leader: ValidatorId,
    pub role: Role,
    /// The highest view for which this node has a finalization. The finalized block itself may still be missing.
    pub final_view: u64,
    /// The height of the newest decided block. Its `Commit` may still be waiting for a `Persisted`.
    pub decided_height: u64,
    /// The height of the highest known finalization. If it exceeds `decided_height`, this node lags.
    pub final_height: u64,
    /// The number of known blocks above the newest decided block.
    pub undecided: usize,
    /// Whether one of them may still become final: it is notarized, or this node has voted for it in the current view.
    pub has_open_block: bool,
    /// The current estimate of the message delay, in milliseconds.
    pub delta_ms: u64,
    pub duty: Duty,
    /// The number of reachable validators, including this one.
    pub heard: usize,
    /// Whether the reachable validators form a quorum. Without a quorum, nothing can be decided.
    pub is_quorum_heard: bool,
    /// Whether the validators that are both reachable and voting form a quorum. If this stays false, it means that too
    /// many nodes lost vote history at once.
    pub is_quorum_voting: bool,
    /// The number of validators proven faulty.
    pub offenders: usize,
    /// Whether the network's votes travel through arbitrators.
    pub relays: bool,
    /// How often this core has fallen back to direct routing.
    pub fallbacks: u64,
    /// In how many views this core has lingered as leader.
    pub lingers: u64,
}

impl Core {
    pub fn status(&self) -> CoreStatus {
        let leader = self.committee.leader(self.view);
        let decided_height = self.blocks.head().header.height;
        CoreStatus {
            view: self.view,
            leader,
            role: if leader == self.own { Role::Leader } else { Role::Voter },
            final_view: self.safety.floor(),
            decided_height,
            final_height: self.finalizations.keys().next_back().copied().unwrap_or(0).max(decided_height),
            undecided: self.blocks.iter().count(),
            has_open_block: self.open_tip().is_some() || self.safety.has_voted(VoteKind::Notarize, self.view),
            delta_ms: self.timers.delta_ms(),
            duty: self.duty(),
            heard: self.heard_count(),
            is_quorum_heard: self.is_quorum_heard(),
            is_quorum_voting: self.is_quorum_voting(),
            offenders: self.evidence.len(),
            relays: self.timing.relays,
            fallbacks: self.relay.fallbacks,
            lingers: self.linger.views,
        }
    }

    /// The first piece of evidence against each faulty validator, ordered by validator.
    pub fn evidence(&self) -> impl Iterator<Item = &Evidence> {
        self.evidence.values()
    }
}
