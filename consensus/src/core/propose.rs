//! The leader's logic: when to build a block, on which parent, and how the built block becomes a proposal (SPEC 3.5).

use bytes::Bytes;
use ledger_types::BlockHeader;
use ledger_types::certificate::{Candidate, Certificate, VoteKind};

use super::release::Held;
use super::state::Core;
use crate::blocks::TrackedBlock;
use crate::certificates::{NULLIFICATIONS_PER_PROPOSAL, cover};
use crate::effect::{Effect, Recipients};
use crate::ignored::Ignored;
use crate::message::{Message, Wanted};
use crate::safety::Unsigned;
use crate::views::ViewState;

/// A leader looks this far back for lost views.
const COUNTED_VIEWS: usize = 1_000;
/// With processors, a leader builds even an empty block after this many views in a row without finality.
const STALLED_VIEWS: u64 = 3;

/// The leader's progress in building a proposal for the current view.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Building {
    /// No block has been requested in this view, or the pool has changed since the shell found nothing to propose.
    Idle,
    /// The leader asked the shell to build a block.
    Asked {
        parent: Candidate,
        time_ms: u64,
        allow_empty: bool,
        /// Whether the pool has changed since. The shell may not have seen that change.
        has_news: bool,
        /// Whether the shell has delivered the block.
        is_built: bool,
    },
    /// The shell found nothing to propose.
    Nothing,
    /// The leader asked its peers for nullifications that the proposal needs.
    Uncovered {
        /// The highest view that no nullification covers.
        view: u64,
    },
}

impl Core {
    /// Asks the shell to build a block if this node is the leader and a block is needed.
    pub(super) fn propose(&mut self) -> bool {
        let may_propose = self.committee.leader(self.view) == self.own
            && !self.safety.is_silent(self.view)
            && !self.safety.has_proposed(self.view)
            && !self.safety.has_voted(VoteKind::Nullify, self.view);
        if !may_propose || self.open_boundary().is_some() {
            return false;
        }
        let has_batches = self.pending_since_ms.is_some() && self.building != Building::Nothing;
        let allow_empty = self.is_tip_overdue() || self.is_stalled();
        let is_asked = matches!(self.building, Building::Asked { .. });
        if is_asked || !(has_batches || allow_empty) {
            return false;
        }
        self.build(allow_empty)
    }

    /// Whether a block is needed only to end a series of failed views. If an external family's batches are the only
    /// ones and keep failing, nothing else would. Timers, memory and the vote store grow until a view is final.
    /// An open tip is left to its timer, so that views do not race while FINALIZE votes are missing.
    fn is_stalled(&self) -> bool {
        self.timing.has_processors()
            && self.view.saturating_sub(self.safety.floor()) > STALLED_VIEWS
            && self.open_tip().is_none()
    }

    fn build(&mut self, allow_empty: bool) -> bool {
        let parent = self.best_parent();
        if let Some(view) = self.uncovered_view(parent.view) {
            return self.ask_for_cover(parent.view, view);
        }
        if !allow_empty && self.lingers(parent.height) {
            return false;
        }
        let Some(parent_time_ms) = self.blocks.header(&parent.block).map(|header| header.time_ms) else {
            return false;
        };
        // SPEC 3.5 V2: use the proposer's clock, but keep the block's time later than its parent's.
        let time_ms = self.now.wall_ms.max(parent_time_ms.saturating_add(1));
        self.building = Building::Asked { parent, time_ms, allow_empty, has_news: false, is_built: false };
        let view = self.view;
        let height = parent.height + 1;
        let lost_views = self.lost_views();
        let parent = parent.block;
        self.effects.push(Effect::BuildProposal { view, parent, height, time_ms, allow_empty, lost_views });
        true
    }

    pub(super) fn lost_views(&self) -> u64 {
        let is_lost = |view: &u64| {
            self.views.get(*view).and_then(ViewState::notarized).is_none()
                && self.is_heard(self.committee.leader(*view))
        };
        let open = self.blocks.head().header.view.saturating_add(1)..self.view;
        open.rev().take(COUNTED_VIEWS).filter(is_lost).count() as u64
    }

    /// The newest block that is both notarized and executed, or the head if there is none.
    pub(super) fn best_parent(&self) -> Candidate {
        let is_usable = |block: &Candidate| self.blocks.is_executed(&block.block);
        let head = self.blocks.head();
        let head = Candidate { view: head.header.view, height: head.header.height, block: head.id };
        let notarized = self.views.iter().rev().filter(|(view, _)| *view < self.view);
        let best = notarized.filter_map(|(_, slot)| slot.notarized()).find(is_usable);
        best.filter(|block| block.view > head.view).unwrap_or(head)
    }

