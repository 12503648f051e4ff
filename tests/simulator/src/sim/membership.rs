//! Plans committee changes, and faults that are timed to hit epoch boundaries.

use ledger_types::ValidatorId;
use serde::{Deserialize, Serialize};

use super::roster::Roster;
use super::scenario::{Scenario, Trouble};

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Membership {
    /// The number of nodes that are not in the first committee.
    pub newcomers: usize,
    /// The change at index `e` ends epoch `e`.
    pub changes: Vec<PlannedChange>,
    pub faults: Vec<BoundaryFault>,
    /// The nodes that never start, one bit per node.
    pub dead: u64,
    /// Whether removed validators are switched off as soon as the next committee has committed a block.
    pub retires: bool,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct PlannedChange {
    /// The time at which the members agree on the change. The change takes effect only after the previous one, and only
    /// once enough nodes are READY.
    pub at_ms: u64,
    pub roster: Roster,
}

/// A fault that is triggered once, at a given moment of an epoch transition. It is skipped if the scenario's fault
/// phase has ended by then.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct BoundaryFault {
    pub epoch: u64,
    pub moment: Moment,
    /// The delay from `moment` to the fault. Ignored for [`Moment::Step`].
    pub delay_ms: u64,
    pub harm: Harm,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub enum Moment {
    /// Enough nodes are READY, and the change enters the pools.
    Ready,
    /// A boundary was proposed.
    Proposed,
    /// The first node to commit the boundary has just done so.
    Final,
    /// The targeted node has completed the given step of its switch to the next epoch (SPEC 3.16 E4).
    Step(Step),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub enum Step {
    BlockWritten,
    BlockSynced,
    /// The new incarnation is in the vote store, but not in `vote-generation`.
    StoreBegun,
    FileWritten,
    /// The new core is running, but its first records are not synced yet.
    CoreRestored,
}

impl Step {
    pub const ALL: [Self; 5] =
        [Self::BlockWritten, Self::BlockSynced, Self::StoreBegun, Self::FileWritten, Self::CoreRestored];

    pub fn counter(self) -> &'static str {
        match self {
            Self::BlockWritten => "fault: crash after writing a boundary",
            Self::BlockSynced => "fault: crash after syncing a boundary",
            Self::StoreBegun => "fault: crash after storing an epoch's incarnation",
            Self::FileWritten => "fault: crash after writing an epoch's generation file",
            Self::CoreRestored => "fault: crash after restoring an epoch's core",
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub enum Harm {
    Node {
        node: usize,
        trouble: Trouble,
        down_ms: u64,
    },
    /// Drops the messages from one set of nodes to another.
    Cut {
        from: u64,
        to: u64,
        lasts_ms: u64,
    },
    /// The members roll the network back to the height of the newest boundary plus `offset`.
    Rollback {
        offset: i64,
    },
}

impl Scenario {
    pub(super) fn has_changes(&self) -> bool {
        !self.membership.changes.is_empty()
    }

    /// The planned committees, by epoch.
    pub(super) fn rosters(&self) -> Vec<Roster> {
        let later = self.membership.changes.iter().map(|change| change.roster.clone());
        [Roster::of_shape(&self.shape)].into_iter().chain(later).collect()
    }

    /// The place that each node has while it is a validator.
    pub(super) fn places(&self) -> Vec<ValidatorId> {
        let mut places = vec![ValidatorId { cluster: 0, node: 0 }; self.size()];
        for (place, seat) in self.rosters().iter().flat_map(Roster::seats) {
            places[seat.node] = place;
        }
        places
    }

    /// All planned single-node faults, each with the node that it affects.
    pub(super) fn troubles(&self) -> impl Iterator<Item = (usize, Trouble)> {
        let aimed = self.membership.faults.iter().filter_map(|fault| match fault.harm {
            Harm::Node { node, trouble, .. } => Some((node, trouble)),
            Harm::Cut { .. } | Harm::Rollback { .. } => None,
        });
        self.mishaps.iter().map(|mishap| (mishap.node, mishap.trouble)).chain(aimed)
    }

    /// The number of epochs, counted from the first, in which the network must make progress. An epoch after the first
    /// counts even if its committee has too many dead nodes: the READY rule must keep that committee from taking over,
    /// so the previous committee continues.
    pub(super) fn live_epochs(&self) -> usize {
        let is_live = |(epoch, roster): &(usize, &Roster)| {
            let arithmetic = roster.arithmetic();
            arithmetic.is_quorum(self.live()) || (*epoch > 0 && !arithmetic.is_quorum(!self.membership.dead))
        };
        if self.is_safe() { self.rosters().iter().enumerate().take_while(is_live).count() } else { 0 }
    }

    /// How many consecutive changes, starting with the first, are certain to have enough READY nodes.
    pub(super) fn due_changes(&self) -> usize {
        let is_due = |pair: &&[Roster]| {
            let newcomers = pair[1].nodes() & !pair[0].nodes();
            newcomers & self.membership.dead == 0
                && pair[1].arithmetic().is_quorum(self.live() | self.liars())
        };
        self.rosters().windows(2).take_while(is_due).count()
    }
}
