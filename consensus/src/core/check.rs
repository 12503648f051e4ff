//! Checks the blocks that peers propose. The shell assembles and executes them. This module also asks peers for missing
//! entries, and for the proposals of blocks that are known only from a certificate.

use std::cell::LazyCell;
use std::collections::BTreeSet;

use bytes::Bytes;
use ledger_types::certificate::{Candidate, Certificate};
use ledger_types::{BlockId, ValidatorId};

use super::state::Core;
use crate::blocks::{BlockSource, Check, KnownBody, TrackedBlock};
use crate::effect::{Effect, Recipients, Scrutiny};
use crate::ignored::Ignored;
use crate::message::{Entries, Message, Wanted};
use crate::record::Record;

impl Core {
    /// Starts checking each block that is ready. A block is ready if its parent is executed, and either its view is
    /// the current one or the block is certified. A check that has failed, or lacks entries, begins again as a replay once the
    /// block is certified.
    pub(super) fn check_proposals(&mut self) -> bool {
        self.fetch_certified();
        let replayable = LazyCell::new(|| self.replayable());
        let is_ready = |(id, block): &(&BlockId, &TrackedBlock)| {
            let header = block.header();
            // Only a vote needs a check. A stored body has passed it, and needs no processor.
            let has_come = header.view == self.view || header.view < self.view && block.check.is_stored();
            let is_wanted = || has_come || replayable.contains(id);
            let parent = self.blocks.header(&header.parent).filter(|parent| !self.ends_epoch(parent));
            let fits = parent.is_some_and(|parent| parent.height.checked_add(1) == Some(header.height));
            let is_due = match block.check {
                Check::Waiting(_) => true,
                Check::Assembling(Scrutiny::Check) if !self.gathers.contains(id) => false,
                Check::Assembling(Scrutiny::Check) | Check::Failed => replayable.contains(id),
                _ => false,
            };
            is_due
                && fits
                && self.blocks.is_executed(&header.parent)
                && is_wanted()
                && !self.is_conflicting(id)
        };
        let ready: Vec<BlockId> = self.blocks.iter().filter(is_ready).map(|(id, _)| *id).collect();
        drop(replayable);
        ready.into_iter().filter(|id| self.check(id)).count() > 0
    }

    /// The blocks that are replayed: those that are certified, and their ancestors. These count because a finalization
    /// deletes the notarizations of its ancestors.
    fn replayable(&self) -> BTreeSet<BlockId> {
        let mut found = BTreeSet::new();
        for (id, block) in self.blocks.iter() {
            // This runs for every input while a failed block waits, so it does not hash the header again.
            let candidate =
                Candidate { view: block.header().view, height: block.header().height, block: *id };
            let mut next = self.is_certified(candidate).then_some(*id);
            while let Some(id) = next.filter(|id| found.insert(*id)) {
                next = self.blocks.get(&id).map(|block| block.header().parent);
            }
        }
        found
    }

    fn scrutiny(&self, id: &BlockId) -> Scrutiny {
        if self.replayable().contains(id) { Scrutiny::Replay } else { Scrutiny::Check }
    }

    /// Whether the shell checks a block of the current view that is not certified. Only a vote in this view needs that.
    pub(super) fn is_checking_in_vain(&self) -> bool {
        self.blocks.iter().any(|(id, block)| {
            matches!(block.check, Check::Assembling(Scrutiny::Check))
                && block.header().view == self.view
                && self.scrutiny(id) == Scrutiny::Check
        })
    }

    fn check(&mut self, id: &BlockId) -> bool {
        let scrutiny = self.scrutiny(id);
        let Some(block) = self.blocks.get_mut(id) else { return false };
        let header = block.header().clone();
        let (check, effect) = match (&block.check, &block.source) {
            (Check::Waiting(Some(KnownBody { body, is_stored })), _) => {
                let effect = Effect::CheckStored { header, body: body.clone() };
                (Check::ExecutingKnown { is_stored: *is_stored }, effect)
            }
            (_, BlockSource::Proposed(propose)) => {
                let refs = propose.refs.clone();
                let effect = Effect::CheckProposal { header, scrutiny, refs, entries: Bytes::new() };
                (Check::Assembling(scrutiny), effect)
            }
            _ => return false,
        };
        block.check = check;
        self.gathers.note_check(id);
        self.effects.push(effect);
        true
    }