    /// The highest view between `parent_view` and the current view that no nullification covers.
    pub(super) fn uncovered_view(&self, parent_view: u64) -> Option<u64> {
        cover(&self.views.nullifications(), parent_view, self.view).err()
    }

    /// Requests the missing nullifications from all peers, once per gap.
    pub(super) fn ask_for_cover(&mut self, parent_view: u64, missing: u64) -> bool {
        let uncovered = Building::Uncovered { view: missing };
        if self.building != uncovered {
            self.building = uncovered;
            self.request_cover(parent_view, missing);
        }
        false
    }

    fn request_cover(&mut self, parent_view: u64, missing: u64) {
        if missing > self.safety.floor() {
            let from_view = parent_view.max(self.safety.floor()) + 1;
            let request = self.safety.request(Wanted::Range { from_view, to_view: missing });
            self.send(Recipients::Others, Message::Request(request));
        }
    }

    /// Requests the nullifications that this node would need as leader, before its turn comes. A restored node lacks
    /// the nullifications of earlier views and must not vote in those views again. Without these requests, the
    /// nullifications would be lost once every node had been restored, and no leader could ever propose again.
    pub(super) fn keep_cover(&mut self) {
        let parent = self.best_parent();
        if let Some(missing) = self.uncovered_view(parent.view) {
            self.request_cover(parent.view, missing);
        }
    }

    pub(super) fn on_pending(&mut self, since_ms: Option<u64>) -> Result<(), Ignored> {
        self.pending_since_ms = since_ms;
        self.linger.on_pending(since_ms);
        self.gathers.note_batches();
        match &mut self.building {
            Building::Nothing if since_ms.is_some() => self.building = Building::Idle,
            Building::Asked { has_news, .. } => *has_news = true,
            _ => {}
        }
        Ok(())
    }

    pub(super) fn on_nothing(&mut self, view: u64) -> Result<(), Ignored> {
        match self.building {
            Building::Asked { allow_empty: false, has_news, .. } if view == self.view => {
                self.building = if has_news { Building::Idle } else { Building::Nothing };
                Ok(())
            }
            _ => Err(Ignored::Unasked),
        }
    }

    pub(super) fn on_built(
        &mut self,
        view: u64,
        header: BlockHeader,
        refs: Bytes,
        body: Bytes,
    ) -> Result<(), Ignored> {
        let Building::Asked { parent, time_ms, .. } = self.building else { return Err(Ignored::Unasked) };
        let is_as_asked = view == self.view
            && header.view == view
            && header.parent == parent.block
            && header.height == parent.height + 1
            && header.time_ms == time_ms
            && header.proposer == self.own
            && header.epoch == self.committee.epoch()
            && header.network_id == self.committee.network_id()
            && header.cfg_hash == self.committee.cfg_hash();
        if !is_as_asked {
            return Err(Ignored::Unasked);
        }
        if let Building::Asked { is_built, .. } = &mut self.building {
            *is_built = true;
        }
        let bridge = cover(&self.views.nullifications(), parent.view, view).map_err(|_| Ignored::Stale)?;
        let mut nullifications: Vec<Certificate> = bridge.into_iter().cloned().collect();
        // Nullifications that do not fit in the proposal are sent before it. There can be many: in an idle network,
        // each restore of a node adds one.
        let ahead = nullifications.split_off(nullifications.len().min(NULLIFICATIONS_PER_PROPOSAL));
        for certificate in ahead {
            self.send(Recipients::Others, Message::Certificate(certificate));
        }
        let parent = self.certificate_of(parent);
        let unsigned = Unsigned { header, refs, body, parent, nullifications };
        self.sign_proposal(unsigned).ok_or(Ignored::Duplicate)
    }

    fn sign_proposal(&mut self, unsigned: Unsigned) -> Option<()> {
        let view = self.view;
        let header = unsigned.header.clone();
        let id = header.id();
        let propose = self.safety.propose(&mut self.journal, view, unsigned)?;
        self.blocks.insert(TrackedBlock::built(header, self.now.monotonic_ms));
        self.views.slot(view).proposal.get_or_insert(id);
        self.held
            .push_back(propose.map(|propose| Held::Message(Box::new(Message::Propose(Box::new(propose))))));
        Some(())
    }

    /// The block's finalization or notarization. `None` for the block from which the epoch starts.
    fn certificate_of(&self, candidate: Candidate) -> Option<Certificate> {
        let finalization = self.finalizations.get(&candidate.height);
        let finalization = finalization.filter(|held| held.certified().candidate() == Some(candidate));
        finalization.or_else(|| self.views.notarization_of(candidate)).cloned()
    }
}
