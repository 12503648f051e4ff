//! Finality: which blocks a finalization decides, and what can be dropped afterwards (SPEC 3.6 and V6).

use ledger_types::BlockId;
use ledger_types::certificate::{Candidate, Certificate, VoteKind};

use super::release::Held;
use super::state::Core;
use crate::blocks::{Check, Path};
use crate::effect::{Effect, Recipients};
use crate::ignored::Ignored;
use crate::message::Message;
use crate::record::{Record, RecordKey};

impl Core {
    /// Stores a finalization and raises the floor to its view.
    pub(super) fn on_finalization(
        &mut self,
        candidate: Candidate,
        certificate: Certificate,
    ) -> Result<(), Ignored> {
        if self.replaces_lost_finalization(candidate) {
            self.keep_finalization(certificate);
            return Ok(());
        }
        if candidate.view < self.safety.floor() {
            return Err(Ignored::Stale);
        }
        if candidate.view == self.safety.floor() {
            let held = self.highest_finalization().filter(|held| held.view() == candidate.view).cloned();
            let Some(held) = held else { return Err(Ignored::Stale) };
            if held.certified() != certificate.certified() {
                self.halt("two blocks are final in one view", vec![held, certificate]);
            }
            return Err(Ignored::Duplicate);
        }
        if self.has_finalization_of(candidate) {
            // A second finalization of the same block is not a conflict: a boundary can be finalized in several views
            // (SPEC 3.16 E3).
            return Err(Ignored::Duplicate);
        }
        let held = self.finalizations.keys().next_back().copied();
        if candidate.height <= held.unwrap_or(0).max(self.blocks.head().header.height) {
            // A block finalized in a later view descends from all earlier final blocks, so its height must be greater.
            let certificates = self.finalizations.values().cloned().chain([certificate]).collect();
            self.halt(
                "a later view finalized a block that is not higher than earlier final blocks",
                certificates,
            );
            return Err(Ignored::Conflicting);
        }
        self.journal.put(Record::Certificate(certificate.clone()));
        self.safety.raise_floor(&mut self.journal, candidate.view);
        self.views.drop_to_floor(candidate.view, self.committee.epoch(), &mut self.journal);
        self.finalizations.insert(candidate.height, certificate);
        self.timers.on_final(self.now.monotonic_ms, candidate.view);
        Ok(())
    }

    /// Whether this node needs `candidate`, a finalization at or below the floor, because its stored finalization for
    /// the floor's view is damaged. The node cannot just wait for a higher finalization: if the damaged one was for a
    /// boundary, no higher one will ever come.
    fn replaces_lost_finalization(&self, candidate: Candidate) -> bool {
        let floor = self.safety.floor();
        let head = &self.blocks.head().header;
        let known_view = self.highest_finalization().map_or(0, Certificate::view).max(head.view);
        known_view < candidate.view && candidate.view <= floor && !self.has_finalization_of(candidate)
    }

    /// Whether this node has a finalization, from any view, for exactly this block. A finalization of a descendant does
    /// not count.
    pub(super) fn has_finalization_of(&self, candidate: Candidate) -> bool {
        let finalized =
            self.finalizations.get(&candidate.height).and_then(|held| held.certified().candidate());
        finalized.is_some_and(|finalized| finalized.block == candidate.block)
    }

    /// Decides blocks in height order up to the highest finalization. Stops at the first block that this node has not
    /// executed.
    pub(super) fn decide(&mut self) -> bool {
        if let Some(block) = self.blocks.next_final() {
            return self.decide_block(block);
        }
        match self.decided_path() {
            None | Some(Path::Missing(_)) => false,
            Some(Path::Conflict) => {
                let certificates = self.finalizations.values().cloned().collect();
                self.halt("a finalization contradicts the committed chain", certificates);
                false
            }
            Some(Path::Complete(path)) => {
                path.into_iter().filter(|block| self.decide_block(*block)).count() > 0
            }
        }
    }

    /// The path from the head to the highest finalized block that is reachable through known blocks. Higher
    /// finalizations are skipped if blocks are missing below them, because a restarted node has to commit the blocks
    /// that it already has on disk before it can fetch more.
    pub(super) fn decided_path(&self) -> Option<Path> {
        let head = self.blocks.head().header.height;
        let above = self.finalizations.range(head..).rev();
        let mut paths = above.filter_map(|(_, held)| Some(self.blocks.path(held.certified().candidate()?)));
        paths.find(|path| !matches!(path, Path::Missing(_)))
    }

    fn decide_block(&mut self, id: BlockId) -> bool {
        let Some(block) = self.blocks.get(&id) else { return false };
        let header = block.header().clone();
        if header.parent != self.blocks.head().id {
            return false;
        }
        // Find the nearest finalization at or above this block. Search `former` first: it contains the finalizations
        // from before a rollback, which have lower heights.
        let held = self.former.range(header.height..).chain(self.finalizations.range(header.height..)).next();
        let certificate = held.map(|(_, held)| held.clone());
        let is_agreed = self.committee.origin().is_some_and(|origin| header.height <= origin.height);
        if certificate.is_none() && !is_agreed {
            return false;
        }
        match block.check {
            Check::Valid { .. } => {}
            Check::Invalid { .. } => {
                self.halt(
                    "executing a final block gave a different result on this node",
                    certificate.into_iter().collect(),
                );
                return false;
            }
            _ => return false,
        }
        self.linger.on_decided(block.proposed_ms);
        if let Some(certificate) = certificate.clone() {
            self.journal.put(Record::FinalizedAt { height: header.height, certificate });
        }
        for (abandoned, is_stored) in self.blocks.advance(id) {
            self.abandon(abandoned, is_stored);
        }
        if is_agreed {
            self.rise_to_origin(&header);
        }
        if let Some(finalization) = certificate.clone().filter(|_| header.is_boundary() && !is_agreed) {
            // Broadcast the finalization. Otherwise, peers that missed a vote would stay in this epoch until their next
            // heartbeat is answered.
            self.send(Recipients::Others, Message::Certificate(finalization));
        }
        let certificate = certificate.map(Box::new);
        let commit = Held::Commit { block: id, header: Box::new(header), certificate };
        self.held.push_back(self.journal.hold(commit));
        true
    }

    pub(super) fn abandon(&mut self, block: BlockId, is_stored: bool) {
        if is_stored {
            self.journal.delete(RecordKey::Body { block });
        }
        self.effects.push(Effect::Abandon { block });
    }

    /// Called when the blocks up to `height` are durable in the block store. Deletes their bodies from the vote store,
    /// along with the finalizations that are no longer needed.
    pub(super) fn on_durable(&mut self, height: u64) -> Result<(), Ignored> {
        let height = height.min(self.blocks.head().header.height);
        for block in self.blocks.take_decided(height) {
            self.journal.delete(RecordKey::Body { block });
        }
        let highest = self.finalizations.keys().next_back().copied();
        let needless: Vec<u64> = self
            .finalizations
            .range(..=height)
            .map(|(height, _)| *height)
            .filter(|it| Some(*it) != highest)
            .collect();
        let epoch = self.committee.epoch();
        for height in needless {
            if let Some(certificate) = self.finalizations.remove(&height) {
                let view = certificate.view();
                self.journal.delete(RecordKey::Certificate { kind: VoteKind::Finalize, epoch, view });
            }
        }
        Ok(())
    }
}