    pub(super) fn on_executed(&mut self, id: BlockId, body: Bytes) -> Result<(), Ignored> {
        let block = self.blocks.get_mut(&id).ok_or(Ignored::Stale)?;
        // If the block has no proposal, it arrived in a run. Its body will be written to the block store, so the vote
        // store does not need it.
        let BlockSource::Proposed(propose) = &block.source else { return Err(Ignored::Unasked) };
        match &mut block.check {
            Check::Waiting(_) => return Err(Ignored::Unasked),
            Check::Assembling(_) | Check::Failed => block.check = Check::Valid { is_stored: true },
            // A run delivered the body while the shell was still assembling the block.
            Check::ExecutingKnown { is_stored }
            | Check::Valid { is_stored }
            | Check::Invalid { is_stored }
                if !*is_stored =>
            {
                *is_stored = true;
            }
            _ => return Err(Ignored::Duplicate),
        }
        self.journal.put(Record::Body { propose: propose.clone(), body });
        Ok(())
    }

    pub(super) fn on_failed(&mut self, id: BlockId, scrutiny: Scrutiny) -> Result<(), Ignored> {
        self.gathers.note_verdict(&id);
        let block = self.blocks.get_mut(&id).ok_or(Ignored::Stale)?;
        if !matches!(block.check, Check::Assembling(asked) if asked == scrutiny) {
            return Err(Ignored::Unasked);
        }
        block.check = match scrutiny {
            Scrutiny::Check => Check::Failed,
            Scrutiny::Replay => Check::Invalid { is_stored: false },
        };
        self.is_refused |= block.header().view == self.view;
        Ok(())
    }

    pub(super) fn on_missing(&mut self, id: BlockId, missing: Vec<u32>) -> Result<(), Ignored> {
        self.gathers.note_verdict(&id);
        let block = self.blocks.get(&id).ok_or(Ignored::Stale)?;
        let is_stored = match block.check {
            Check::Assembling(_) => false,
            Check::ExecutingKnown { is_stored } if missing.is_empty() => is_stored,
            // A run or another peer's entries may have come meanwhile. This try must not undo their result.
            _ => return Err(Ignored::Unasked),
        };
        let count = block.header().entry_count;
        if block.is_final {
            self.on_bad_run();
        } else if is_stored {
            // The body in the vote store does not match the header. Drop the block, so that it is requested again.
            self.blocks.forget(&id);
            self.abandon(id, true);
        } else if missing.is_empty() || missing.iter().any(|index| *index >= count) {
            // The leader's refs (its references to the block's entries) are invalid. If the block is certified, request
            // its proposal from other validators.
            self.is_refused |= block.header().view == self.view;
            self.fetch_anew(id);
        } else {
            self.gathers.set_missing(id, missing, block.proposed_ms.saturating_add(self.timers.batches_ms()));
        }
        Ok(())
    }

    /// Requests missing entries: first from the proposer, then from validators that voted for the block or certified
    /// it. Meanwhile, the shell looks for them again whenever the pool changes.
    pub(super) fn gather(&mut self) -> bool {
        let is_open = |id: &BlockId| {
            self.blocks.get(id).is_some_and(|block| matches!(block.check, Check::Assembling(_)))
        };
        self.gathers.retain(is_open);
        let now_ms = self.now.monotonic_ms;
        for (block, peers) in self.gathers.awaited() {
            if !peers.is_empty() && self.is_needless(block) {
                peers.iter().for_each(|peer| self.transfers.on_needless(*peer, now_ms));
            }
        }
        while let Some((_, block)) = self.gathers.next().filter(|(due_ms, _)| self.may_request(*due_ms)) {
            if self.is_needless(&block) {
                // It is replayed if it becomes certified after all.
                self.gathers.remove(&block);
                self.blocks.get_mut(&block).into_iter().for_each(|known| known.check = Check::Failed);
                continue;
            }
            let retry_at_ms = now_ms.saturating_add(self.timers.pause_ms(self.gathers.attempts(&block) / 2));
            let sources = self.sources(&block);
            let is_certified =
                self.blocks.get(&block).is_some_and(|known| self.is_certified(known.candidate()));
            if is_certified && self.gathers.attempts(&block) >= sources.len() {
                // No peer sent these entries, yet a quorum accepted the block. The proposer must therefore have sent
                // that quorum a proposal with different refs. Ask the next signer for its copy of the proposal.
                self.fetch_anew(block);
            } else {
                let peer = self.transfers.begin(
                    &sources,
                    self.gathers.attempts(&block),
                    self.timers.delta_ms(),
                    now_ms,
                );
                if let Some((peer, wanted)) = self.gathers.next_request(block, peer, retry_at_ms) {
                    self.request_from(peer, wanted);
                }
            }
            break;
        }
        if let Some(block) = self.gathers.with_news() {
            let _stale = self.assemble_again(block, Bytes::new());
        }
        false
    }

