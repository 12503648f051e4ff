//! Checks the rules for boundaries (SPEC 3.16).

use std::cmp::Ordering;

use super::Tally;
use super::votes::{guard_key, key, stored_bound};
use super::wire::{self, Said};
use crate::sim::disk::Disk;

impl Tally {
    /// The floor in the vote store, expressed as a view of this epoch. Returns `u64::MAX` if the floor is in a later
    /// epoch.
    pub(super) fn stored_floor(&self, disk: &Disk) -> u64 {
        let field = |at: usize| {
            let bytes = disk.store.get(&[0x06]).and_then(|value| value.get(at..at + 8)?.try_into().ok());
            bytes.map_or(0, u64::from_be_bytes)
        };
        match field(0).cmp(&self.epoch) {
            Ordering::Less => self.base_view,
            Ordering::Equal => field(8).max(self.base_view),
            Ordering::Greater => u64::MAX,
        }
    }

    pub(super) fn on_restored(&mut self, node: usize) {
        let past = &mut self.pasts[node];
        (past.has_forgotten, past.owes_guard) = (true, false);
    }

    /// Called when a node starts. Records whether a guard record from an earlier epoch still restricts what the node
    /// may sign (E5).
    pub(super) fn on_start(&mut self, node: usize, disk: &Disk) {
        let mut guards = (0..self.epoch).filter_map(|epoch| disk.store.get(&guard_key(epoch)));
        self.pasts[node].owes_guard |=
            guards.any(|value| stored_bound(value).is_none_or(|bound| bound > self.base_view));
    }

    /// Whether a vote is for one of this epoch's boundaries and is cast in a later view than the boundary's proposal.
    pub(super) fn is_repeated(&self, said: &Said) -> bool {
        said.block != self.base
            && self
                .headers
                .get(&said.block)
                .is_some_and(|header| header.is_boundary && header.view < said.view)
    }

    /// Checks a repeated vote for a boundary. Rule V2 applies, with the boundary treated as its own parent (E3). The
    /// votes so far must suffice to form the certificates that V2 requires, and the voter must have those certificates.
    pub(super) fn check_repeated(&mut self, name: &str, said: &Said, disk: &Disk) {
        let Said { view, block, .. } = *said;
        let first = self.headers[&block].view;
        let is_bridged = |is_notarized: &dyn Fn(u64) -> bool, is_covered: &dyn Fn(u64) -> bool| {
            (first..view).rfind(|it| is_notarized(*it)).is_some_and(|last| (last + 1..view).all(is_covered))
        };
        let stored = |tag, view| wire::read_certificate(disk.store.get(&key(tag, self.epoch, view))?);
        let holds_notarization = |view| stored(0x11, view).is_some_and(|(about, _)| about.block == block);
        let holds_cover = |between| {
            let mut nullifications = (between..view).filter_map(|last| stored(0x13, last));
            nullifications.any(|(_, signers)| signers.iter().all(|signer| signer.from_view <= between))
        };
        let can_exist =
            is_bridged(&|it| self.may_be_notarized(it, &block), &|it| self.may_be_nullified(it, view));
        // While the vote was being synced, a finalization may have raised the floor and deleted the certificates.
        let are_held = self.stored_floor(disk) >= first || is_bridged(&holds_notarization, &holds_cover);
        if !can_exist || !are_held {
            self.violate(format!(
                "E3: {name} voted again for a boundary, in view {view}, without the required certificates"
            ));
        }
    }
}
