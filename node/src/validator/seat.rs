//! Explains to the operator why a node is not in the committee.

use std::sync::Arc;

use anyhow::Result;
use api::{SeatStatus, Transition, TransitionStage};
use ledger::Epochs;
use ledger::store::StoreError;
use ledger_types::proto::families::SettingCandidate;
use ledger_types::proto::families::setting_vote::Vote;
use ledger_types::{Epoch, Quorum, setting};
use txfamilies::settings::decode_candidates;
use txfamilies::topology::TopologyChange;

use super::shared::ValidatorContext;
use crate::home::names;
use crate::home::vote_keys::VoteKeys;
use crate::runs::LinkedSource;

/// This node's most recent departure from the committee.
#[derive(Clone)]
pub(super) struct Departure {
    name: String,
    /// The first epoch whose committee does not include this node.
    pub(super) epoch: Arc<Epoch>,
}

impl Departure {
    /// Finds this node's most recent departure from the committee, searching back as far as epoch `first`. The node
    /// must have no seat in the current epoch.
    pub(super) fn find(epochs: &Epochs, first: u64, keys: &VoteKeys) -> Result<Option<Self>, StoreError> {
        for number in (first..epochs.current().number).rev() {
            let topology = &epochs.get(number)?.topology;
            if let Some(validator) = keys.seat_in(topology).and_then(|(id, _)| topology.validator(id)) {
                return Ok(Some(Self { name: validator.name.clone(), epoch: epochs.get(number + 1)? }));
            }
        }
        Ok(None)
    }

    /// Reports whether this node can safely be shut down. The node is needed until a quorum of the next committee has
    /// the boundary block (SPEC 3.16 E8).
    fn progress(&self, context: &ValidatorContext, source: &LinkedSource) -> Transition {
        let Epoch { height, topology, .. } = &*self.epoch;
        let is_replaced = topology.validators().any(|(_, validator)| validator.name == self.name);
        let what = if is_replaced { "replaced" } else { "removed" };
        let has_begun = context.role.ledger.head().height > *height
            || Quorum::of(topology).is_met_by(source.holders_of(*height));
        let (stage, advice) = match has_begun {
            true if context.pool.resend_since_ms().is_some() || context.pool.has_unsent() => (
                TransitionStage::Serves,
                "point its clients at other nodes, and wait until its pending batches are decided",
            ),
            true => (TransitionStage::Done, "it may be switched off"),
            false => (
                TransitionStage::Serves,
                "keep it running until a quorum of the next committee has that block",
            ),
        };
        Transition {
            stage,
            detail: format!("this node, {}, was {what} in block {height}: {advice}", self.name),
        }
    }
}

/// Why a node only follows the chain: it takes no seat and sends no READY, even if its key is listed.
#[derive(Clone, Copy)]
pub(super) enum Restraint {
    /// The network has reached a later epoch than this node's blocks, as after a restore.
    Past { reached: u64 },
    /// This node would be the only validator, but it may have been restored, and `network.join` is set.
    Rejoins,
    /// This node lacks the block of `network.checkpoint`.
    Checkpoint { height: u64 },
}

impl Restraint {
    pub(super) fn status(self, epoch: &Epoch) -> SeatStatus {
        let number = epoch.number;
        let detail = match self {
            Self::Past { reached } => format!(
                "the network has reached epoch {reached}, but this node's blocks end in epoch {number}, so it is \
                 catching up. If that makes no progress, run `dgt doctor` for the next step"
            ),
            Self::Rejoins => format!(
                "this node was the only validator in epoch {number}, and is now catching up. The node may have been \
                 moved or restored, and the setting network.join suggests that other validators have joined \
                 since. If that makes no progress, run `dgt doctor` for the next step"
            ),
            Self::Checkpoint { height } => {
                format!(
                    "this node is catching up to block {height}, which network.checkpoint names. `dgt status` shows its sources"
                )
            }
        };
        SeatStatus {
            joining: Some(Transition { stage: TransitionStage::Follows, detail }),
            ..SeatStatus::default()
        }
    }
}

/// The status of a node that has no seat and is not part of any agreed change.
pub(super) fn of_outsider(
    context: &ValidatorContext,
    epoch: &Epoch,
    departure: Option<&Departure>,
    source: &LinkedSource,
) -> Result<SeatStatus> {
    let detail = match (
        votes_on_admission(context)?,
        epoch.topology.find_by_net_key(&context.net_key),
        departure,
    ) {
        (Some(votes), ..) => votes,
        (None, Some(place), _) => format!(
            "the vote key of {} in epoch {} is not in {}. If the key is still missing once the node has caught up, \
             put the key back and restart, or have the members replace the key with `dgt topology replace`",
            names::both(&epoch.topology, place),
            epoch.number,
            context.home.keys().display()
        ),
        (None, None, Some(departure)) => {
            let leaving = Some(departure.progress(context, source));
            return Ok(SeatStatus { leaving, ..SeatStatus::default() });
        }
        (None, None, None) => {
            "the blocks copied so far contain no proposal with this node's keys: a member must run the command that \
             `dgt join` printed"
                .to_owned()
        }
    };
    Ok(SeatStatus {
        joining: Some(Transition { stage: TransitionStage::Waits, detail }),
        ..SeatStatus::default()
    })
}

/// Describes the vote count on the open proposal to admit this node, if there is such a proposal.
fn votes_on_admission(context: &ValidatorContext) -> Result<Option<String>> {
    let admits = |candidate: &SettingCandidate| {
        let proposal = candidate.proposal.as_ref().filter(|proposal| proposal.setting == setting::TOPOLOGY);
        let change = proposal.and_then(|proposal| TopologyChange::parse(&proposal.value).ok());
        change.is_some_and(|change| change.keys().any(|key| key == context.net_key.0))
    };
    let open = decode_candidates(&context.setting(setting::PROPOSALS)?.unwrap_or_default())?;
    let Some(SettingCandidate { proposal_id, votes, .. }) = open.candidates.into_iter().find(admits) else {
        return Ok(None);
    };
    let accepted = votes.iter().filter(|record| record.vote() == Vote::Accept).count();
    let needed = context.setting(setting::APPROVAL_THRESHOLD)?.unwrap_or_else(|| "1".to_owned());
    Ok(Some(format!(
        "{accepted} of {needed} votes: other members must run `dgt proposal vote {proposal_id} accept`"
    )))
}
