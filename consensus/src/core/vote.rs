//! Decides when to vote (SPEC 3.5, V2 to V4). The `safety` module enforces the other rules.

use ledger_types::certificate::{Candidate, Certificate, VoteKind};
use ledger_types::{BlockHeader, BlockId};

use super::release::Held;
use super::state::Core;
use crate::arbitration;
use crate::blocks::{Check, TrackedBlock};
use crate::certificates::cover;
use crate::journal::Unsynced;
use crate::message::{Message, Vote};
use crate::views::ViewState;

/// The time allowed for a proposal to arrive, in milliseconds, on top of the maximum duration of a view.
const TRANSIT_MS: u64 = 10_000;

/// The result of checking the current view's proposal against rule V2 (SPEC 3.5).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Verdict {
    Accept,
    /// A precondition is not met yet, such as having the block's body or a certificate.
    Wait,
    /// The timestamp is too far in the future. The proposal becomes acceptable at the given monotonic time.
    WaitUntil(u64),
    /// The timestamp is too far in the past.
    Outdated,
    /// This node must never vote for the proposal.
    Refuse,
}

impl Core {
    /// Votes NOTARIZE for the current view's proposal if rule V2 allows it.
    pub(super) fn notarize(&mut self) -> bool {
        let Some(block) = self.current_proposal() else { return false };
        let candidate = block.candidate();
        let proposer = block.header().proposer;
        let is_outdated = self.is_outdated(block.header());
        match self.judge(block) {
            Verdict::Accept => {
                if !is_outdated {
                    self.outdated.remove(&proposer);
                }
                let vote = self.safety.notarize(&mut self.journal, self.view, candidate);
                self.hold_vote(vote)
            }
            Verdict::Outdated => {
                self.outdated.insert(proposer);
                !std::mem::replace(&mut self.is_refused, true)
            }
            Verdict::Refuse => !std::mem::replace(&mut self.is_refused, true),
            Verdict::Wait | Verdict::WaitUntil(_) => false,
        }
    }

    /// The current view's proposal, if this node may still vote NOTARIZE for it.
    fn current_proposal(&self) -> Option<&TrackedBlock> {
        let id = self.views.get(self.view)?.proposal?;
        let is_open = !self.is_refused && !self.safety.has_voted(VoteKind::Notarize, self.view);
        self.blocks.get(&id).filter(|_| is_open)
    }

    fn judge(&self, block: &TrackedBlock) -> Verdict {
        let header = block.header();
        let Some(parent) = self.blocks.header(&header.parent) else { return Verdict::Wait };
        let is_wrong = parent.height.checked_add(1) != Some(header.height)
            || header.view <= parent.view
            || header.time_ms <= parent.time_ms
            || self.ends_epoch(parent)
            || matches!(block.check, Check::Invalid { .. });
        if is_wrong {
            return Verdict::Refuse;
        }
        // SPEC 3.5 V2: the upper bound on a block's time prevents a leader with a fast clock from freezing the chain.
        let latest =
            self.now.wall_ms.saturating_add(self.timing.drift_ms).max(parent.time_ms.saturating_add(1));
        if header.time_ms > latest {
            let wait_ms =
                header.time_ms.saturating_sub(self.timing.drift_ms).saturating_sub(self.now.wall_ms);
            return Verdict::WaitUntil(self.now.monotonic_ms.saturating_add(wait_ms));
        }
        let candidate = block.candidate();
        if self.is_outdated(header) && !self.is_certified(candidate) && !self.is_own_clock_ahead() {
            return Verdict::Outdated;
        }
        let above = Candidate { view: parent.view, height: parent.height, block: header.parent };
        let is_parent_certified =
            header.parent == self.blocks.head().id || self.views.notarization_of(above).is_some();
        // A body is stored only after the block was built or executed here.
        let is_ready = block.check.is_stored()
            && is_parent_certified
            && self.blocks.is_executed(&header.parent)
            && cover(&self.views.nullifications(), parent.view, header.view).is_ok()
            && self.is_arbitration_open(candidate);
        if is_ready { Verdict::Accept } else { Verdict::Wait }
    }

    /// Whether a block's timestamp is older than network delay can explain. Expiry is checked against the block's time,
    /// so a backdated block would make expired batches valid again.
    fn is_outdated(&self, header: &BlockHeader) -> bool {
        let delay_ms = TRANSIT_MS.saturating_add(self.timers.longest_view_ms());
        let oldest_ms = self.now.wall_ms.saturating_sub(self.timing.drift_ms).saturating_sub(delay_ms);
        header.time_ms < oldest_ms
    }

    /// Whether this node can conclude that its own clock is ahead. This is the case when so many leaders have sent
    /// seemingly outdated blocks that at least one of those leaders must be honest.
    fn is_own_clock_ahead(&self) -> bool {
        self.committee.quorum().has_honest(self.outdated.iter().copied())
    }

    fn is_arbitration_open(&self, candidate: Candidate) -> bool {
        let slot = self.views.get(candidate.view);
        slot.is_some_and(|slot| {
            let ballot = slot.ballot(VoteKind::Notarize);
            slot.notarized() == Some(candidate)
                || arbitration::is_open(self.own.cluster, candidate, ballot, &self.committee)
        })
    }

