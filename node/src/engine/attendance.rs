//! Detects missed votes. If a view reaches a quorum but this node receives no vote from a validator, that validator
//! counts as having missed the vote. While the network relays, that holds only for this node's own cluster.
//!
//! Of other clusters, arbitrators leave out the votes that are not needed. A node also skips the views in which it did
//! not hear a quorum, because it may itself have been cut off.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use consensus::{Committee, Vote};
use ledger_types::ValidatorId;

/// The grace period, in views, before an absent vote counts as missed.
const GRACE: u64 = 8;

/// The votes received in recent views: at most one entry per validator and view.
pub(super) struct Attendance {
    committee: Arc<Committee>,
    own: ValidatorId,
    /// The validators that voted in each view. Covers only views that this node has entered or that are close to its
    /// current view.
    views: BTreeMap<u64, Heard>,
    newest: u64,
}

#[derive(Default)]
struct Heard {
    was_entered: bool,
    by: BTreeSet<ValidatorId>,
}

impl Attendance {
    pub(super) fn new(committee: Arc<Committee>, own: ValidatorId) -> Self {
        Self { committee, own, views: BTreeMap::new(), newest: 0 }
    }

    /// Counts a vote of any kind. Votes in distant views are ignored.
    pub(super) fn voted(&mut self, vote: &Vote) {
        let near = self.newest.saturating_sub(GRACE)..=self.newest.saturating_add(GRACE);
        // Clamp a NULLIFY's range to nearby views, so that a huge range costs nothing extra.
        let first = vote.statement.from_view().max(*near.start());
        for view in first..=vote.statement.view().min(*near.end()) {
            self.views.entry(view).or_default().by.insert(vote.signer);
        }
    }

    /// Enters a view, which may end the grace period of earlier views. Returns the validators whose votes in those
    /// views never arrived. A view does not count if this node skipped it or did not receive a quorum of votes in it.
    pub(super) fn entered(&mut self, view: u64) -> Vec<ValidatorId> {
        self.newest = self.newest.max(view);
        self.views.entry(view).or_default().was_entered = true;
        let over = self.newest.saturating_sub(GRACE);
        let kept = self.views.split_off(&over);
        let over = std::mem::replace(&mut self.views, kept);
        over.into_values().filter(|heard| heard.was_entered).flat_map(|heard| self.missed(heard.by)).collect()
    }

    fn missed(&self, mut heard: BTreeSet<ValidatorId>) -> Vec<ValidatorId> {
        // This node does not receive its own votes over a link.
        heard.insert(self.own);
        match self.committee.quorum().is_met_by(heard.iter().copied()) {
            true => {
                let all = self.committee.topology().validators().map(|(id, _)| id);
                all.filter(|id| !heard.contains(id)).collect()
            }
            false => Vec::new(),
        }
    }
}

#[cfg(test)]
mod tests {
    use consensus::Vote;
    use ledger_types::certificate::{Candidate, Statement};
    use ledger_types::{BlockId, Signature, ValidatorId};

    use super::{Attendance, GRACE};
    use crate::testing::{committee, ledger, network, validator};

    fn attendance() -> Attendance {
        let directory = tempfile::tempdir().unwrap();
        let network = network(4);
        Attendance::new(committee(&ledger(directory.path(), &network), &network), validator(1))
    }

    fn notarize(signer: ValidatorId, view: u64) -> Vote {
        let candidate = Candidate { view, height: view, block: BlockId::ZERO };
        Vote { signer, statement: Statement::Notarize(candidate), signature: Signature::ZERO }
    }

    fn nullify(signer: ValidatorId, from_view: u64, view: u64) -> Vote {
        Vote { signer, statement: Statement::Nullify { from_view, view }, signature: Signature::ZERO }
    }

    #[test]
    fn a_missed_vote_counts_once_for_each_view_with_a_quorum() {
        let mut attendance = attendance();
        let mut missed = Vec::new();
        for view in 1..=20 {
            missed.extend(attendance.entered(view));
            attendance.voted(&notarize(validator(2), view));
            // This vote is late, but within the grace period.
            attendance.voted(&notarize(validator(3), view.saturating_sub(GRACE - 1)));
        }
        assert_eq!(
            missed,
            [validator(4); 11],
            "only views 1 to 11 should count; 12 to 20 are in their grace period"
        );
    }

    #[test]
    fn views_without_a_quorum_are_ignored() {
        let mut attendance = attendance();
        let mut missed = Vec::new();
        for view in 1..=20 {
            missed.extend(attendance.entered(view));
            attendance.voted(&notarize(validator(2), view));
        }
        // Two voters out of four are not a quorum. This node may have been cut off, so no vote counts as missed.
        assert_eq!(missed, []);
        for other in 2..=3 {
            (1_000..1_010).for_each(|view| attendance.voted(&notarize(validator(other), view)));
        }
        missed.extend(attendance.entered(1_005));
        assert_eq!(missed, [], "skipped views should not count as missed");
    }

    #[test]
    fn a_nullify_counts_in_each_view_of_its_range_and_uses_little_memory() {
        let mut attendance = attendance();
        assert_eq!(attendance.entered(10), []);
        assert_eq!(attendance.entered(11), []);
        attendance.voted(&nullify(validator(2), 1, u64::MAX));
        attendance.voted(&nullify(validator(3), 10, 11));
        assert!(attendance.views.len() <= 2 * 8 + 2, "{}", attendance.views.len());
        assert_eq!(attendance.entered(30), [validator(4), validator(4)]);
    }
}
