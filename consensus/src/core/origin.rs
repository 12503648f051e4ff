//! Catching up to the origin, the block from which the network continues after a rollback (SPEC 3.15).

use ledger_types::certificate::{Candidate, Certificate};
use ledger_types::{BlockHeader, ValidatorId};

use super::propose::Building;
use super::state::Core;
use crate::effect::Effect;

impl Core {
    /// Whether this node does not have the origin block yet. All new votes are for blocks above the origin. So until
    /// the origin arrives, this node signs nothing, and it answers guard requests by saying that it is not voting.
    pub(super) fn is_below_origin(&self) -> bool {
        let head = self.blocks.head().header.height;
        self.committee.origin().is_some_and(|origin| head < origin.height)
    }

    /// Whether this node is only catching up. This is the case if its head is below the origin, or if its vote store is
    /// already in a later epoch.
    pub(super) fn only_follows(&self) -> bool {
        self.is_below_origin() || self.safety.has_left_epoch()
    }

    /// Runs the rollback guard, unless this node is only catching up and therefore signs nothing anyway.
    pub(super) fn guard_above_origin(&mut self) -> bool {
        if self.only_follows() {
            return false;
        }
        self.obey_guard();
        self.keep_guard()
    }

    /// The time at which the rollback guard must next run.
    pub(super) fn guard_deadline_above_origin(&self) -> Option<u64> {
        if self.only_follows() { None } else { self.guard_deadline() }
    }

    /// Stores the finalization that proves a run's blocks to be final.
    pub(super) fn take_proof(&mut self, certificate: Certificate) {
        let Some(Candidate { height, .. }) = certificate.certified().candidate() else { return };
        if self.committee.origin().is_some_and(|origin| height <= origin.height) {
            // The certificate was signed under an earlier network id. It proves that the run's blocks are final, but
            // its votes do not count under the current id.
            self.former.insert(height, certificate);
            return;
        }
        self.check_own_part(&certificate);
        self.keep_finalization(certificate);
    }

    /// Raises the floor to the view of `header`, and enters the next view. The block must be at or below the origin. No
    /// certificate is needed, because voting under the new network id starts only in the view after the origin's.
    pub(super) fn rise_to_origin(&mut self, header: &BlockHeader) {
        let view = header.view;
        let epoch = self.committee.epoch();
        self.former.retain(|height, _| *height > header.height);
        if view <= self.safety.floor() {
            return;
        }
        self.safety.raise_floor(&mut self.journal, view);
        self.views.drop_to_floor(view, epoch, &mut self.journal);
        if self.view <= view {
            (self.view, self.entry) = (view + 1, None);
            (self.building, self.is_refused) = (Building::Idle, false);
            self.timers.on_enter(self.now.monotonic_ms, self.view, view);
            let leader = self.committee.leader(self.view);
            self.effects.push(Effect::EnterView { view: self.view, leader });
        }
    }

    /// Returns all peers, because any of them may have the blocks up to the origin.
    pub(super) fn holders_of_origin(&self) -> Vec<ValidatorId> {
        self.committee.topology().validators().map(|(id, _)| id).filter(|id| *id != self.own).collect()
    }
}
