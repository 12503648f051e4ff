//! The core's state, and the dispatch of inputs.
//!
//! Each rule of the protocol is a method of [`Core`], defined in a rule module. If only one rule changes a piece of
//! state, that state has its own type, with private fields, in the rule's module. As a result, this module and the rule
//! modules import each other. Avoiding the cycle would make those fields visible to all rules.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;

use ledger_types::ValidatorId;
use ledger_types::certificate::Certificate;

use super::catch_up::Asked;
use super::fetch::Fetches;
use super::fresh::Round;
use super::gather::Gathers;
use super::guard::Guard;
use super::linger::Linger;
use super::peers::Peers;
use super::propose::Building;
use super::relay::Relay;
use super::release::Held;
use super::transfer::Transfers;
use crate::blocks::BlockTree;
use crate::committee::Committee;
use crate::effect::{Effect, Recipients};
use crate::evidence::Evidence;
use crate::ignored::Ignored;
use crate::input::{Input, Now};
use crate::journal::{Journal, Unsynced};
use crate::message::Message;
use crate::params::Timing;
use crate::safety::Safety;
use crate::timers::Timers;
use crate::views::Views;

/// The state machine of one validator. The crate documentation shows the steps of a view.
pub struct Core {
    pub(super) committee: Arc<Committee>,
    pub(super) own: ValidatorId,
    pub(super) timing: Timing,
    pub(super) now: Now,
    pub(super) view: u64,
    /// The certificate with which this node entered the current view, if it has one.
    pub(super) entry: Option<Certificate>,
    pub(super) safety: Safety,
    pub(super) journal: Journal,
    pub(super) views: Views,
    pub(super) blocks: BlockTree,
    /// Finalizations, keyed by height: the highest one, and those of blocks that might not be durable in the block
    /// store yet.
    pub(super) finalizations: BTreeMap<u64, Certificate>,
    /// Finalizations from before a rollback, keyed by height. They are used only to prove that the blocks of a run are
    /// final.
    pub(super) former: BTreeMap<u64, Certificate>,
    pub(super) timers: Timers,
    /// When the oldest pending batch arrived.
    pub(super) pending_since_ms: Option<u64>,
    pub(super) building: Building,
    pub(super) linger: Linger,
    /// Whether this node has refused to vote for the current view's proposal.
    pub(super) is_refused: bool,
    /// Leaders whose last proposal had a timestamp that was too old according to this node's clock.
    pub(super) outdated: BTreeSet<ValidatorId>,
    /// Requests for the proposals of certified blocks.
    pub(super) fetches: Fetches,
    /// Requests for missing entries.
    pub(super) gathers: Gathers,
    /// The pending requests for runs of final blocks.
    pub(super) asked: Option<Asked>,
    pub(super) transfers: Transfers,
    pub(super) round: Option<Round>,
    pub(super) guard: Guard,
    pub(super) peers: Peers,
    pub(super) relay: Relay,
    /// The first piece of evidence recorded against each faulty validator.
    pub(super) evidence: BTreeMap<ValidatorId, Evidence>,
    /// For each peer, the start time of its current rate-limit window and the cost of its requests so far. At most one
    /// entry per validator.
    pub(super) questions: BTreeMap<ValidatorId, (u64, u32)>,
    /// When each lagging peer was last sent certificates. At most one entry per validator.
    pub(super) answered_ms: BTreeMap<ValidatorId, u64>,
    /// Messages and commits that wait for their records to become durable, oldest first.
    pub(super) held: VecDeque<Unsynced<Held>>,
    pub(super) effects: Vec<Effect>,
    pub(super) is_halted: bool,
}

impl Core {
    /// Handles one input and returns all resulting effects. `now` must not go backwards.
    pub fn handle(&mut self, now: Now, input: Input) -> Vec<Effect> {
        self.now = now;
        let outcome = if self.is_halted { Err(Ignored::Halted) } else { self.dispatch(input) };
        if let Err(reason) = outcome {
            tracing::trace!(own = %self.own, view = self.view, ?reason, "input ignored");
        }
        self.finish_turn()
    }

