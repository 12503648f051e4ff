//! The end of an epoch and the beginning of the next (SPEC 3.16).

use ledger_types::BlockHeader;
use ledger_types::certificate::{Candidate, VoteKind};

use super::state::Core;
use crate::effect::Recipients;
use crate::message::Message;
use crate::record::Record;

impl Core {
    /// Whether a block is the last one of this epoch. This committee never builds on such a block (SPEC 3.16 E3).
    pub(super) fn ends_epoch(&self, header: &BlockHeader) -> bool {
        header.next_epoch() > self.committee.epoch()
    }

    /// Whether this epoch's boundary is decided. If so, the shell is about to replace this core.
    pub(super) fn is_epoch_over(&self) -> bool {
        self.ends_epoch(&self.blocks.head().header)
    }

    /// Returns the block that a leader would build on, but only if it is an epoch boundary. The `view` of the returned
    /// candidate is the view of the block's newest notarization.
    pub(super) fn open_boundary(&self) -> Option<Candidate> {
        let tip = self.best_parent();
        self.blocks.header(&tip.block).is_some_and(|header| self.ends_epoch(header)).then_some(tip)
    }

    /// Whether the epoch may still end in a view below `view`. This is possible as long as a pending batch or an
    /// undecided block could produce a boundary below that view.
    pub(super) fn may_end_before(&self, view: u64) -> bool {
        let head_view = self.blocks.head().header.view;
        let is_busy = self.pending_since_ms.is_some()
            || self.open_tip().is_some()
            || self.safety.floor() > head_view
            || self.blocks.iter().any(|(_, block)| block.header().is_boundary());
        head_view < view && is_busy
    }

    /// Votes NOTARIZE again for a boundary that did not become final in time. A boundary has no child in this epoch, so
    /// it cannot become final through a descendant (SPEC 3.16 E3).
    pub(super) fn notarize_again(&mut self) -> bool {
        if !self.is_tip_overdue() || self.safety.has_voted(VoteKind::Notarize, self.view) {
            return false;
        }
        let Some(boundary) = self.open_boundary() else { return false };
        // Apply SPEC 3.5 V2, treating the boundary as its own parent.
        if let Some(missing) = self.uncovered_view(boundary.view) {
            return self.ask_for_cover(boundary.view, missing);
        }
        let again = Candidate { view: self.view, ..boundary };
        let vote = self.safety.notarize(&mut self.journal, self.view, again);
        if let Some(notarization) = self.views.notarization_of(boundary).filter(|_| vote.is_some()).cloned() {
            // Send the boundary's notarization along with the vote, because no proposal carries it. Otherwise, peers
            // that missed the notarization would keep voting for an older boundary.
            self.send(Recipients::Others, Message::Certificate(notarization));
        }
        self.hold_vote(vote)
    }

    /// Deletes the records of earlier epochs. If they show that this node may have lost votes in the current epoch,
    /// activates the rollback guard in the same transaction (SPEC 3.16 E5).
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

    /// Whether `record` is a guard record whose lost votes may extend into a later epoch. This is possible unless the
    /// record's bound is at or below the view of the boundary that ended the record's epoch. This node knows that view
    /// only if the boundary is its head.
    fn reaches_past_boundary(&self, record: &Record) -> bool {
        let Record::Guard { epoch, bound } = record else { return false };
        let head = &self.blocks.head().header;
        head.epoch != *epoch || bound.is_none_or(|bound| bound > head.view)
    }
}
