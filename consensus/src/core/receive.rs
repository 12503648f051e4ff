//! Handles messages: adds their content to the state and answers requests.

use std::collections::btree_map::Entry;

use ledger_types::ValidatorId;
use ledger_types::certificate::{Certificate, Certified, VoteKind};

use super::state::Core;
use crate::arbitration;
use crate::blocks::{BlockSource, TrackedBlock};
use crate::effect::{Effect, Recipients};
use crate::evidence::Evidence;
use crate::ignored::Ignored;
use crate::message::{Message, Propose, Request, RunRequest, Vote, Wanted};
use crate::record::Record;
use crate::views::{PROPOSAL_WINDOW, VOTE_WINDOW};

/// The maximum number of certificates in one answer.
const ANSWER_CERTIFICATES: usize = 16;
/// The maximum number of requests answered per peer within one delta (the estimated message delay).
const QUESTIONS_PER_DELTA: u32 = 16;
/// One request for entries or blocks counts as this many ordinary requests, because the answer may be megabytes long.
const LARGE_ANSWER: u32 = 4;
/// A request for a proposal counts as one extra request for each chunk of this size in the proposal's `refs`.
const BYTES_PER_QUESTION: usize = 256 * 1024;

impl Core {
    pub(super) fn on_message(&mut self, message: Message) -> Result<(), Ignored> {
        match message {
            Message::Propose(propose) => self.on_propose(*propose),
            Message::Vote(vote) => self.on_vote(vote),
            Message::Certificate(certificate) => self.on_certificate(certificate),
            Message::Request(request) => self.on_request(request),
            // These come only from peers, and `on_peer_message` handles them.
            Message::Entries(_)
            | Message::Section(_)
            | Message::Relay(_)
            | Message::Run(_)
            | Message::Heartbeat(_)
            | Message::Ask { .. }
            | Message::Locked { .. }
            | Message::Fetch(_)
            | Message::GuardRequest(_)
            | Message::GuardAnswer(_) => Err(Ignored::Unasked),
        }
    }

    /// Handles a message that came over a link.
    pub(super) fn on_peer_message(&mut self, from: ValidatorId, message: Message) -> Result<(), Ignored> {
        self.note_heard(from);
        let asker = match &message {
            Message::Request(request) => Some(request.signer),
            Message::GuardRequest(request) => Some(request.signer),
            Message::Fetch(_) => Some(from),
            _ => None,
        };
        // Accept a request only directly from its signer. The answer goes to the signer, so relayed requests would
        // allow reflection attacks.
        if asker.is_some_and(|asker| asker != from) {
            return Err(Ignored::Unasked);
        }
        let cost = match &message {
            Message::Request(request) => self.cost_of(&request.wanted),
            Message::Fetch(_) => LARGE_ANSWER,
            _ => 1,
        };
        if asker.is_some() && !self.admits(from, cost) {
            return Err(Ignored::TooMany);
        }
        match message {
            Message::Entries(entries) => return self.on_entries(from, entries),
            Message::Run(run) => return self.on_run(from, *run),
            Message::Fetch(wanted) => return self.answer_with_run(from, wanted),
            Message::Section(section) => {
                self.on_section(from, section);
                return Ok(());
            }
            Message::Relay(propose) => return self.on_relay(from, propose),
            Message::Heartbeat(heartbeat) => return self.on_heartbeat(from, &heartbeat),
            Message::Ask { number } => return self.on_ask(from, number),
            Message::Locked { number, view } => return self.on_locked(from, number, view),
            Message::GuardAnswer(answer) => return self.on_guard_answer(&answer),
            Message::GuardRequest(request) => {
                // Record that the signer is not voting only if the request comes directly from the signer. A forwarded
                // request may be a replay.
                if request.signer == from {
                    self.note_not_voting(from);
                }
                return self.on_guard_request(&request);
            }
            // Check that this node has a record of every statement that bears its signature.
            Message::Propose(ref propose) if propose.header.proposer == self.own => {
                self.check_own_proposal(propose.candidate());
            }
            Message::Propose(ref propose) if !self.is_welcome(from, propose.candidate()) => {
                return Err(Ignored::Unasked);
            }
            Message::Vote(vote) => {
                self.note_shown(&vote);
                if vote.signer == from {
                    self.on_direct_vote(&vote);
                }
            }
            _ => {}
        }
        self.on_message(message)
    }

    /// Shows the rollback guard a vote that a peer has delivered.
    pub(super) fn note_shown(&mut self, vote: &Vote) {
        if vote.signer == self.own { self.check_own_vote(vote) } else { self.guard.note_vote(vote) }
    }

    /// The cost of a request, based on the size of its answer.
    fn cost_of(&self, wanted: &Wanted) -> u32 {
        match wanted {
            Wanted::Entries { .. } | Wanted::Blocks { .. } => LARGE_ANSWER,
            Wanted::Proposal { block } => {
                let refs = self.blocks.proposal(block).map_or(0, |propose| propose.refs.len());
                // Cap the cost at what a peer may spend in one window. Otherwise nobody could fetch the largest
                // proposals.
                u32::try_from(1 + refs / BYTES_PER_QUESTION)
                    .map_or(QUESTIONS_PER_DELTA, |cost| cost.min(QUESTIONS_PER_DELTA))
            }
            Wanted::Range { .. } => 1,
        }
    }