    /// Whether this node has left a block's view, and nothing certifies the block.
    fn is_needless(&self, id: &BlockId) -> bool {
        self.blocks.header(id).is_some_and(|header| header.view < self.view)
            && self.scrutiny(id) == Scrutiny::Check
    }

    /// Whether a request for entries or a run may be sent now, if it is due at this time.
    pub(super) fn may_request(&self, due_ms: u64) -> bool {
        due_ms.max(self.transfer_free_ms()) <= self.now.monotonic_ms && !self.gathers.is_checking()
    }

    /// When the next such request may be sent.
    pub(super) fn transfer_deadline(&self) -> Option<u64> {
        let due_ms =
            self.gathers.next().map(|(due_ms, _)| due_ms).into_iter().chain(self.catch_up_deadline());
        due_ms.min().filter(|_| !self.gathers.is_checking()).map(|due_ms| due_ms.max(self.transfer_free_ms()))
    }

    /// Until when an answer is awaited that may bring the next block.
    pub(super) fn transfer_free_ms(&self) -> u64 {
        self.transfers.free_ms(self.blocks.head().header.height + 1)
    }

    /// Discards a proposal that has invalid refs, and requests the proposal again from the signers of the block's
    /// certificate. From then on, only responses from those signers are accepted, because the proposer can sign any
    /// number of proposals with invalid refs.
    fn fetch_anew(&mut self, id: BlockId) {
        self.gathers.remove(&id);
        self.blocks.forget(&id);
        self.fetches.retry_strictly(id, self.now.monotonic_ms);
    }

    fn request_from(&mut self, peer: ValidatorId, wanted: Wanted) {
        let request = self.safety.request(wanted);
        self.send(Recipients::One(peer), Message::Request(request));
    }

    /// Whether to accept a proposal from this peer. Once a block has arrived with invalid refs, its proposal is
    /// accepted only in response to a request.
    pub(super) fn is_welcome(&mut self, from: ValidatorId, candidate: Candidate) -> bool {
        self.fetches.accept(&candidate.block, from)
    }

    /// The validators that claim to have all entries of a block.
    fn sources(&self, id: &BlockId) -> Vec<ValidatorId> {
        let Some(block) = self.blocks.get(id) else { return Vec::new() };
        let candidate = block.candidate();
        let mut sources = vec![block.header().proposer];
        // The individual votes of a decided view have been dropped, so use the finalization too: each of its signers
        // has the block.
        let decided = self.finalizations.range(candidate.height..).next().map(|(_, held)| held);
        let certificates = self.views.notarization_of(candidate).into_iter().chain(decided);
        let certified = certificates.flat_map(Certificate::signers);
        for signer in self.views.supporters(candidate).into_iter().chain(certified) {
            if !sources.contains(&signer) {
                sources.push(signer);
            }
        }
        sources.retain(|signer| *signer != self.own);
        sources
    }

    pub(super) fn on_entries(&mut self, from: ValidatorId, entries: Entries) -> Result<(), Ignored> {
        let Entries { block: id, entries } = entries;
        self.transfers.on_answer(from);
        if !self.gathers.accept(&id, from) {
            return Err(Ignored::Unasked);
        }
        self.assemble_again(id, entries)
    }

