//! The current view, and when to leave it (SPEC 3.5, view changes).

use ledger_types::certificate::{Candidate, Certificate, VoteKind};

use super::propose::Building;
use super::state::Core;
use crate::effect::{Effect, Recipients};
use crate::message::{Message, Vote};
use crate::views::ViewState;

impl Core {
    /// Advances to the highest view that a known certificate allows this node to enter.
    pub(super) fn enter_views(&mut self) -> bool {
        let Some(certificate) = self.opening_certificate() else { return false };
        let is_notarized = self.views.get(self.view).is_some_and(|slot| slot.notarization.is_some());
        let is_working =
            matches!(self.building, Building::Asked { is_built: false, .. }) || self.is_checking_in_vain();
        if is_working || (certificate.nullifies(self.view) && !is_notarized) {
            self.effects.push(Effect::ViewFailed { view: self.view });
        }
        self.view = certificate.view() + 1;
        self.timers.on_enter(self.now.monotonic_ms, self.view, self.safety.floor());
        self.plan_lingering();
        self.building = Building::Idle;
        self.is_refused = false;
        self.entry = Some(certificate.clone());
        self.effects.push(Effect::EnterView { view: self.view, leader: self.committee.leader(self.view) });
        self.announce(certificate);
        true
    }

    /// The highest certificate that ends the current view or a later one: a finalization, a nullification, or a
    /// notarization of a block that this node has executed.
    fn opening_certificate(&self) -> Option<Certificate> {
        let opens = |(view, slot): (u64, &ViewState)| {
            let is_usable = |block: Candidate| self.blocks.is_executed(&block.block);
            let notarization = slot.notarization.as_ref().filter(|_| slot.notarized().is_some_and(is_usable));
            (view >= self.view).then_some(())?;
            notarization.or(slot.nullification.as_ref()).cloned()
        };
        let passed = self.views.iter().rev().find_map(opens);
        let decided = self.highest_finalization().filter(|held| held.view() >= self.view).cloned();
        passed.into_iter().chain(decided).max_by_key(Certificate::view)
    }

    pub(super) fn highest_finalization(&self) -> Option<&Certificate> {
        self.finalizations.values().next_back()
    }

    /// The newest notarized block that is not final.
    pub(super) fn open_tip(&self) -> Option<Candidate> {
        self.views.newest_notarized(self.safety.floor())
    }

    /// The deadline by which the tip should become final. After the deadline, the nodes work to finalize the tip even
    /// if no batches are pending.
    pub(super) fn tip_deadline(&self) -> Option<u64> {
        let due = self.timers.tip_deadline();
        (self.open_tip().is_some() && due > self.now.monotonic_ms).then_some(due)
    }

    /// Whether the tip has missed its deadline to become final.
    pub(super) fn is_tip_overdue(&self) -> bool {
        self.open_tip().is_some() && self.timers.tip_deadline() <= self.now.monotonic_ms
    }

    /// The time at which this node will give up on the current view, or `None` if it already has.
    pub(super) fn view_deadline(&self) -> Option<u64> {
        let is_given_up = self.safety.has_voted(VoteKind::Nullify, self.view);
        if is_given_up || self.safety.locked_up_to(self.view) >= self.view {
            return None;
        }
        // A sole validator has no other leader to turn to, so it waits for its own block, however long that takes.
        let is_busy = matches!(self.building, Building::Asked { .. })
            || self.safety.has_voted(VoteKind::Notarize, self.view);
        // Once the block is built, only its time can hold it: the clock was set back. The next view's block will do.
        if is_busy && self.is_sole() && self.proposal_hold_deadline().is_none() {
            return None;
        }
        let is_proposed = self.views.get(self.view).is_some_and(|slot| slot.proposal.is_some());
        if is_proposed { self.timers.view_deadline() } else { self.timers.proposal_deadline() }
    }

    pub(super) fn is_sole(&self) -> bool {
        self.committee.topology().validators().nth(1).is_none()
    }

    /// Returns this node's own vote, if it may be resent. The ballots contain this node's durable votes (SPEC 3.5 V5).
    /// They may also contain lost votes that a peer sent back to this node. Those are never resent.
    fn own_durable_vote(&self, kind: VoteKind, view: u64) -> Option<Vote> {
        let vote = self.views.get(view)?.ballot(kind).get(self.own)?;
        (!self.safety.has_forgotten(&vote.statement) && !self.safety.is_silent(view)).then_some(vote)
    }

    /// Resends messages that may have been lost: the NULLIFY for a stalled view, the FINALIZE for a tip that is still
    /// not final, and the certificates that lagging peers need.
    pub(super) fn repeat(&mut self) -> bool {
        let tip = self.open_tip();
        let nullify = self.own_durable_vote(VoteKind::Nullify, self.view);
        let finalize = tip.and_then(|tip| self.own_durable_vote(VoteKind::Finalize, tip.view));
        let is_needed = nullify.is_some() || finalize.is_some();
        if !self.timers.is_time_to_repeat(self.now.monotonic_ms, is_needed) {
            return false;
        }
        for vote in nullify.into_iter().chain(finalize) {
            self.send(Recipients::Others, Message::Vote(vote));
        }
        let notarization = tip.and_then(|tip| self.views.notarization_of(tip)).cloned();
        for certificate in self.entry.clone().into_iter().chain(notarization) {
            self.send(Recipients::Others, Message::Certificate(certificate));
        }
        false
    }
}