    /// Counts a request. Returns whether the peer is still within its limit.
    fn admits(&mut self, peer: ValidatorId, cost: u32) -> bool {
        let now_ms = self.now.monotonic_ms;
        let window_ms = self.timers.delta_ms();
        let (since_ms, count) = self.questions.entry(peer).or_insert((now_ms, 0));
        if since_ms.saturating_add(window_ms) <= now_ms {
            (*since_ms, *count) = (now_ms, 0);
        }
        *count = count.saturating_add(cost);
        *count <= QUESTIONS_PER_DELTA
    }

    fn on_propose(&mut self, propose: Propose) -> Result<(), Ignored> {
        for certificate in propose.parent.iter().chain(&propose.nullifications) {
            // Handle the proposal even if its certificates are already known.
            let _ignored = self.on_certificate(certificate.clone());
        }
        let candidate = propose.candidate();
        if let Some(known) = self.blocks.get_mut(&candidate.block) {
            if let BlockSource::Proposed(first) = &known.source {
                // The same block with different refs counts as a second proposal.
                let evidence = Evidence::proposals(first, &propose);
                self.note_evidence(evidence);
                return Err(Ignored::Duplicate);
            }
            // This node knew the block but did not have its proposal. Either the block came in a run, or this node
            // built it and the proposal has just become durable.
            known.source = BlockSource::Proposed(Box::new(propose));
            return Ok(());
        }
        if candidate.height <= self.blocks.head().header.height {
            return Err(Ignored::Stale);
        }
        if self.is_certified(candidate) {
            self.blocks.insert(TrackedBlock::proposed(propose, self.now.monotonic_ms));
            return Ok(());
        }
        if candidate.view < self.view {
            return Err(Ignored::Stale);
        }
        if candidate.view > self.view.saturating_add(PROPOSAL_WINDOW) {
            return Err(Ignored::TooFarAhead);
        }
        let slot = self.views.slot(candidate.view);
        if let Some(first) = slot.proposal.filter(|first| *first != candidate.block) {
            let first = self.blocks.get(&first).and_then(TrackedBlock::proposal);
            let evidence = first.and_then(|first| Evidence::proposals(first, &propose));
            self.note_evidence(evidence);
            return Err(Ignored::Conflicting);
        }
        slot.proposal = Some(candidate.block);
        self.blocks.insert(TrackedBlock::proposed(propose, self.now.monotonic_ms));
        Ok(())
    }

    fn on_vote(&mut self, vote: Vote) -> Result<(), Ignored> {
        let view = vote.statement.view();
        let is_nullify_left = view < self.view && vote.statement.kind() == VoteKind::Nullify;
        let outcome = self.add_vote(vote);
        // A late vote is normal. But a duplicate vote, or a NULLIFY for a past view, means that the signer is lagging.
        if is_nullify_left || outcome.is_err_and(|cause| cause != Ignored::TooFarAhead) {
            self.help(vote.signer, view);
        }
        outcome.and_then(|()| self.certify_with(&vote))
    }

    /// Like [`Self::on_vote`], for a vote in a section, which says nothing about how far its signer is. Succeeds if the
    /// vote is new.
    pub(super) fn count_vote(&mut self, vote: Vote) -> Result<(), Ignored> {
        self.add_vote(vote)?;
        let _ignored = self.certify_with(&vote);
        Ok(())
    }

    fn add_vote(&mut self, vote: Vote) -> Result<(), Ignored> {
        let view = vote.statement.view();
        if view > self.view.saturating_add(VOTE_WINDOW) {
            return Err(Ignored::TooFarAhead);
        }
        if view < self.safety.floor() {
            return Err(Ignored::Stale);
        }
        self.note_evidence(self.views.contradiction(&vote));
        self.views.add_vote(vote)
    }

    /// Makes the certificate that a new vote completes.
    fn certify_with(&mut self, vote: &Vote) -> Result<(), Ignored> {
        let view = vote.statement.view();
        if view <= self.safety.floor() {
            return Err(Ignored::Stale);
        }
        self.note_for_section(vote);
        let certified = vote.statement.certified();
        let Some(slot) = self.views.get(view) else { return Ok(()) };
        let is_news = match certified {
            Certified::Notarization(_) => slot.notarization.is_none(),
            // A vote that covers more views may complete a wider nullification.
            Certified::Nullification { .. } => {
                let held = slot.nullification.as_ref().map(Certificate::from_view);
                held.is_none_or(|from_view| vote.statement.from_view() < from_view)
            }
            Certified::Finalization(_) => true,
        };
        let ballot = slot.ballot(vote.statement.kind());
        match arbitration::certify(certified, ballot, &self.committee).filter(|_| is_news) {
            Some(certificate) => self.on_certificate(certificate),
            None => Ok(()),
        }
    }

