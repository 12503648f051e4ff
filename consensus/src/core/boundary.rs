//! The end of an epoch and the beginning of the next (SPEC 3.16).

use ledger_types::BlockHeader;
use ledger_types::certificate::{Candidate, VoteKind};

use super::state::Core;
use crate::effect::Recipients;
use crate::message::Message;
use crate::record::Record;

impl Core {
    /// Whether a block is the last one of this epoch, so that this committee builds nothing on it (E3).
    pub(super) fn ends_epoch(&self, header: &BlockHeader) -> bool {
        header.next_epoch() > self.committee.epoch()
    }

    /// Whether the boundary is decided. The shell is about to replace this core.
    pub(super) fn is_epoch_over(&self) -> bool {
        self.ends_epoch(&self.blocks.head().header)
    }

    /// The block that a leader would build on, if it is a boundary. The view is that of its newest notarization.
    pub(super) fn open_boundary(&self) -> Option<Candidate> {
        let tip = self.best_parent();
        self.blocks.header(&tip.block).is_some_and(|header| self.ends_epoch(header)).then_some(tip)
    }

    /// Whether the epoch may still end in a view below `view`, because a pending batch or an undecided block may yet
    /// produce a boundary there.
    pub(super) fn may_end_before(&self, view: u64) -> bool {
        let head_view = self.blocks.head().header.view;
        let is_busy = self.pending_since_ms.is_some()
            || self.open_tip().is_some()
            || self.safety.floor() > head_view
            || self.blocks.iter().any(|(_, block)| block.header().is_boundary());
        head_view < view && is_busy
    }

    /// Votes for a boundary again if it did not become final, since no child can make it final (E3).
    pub(super) fn notarize_again(&mut self) -> bool {
        if !self.is_tip_overdue() || self.safety.has_voted(VoteKind::Notarize, self.view) {
            return false;
        }
        let Some(boundary) = self.open_boundary() else { return false };
        // SPEC 3.5 V2, with the boundary as its own parent.
        if let Some(missing) = self.uncovered_view(boundary.view) {
            return self.ask_for_cover(boundary.view, missing);
        }
        let again = Candidate { view: self.view, ..boundary };
        let vote = self.safety.notarize(&mut self.journal, self.view, again);
        if let Some(notarization) = self.views.notarization_of(boundary).filter(|_| vote.is_some()).cloned() {
            // No proposal carries this notarization. Peers that missed it would keep voting for an older boundary.
            self.send(Recipients::Others, Message::Certificate(notarization));
        }
        self.hold_vote(vote)
    }

    /// Deletes the records of earlier epochs. If they show that this node may have lost votes of this epoch, the same
    /// transaction activates the guard (E5).
    pub(super) fn drop_earlier_epochs(&mut self, records: &[Record]) {
        let epoch = self.committee.epoch();
        for record in records.iter().filter(|record| record.ends_with().is_some_and(|of| of < epoch)) {
            self.journal.delete(record.key());
            if self.reaches_past_boundary(record) {
                self.guard.restore(None);
                self.journal.put(Record::Guard { epoch, bound: None });
            }
        }
    }

    /// Whether a record is a guard whose lost votes may extend beyond its epoch. This is ruled out only if the guard's
    /// bound is at or below the view of that epoch's boundary. The boundary is known here only if it is the head.
    fn reaches_past_boundary(&self, record: &Record) -> bool {
        let Record::Guard { epoch, bound } = record else { return false };
        let head = &self.blocks.head().header;
        head.epoch != *epoch || bound.is_none_or(|bound| bound > head.view)
    }
}