    /// The monotonic time at which the shell must send `Tick`, unless another input comes first. `None` if no tick is
    /// needed. The deadline is always later than the last `now`.
    pub fn next_deadline(&self) -> Option<u64> {
        if self.is_halted || self.is_epoch_over() {
            return None;
        }
        let next = [
            self.view_deadline(),
            self.tip_deadline(),
            self.linger_deadline(),
            self.desertion_deadline().filter(|due| *due > self.now.monotonic_ms),
            self.timers.repeat_deadline(),
            self.fetch_deadline(),
            self.proposal_hold_deadline(),
            self.transfer_deadline(),
            self.guard_deadline_above_origin(),
            self.heartbeat_deadline(),
            self.relay_deadline(),
            self.ask_deadline(),
        ];
        next.into_iter().flatten().min().map(|due| due.max(self.now.monotonic_ms.saturating_add(1)))
    }

    /// The peers from which entries or a run may still come.
    pub fn awaited(&self) -> impl Iterator<Item = ValidatorId> {
        self.transfers.awaited(self.now.monotonic_ms)
    }

    /// Applies the rules, then emits one `Persist` for the records that changed while this input was handled.
    pub(super) fn finish_turn(&mut self) -> Vec<Effect> {
        while !self.is_halted && self.apply_rules() {}
        if let Some((id, changes)) = self.journal.close_turn() {
            self.effects.push(Effect::Persist { id, changes });
        }
        std::mem::take(&mut self.effects)
    }

    fn dispatch(&mut self, input: Input) -> Result<(), Ignored> {
        match input {
            Input::Pending { since_ms } => self.on_pending(since_ms),
            Input::Pool(load) => {
                self.linger.on_pool(load);
                Ok(())
            }
            Input::ProposalBuilt { view, header, refs, body } => self.on_built(view, header, refs, body),
            Input::NothingToPropose { view } => self.on_nothing(view),
            Input::ProposalExecuted { block, body } => self.on_executed(block, body),
            Input::ProposalFailed { block, scrutiny } => self.on_failed(block, scrutiny),
            Input::ProposalMissing { block, missing } => self.on_missing(block, missing),
            Input::ProposalChecked { block, valid } => self.on_checked(block, valid),
            Input::ExecutionTook { ms } => {
                self.timers.on_execution(self.now.monotonic_ms, ms);
                Ok(())
            }
            Input::Message { from, message } => self.on_peer_message(from, message.into_message()),
            Input::Persisted(id) => {
                self.journal.on_persisted(id);
                Ok(())
            }
            Input::BlockDurable { height } => self.on_durable(height),
            Input::Timing(timing) => {
                self.timing = timing;
                self.timers.set_timing(timing);
                Ok(())
            }
            Input::Reachable(peers) => {
                self.on_reachable(&peers);
                Ok(())
            }
            Input::Answering(peers) => {
                self.on_answering(&peers);
                Ok(())
            }
            Input::Confirm { number } => {
                self.on_confirm(number);
                Ok(())
            }
            Input::Tick => Ok(()),
        }
    }

    /// Applies every rule once. Returns whether any had an effect. The order of the rules only affects the order of
    /// messages.
    fn apply_rules(&mut self) -> bool {
        if self.is_epoch_over() {
            return self.release();
        }
        let rules: [fn(&mut Self) -> bool; 16] = [
            Self::release,
            Self::guard_above_origin,
            Self::live,
            Self::relay,
            Self::decide,
            Self::catch_up,
            Self::gather,
            Self::enter_views,
            Self::check_proposals,
            Self::notarize,
            Self::notarize_again,
            Self::finalize,
            Self::propose,
            Self::give_up,
            Self::repeat,
            Self::confirm,
        ];
        rules.into_iter().fold(false, |applied, rule| (!self.is_halted && rule(self)) | applied)
    }

    pub(super) fn send(&mut self, to: Recipients, message: Message) {
        self.effects.push(Effect::Send { to, message });
    }

    pub(super) fn halt(&mut self, reason: &str, certificates: Vec<Certificate>) {
        self.is_halted = true;
        self.effects.push(Effect::Halt { reason: reason.to_owned(), certificates });
    }
}

impl std::fmt::Debug for Core {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Core").field("own", &self.own).field("status", &self.status()).finish_non_exhaustive()
    }
}