    pub(super) fn on_certificate(&mut self, certificate: Certificate) -> Result<(), Ignored> {
        self.check_own_part(&certificate);
        if certificate.view() > self.safety.floor() {
            self.note_contradictions(&certificate);
        }
        if let Certified::Finalization(candidate) = certificate.certified() {
            return self.on_finalization(candidate, certificate);
        }
        if certificate.view() <= self.safety.floor() {
            return Err(Ignored::Stale);
        }
        self.views.add_certificate(certificate, &mut self.journal)
    }

    /// Checks each vote in a certificate for conflicts with its signer's other known votes.
    fn note_contradictions(&mut self, certificate: &Certificate) {
        for vote in Vote::all_in(certificate) {
            self.note_evidence(self.views.contradiction(&vote));
        }
    }

    fn on_request(&mut self, request: Request) -> Result<(), Ignored> {
        match request.wanted {
            Wanted::Proposal { block } => {
                match self.blocks.proposal(&block).cloned() {
                    Some(propose) => self.answer(request.signer, Message::Propose(Box::new(propose))),
                    // The block is probably decided, and an arbitrator has kept that from the asker, too.
                    None if self.timing.relays => self.help(request.signer, self.safety.floor()),
                    None => return Err(Ignored::Stale),
                }
            }
            Wanted::Range { from_view, to_view } => {
                if self.is_silent_in(request.signer, (from_view, to_view)) {
                    self.note_not_voting(request.signer);
                }
                self.answer_range(request.signer, from_view, to_view);
            }
            Wanted::Entries { block, indices } => {
                self.effects.push(Effect::SendEntries { to: request.signer, block, indices });
            }
            Wanted::Blocks { from_height } => {
                return self.answer_with_run(request.signer, RunRequest::whole(from_height));
            }
        }
        Ok(())
    }

    fn answer_with_run(&mut self, to: ValidatorId, wanted: RunRequest) -> Result<(), Ignored> {
        if wanted.from_height > self.blocks.head().header.height {
            return Err(Ignored::TooFarAhead);
        }
        self.effects.push(Effect::SendRun { to, wanted });
        Ok(())
    }

    /// Answers with the certificates of the requested views. If no nullification covers the last view, signs a NULLIFY
    /// for that view, provided that V4 allows it.
    fn answer_range(&mut self, asker: ValidatorId, from_view: u64, to_view: u64) {
        let floor = self.safety.floor();
        if from_view <= floor
            && let Some(finalization) = self.highest_finalization().cloned()
        {
            self.answer(asker, Message::Certificate(finalization));
        }
        let newest = if self.would_leave_idle_view() { self.view } else { self.view.saturating_sub(1) };
        let from_view = from_view.max(floor + 1);
        let to_view = to_view.min(newest);
        let in_range = |view: u64| (from_view..=to_view).contains(&view);
        let slots = self.views.iter().rev().filter(|(view, _)| in_range(*view));
        let held = slots.flat_map(|(_, slot)| slot.nullification.iter().chain(&slot.notarization));
        let held: Vec<Certificate> = held.take(ANSWER_CERTIFICATES).cloned().collect();
        let is_covered = held.iter().any(|certificate| certificate.nullifies(to_view));
        for certificate in held {
            self.answer(asker, Message::Certificate(certificate));
        }
        if in_range(to_view) && !is_covered {
            self.nullify(to_view);
        }
    }

    /// Keeps only the first piece of evidence against each validator.
    fn note_evidence(&mut self, evidence: Option<Evidence>) {
        let Some(evidence) = evidence else { return };
        if let Entry::Vacant(free) = self.evidence.entry(evidence.offender()) {
            tracing::error!(
                own = %self.own,
                offender = %free.key(),
                name = self.committee.topology().validator(*free.key()).map(|it| it.name.as_str()),
                view = evidence.view(),
                "equivocation detected"
            );
            self.journal.put(Record::Evidence { epoch: self.committee.epoch(), evidence });
            free.insert(evidence);
        }
    }

    /// Sends a lagging peer the certificates that brought this node to its view, at most once per delta.
    pub(super) fn help(&mut self, peer: ValidatorId, view: u64) {
        let now_ms = self.now.monotonic_ms;
        let due_ms =
            self.answered_ms.get(&peer).map_or(0, |last| last.saturating_add(self.timers.delta_ms()));
        if peer == self.own || due_ms > now_ms || (view >= self.view && view > self.safety.floor()) {
            return;
        }
        self.answered_ms.insert(peer, now_ms);
        let notarization = self.views.get(view).and_then(|slot| slot.notarization.clone());
        let known = [self.highest_finalization().cloned(), notarization, self.entry.clone()];
        for certificate in known.into_iter().flatten() {
            self.answer(peer, Message::Certificate(certificate));
        }
    }

    pub(super) fn answer(&mut self, peer: ValidatorId, message: Message) {
        if peer != self.own {
            self.send(Recipients::One(peer), message);
        }
    }
}