    /// The time at which a future-dated proposal becomes acceptable.
    pub(super) fn proposal_hold_deadline(&self) -> Option<u64> {
        match self.judge(self.current_proposal()?) {
            Verdict::WaitUntil(due) => Some(due),
            _ => None,
        }
    }

    /// Votes FINALIZE for every notarized block once that block and all its ancestors are executed and recorded.
    pub(super) fn finalize(&mut self) -> bool {
        let is_done = |block: &BlockId| {
            self.blocks.get(block).is_some_and(|it| matches!(it.check, Check::Valid { is_stored: true }))
        };
        let ready = |(view, slot): (u64, &ViewState)| {
            let candidate = slot.notarized()?;
            // SPEC 3.5 V3. The ancestors need no check: a block is executed only after its ancestors' bodies are
            // recorded.
            let may_vote = self.safety.may_finalize(view) && is_done(&candidate.block);
            may_vote.then(|| slot.notarization.clone())?
        };
        let certificates: Vec<Certificate> = self.views.iter().filter_map(ready).collect();
        certificates.iter().fold(false, |voted, certificate| {
            let vote = self.safety.finalize(&mut self.journal, certificate);
            let is_relayed = self.is_relaying(certificate.view());
            self.timers.on_finalize_signed(self.now.monotonic_ms, certificate.view(), is_relayed);
            self.hold_vote(vote) | voted
        })
    }

    /// Arms the view's timers. Gives up on the view if a timer has expired or the proposal cannot succeed.
    pub(super) fn give_up(&mut self) -> bool {
        let is_proposed = self.views.get(self.view).is_some_and(|slot| slot.proposal.is_some());
        let is_needed = self.pending_since_ms.is_some() || is_proposed || self.is_tip_overdue();
        self.timers.arm(self.arming_ms(), is_needed);
        let deadline = self.view_deadline();
        let is_over = deadline.is_some_and(|due| due <= self.now.monotonic_ms);
        // Do not wait for a future-dated proposal if it will not become acceptable before the view's deadline.
        let is_late = is_over
            || deadline.is_some_and(|due| self.proposal_hold_deadline().is_some_and(|held| held > due));
        let is_deserted = || self.desertion_deadline().is_some_and(|due| due <= self.now.monotonic_ms);
        let is_lost = self.is_refused
            || (!is_proposed && self.has_leader_resigned())
            || (is_needed && (self.is_view_hopeless(is_proposed) || is_deserted()));
        let has_given_up = (is_late || is_lost) && self.nullify(self.view);
        if has_given_up && is_over && self.is_quorum_heard() {
            self.timers.on_timeout();
        }
        has_given_up
    }

    /// A leader that is fetching final blocks cannot propose. It gives its view up, and the others take its word.
    fn has_leader_resigned(&self) -> bool {
        match self.committee.leader(self.view) {
            leader if leader == self.own => {
                let now_ms = self.now.monotonic_ms;
                // A node that has only missed a proposal has its run after one round trip, and can still propose.
                let is_long = self.transfers.asked_by(now_ms.saturating_sub(2 * self.timers.delta_ms()));
                self.is_behind()
                    && self.transfers.free_ms(u64::MAX) > now_ms
                    && (is_long || self.gathers.next().is_some())
            }
            leader => self
                .views
                .get(self.view)
                .is_some_and(|slot| slot.ballot(VoteKind::Nullify).get(leader).is_some()),
        }
    }

    /// When to give up a view that cannot become final, because too many validators have given it up. They may be too
    /// few to end it, and all batches would wait for the timers of the others. Not at once,
    /// or one faulty validator could drive a bare quorum through views at the speed of the network.
    pub(super) fn desertion_deadline(&self) -> Option<u64> {
        let slot = self.views.get(self.view).filter(|slot| slot.notarization.is_none())?;
        let staying = self.heard().filter(|id| slot.ballot(VoteKind::Nullify).get(*id).is_none());
        let is_deserted = !self.committee.quorum().is_met_by(staying) && self.is_quorum_heard();
        is_deserted.then(|| self.timers.tip_deadline())
    }

    /// Votes NULLIFY for a range of views that ends at `view`. The range starts just after the most recent view that
    /// produced a usable parent block, or just after `Safety::locked_up_to` if that is later.
    pub(super) fn nullify(&mut self, view: u64) -> bool {
        let usable = self.views.iter().rev().find(|(notarized, slot)| {
            let is_usable = |block: Candidate| self.blocks.is_executed(&block.block);
            *notarized <= view && slot.notarized().is_some_and(is_usable)
        });
        let last = usable.map_or(0, |(view, _)| view).max(self.safety.locked_up_to(view));
        let vote = self.safety.nullify(&mut self.journal, self.view, last.saturating_add(1), view);
        self.hold_vote(vote)
    }

    pub(super) fn hold_vote(&mut self, vote: Option<Unsynced<Vote>>) -> bool {
        let Some(vote) = vote else { return false };
        self.held.push_back(vote.map(|vote| Held::Message(Box::new(Message::Vote(vote)))));
        true
    }
}