    fn assemble_again(&mut self, id: BlockId, entries: Bytes) -> Result<(), Ignored> {
        let block = self.blocks.get(&id).ok_or(Ignored::Stale)?;
        let (Check::Assembling(scrutiny), Some(propose)) = (&block.check, block.proposal()) else {
            return Err(Ignored::Stale);
        };
        let header = propose.header.clone();
        let refs = propose.refs.clone();
        self.effects.push(Effect::CheckProposal { header, scrutiny: *scrutiny, refs, entries });
        self.gathers.note_check(&id);
        Ok(())
    }

    pub(super) fn on_checked(&mut self, id: BlockId, valid: bool) -> Result<(), Ignored> {
        let view = self.view;
        let block = self.blocks.get_mut(&id).ok_or(Ignored::Stale)?;
        let Check::ExecutingKnown { is_stored } = block.check else { return Err(Ignored::Unasked) };
        // A final block need not be in the vote store, because it will be written to the block store.
        if valid && !is_stored && !block.is_final {
            return Err(Ignored::Unasked);
        }
        block.check = if valid { Check::Valid { is_stored } } else { Check::Invalid { is_stored } };
        if !valid && block.header().view == view {
            self.is_refused = true;
        }
        Ok(())
    }

    /// Whether the block was accepted by a quorum or is known to be final.
    pub(super) fn is_certified(&self, candidate: Candidate) -> bool {
        self.views.notarization_of(candidate).is_some()
            || self.has_finalization_of(candidate)
            || self.blocks.get(&candidate.block).is_some_and(|block| block.is_final)
    }

    /// Whether the block is on a losing branch: this node has a finalization from the block's view or a later one, and
    /// the block is neither the finalized block nor one of its ancestors.
    fn is_conflicting(&self, id: &BlockId) -> bool {
        let Some(block) = self.blocks.get(id) else { return false };
        let is_below = block.header().view <= self.safety.floor();
        is_below && !block.is_final && !self.decided_path().is_some_and(|path| path.leads_over(id))
    }

    /// Requests the missing proposals of notarized blocks, asking one signer at a time.
    fn fetch_certified(&mut self) {
        let now_ms = self.now.monotonic_ms;
        let missing = self.missing_proposals();
        // Keep the request until the block proves valid: if its refs are invalid, the next signer must be asked.
        let is_open = |id: &BlockId| {
            let block = self.blocks.get(id);
            block.is_some_and(|block| matches!(block.check, Check::Waiting(_)) || block.check.is_running())
        };
        // A final block has no notarization any more, and comes in a run. Its proposer must stay shut out, because no
        // run is requested while it sends invalid refs.
        let is_final = |id: &BlockId| {
            let above = self.finalizations.range(self.blocks.head().header.height + 1..);
            above.filter_map(|(_, held)| held.certified().candidate()).any(|it| it.block == *id)
        };
        self.fetches.retain(|id, is_strict| {
            is_open(id) || missing.iter().any(|(block, _)| block == id) || (is_strict && is_final(id))
        });
        for (block, certificate) in missing {
            let signers = certificate.signers().filter(|signer| *signer != self.own);
            if let Some((peer, wanted)) = self.fetches.next_request(block, signers, now_ms, &self.timers) {
                self.request_from(peer, wanted);
                self.stop_relaying();
            }
        }
    }

    fn missing_proposals(&self) -> Vec<(BlockId, Certificate)> {
        let notarized = self.views.iter().filter_map(|(_, slot)| {
            let candidate = slot.notarized()?;
            let is_known = self.blocks.header(&candidate.block).is_some();
            (!is_known)
                .then(|| (candidate.block, slot.notarization.clone()))
                .and_then(|(id, held)| Some((id, held?)))
        });
        notarized.collect()
    }

    /// When to request a missing proposal.
    pub(super) fn fetch_deadline(&self) -> Option<u64> {
        let missing = LazyCell::new(|| self.missing_proposals());
        self.fetches.deadline(|id| missing.iter().any(|(block, _)| block == id))
    }
}
