//! The rollback guard. It prevents a node that has lost vote history from voting in views in which it may already have
//! voted (SPEC 3.10).

use std::collections::BTreeMap;

use ledger_types::certificate::{Candidate, Certificate, VoteKind};
use ledger_types::hash::sha512_256;
use ledger_types::{Hash, Signature, ValidatorId};

use super::release::Held;
use super::state::Core;
use super::status::Duty;
use crate::effect::Recipients;
use crate::guard::{Incarnation, Standing, Start};
use crate::ignored::Ignored;
use crate::message::{AnswerStanding, GuardAnswer, GuardRequest, Message, Vote, question_bytes};
use crate::record::Record;
use crate::safety::Silence;

/// How long a node abstains in a view when it cannot prove that its vote store is current, in milliseconds. If the
/// other nodes have not finished the view by then, the node votes in it.
const PATIENCE_MS: u64 = 2_000;
/// How long a guard request stays valid, in milliseconds of wall-clock time. Requests must expire because a snapshot of
/// the running machine may be restored, and answers from before the snapshot say nothing about what the node signed
/// afterwards.
const QUESTION_MS: u64 = 10_000;
/// The size of the committee lengthens the pause between two questions to at most this many milliseconds.
const LONGEST_PAUSE_MS: u64 = 1_000;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Phase {
    /// The node signs nothing until the operator intervenes.
    Observing,
    /// The node has found no sign of lost votes. It signs nothing until enough peers confirm that they have found none
    /// either.
    Asking,
    /// The node has lost vote history. It signs nothing until enough voting peers have reported their marks. A peer's
    /// mark is the highest view in which that peer may have signed something.
    Forgot,
    /// The node's files are copies of unknown age. It signs nothing until every validator has answered, or until it has
    /// a bound as in `Forgot`.
    Copied,
    /// The node cannot prove that its vote store is up to date. It abstains in all views up to a provisional bound,
    /// unless the other nodes fail to finish one of those views in time.
    Patient { since_ms: u64 },
    /// The node votes in all views above the bound, which has been durably stored.
    Voting,
}

/// A peer's answer to the current guard request.
#[derive(Clone, Copy, Debug)]
struct PeerAnswer {
    standing: AnswerStanding,
    mark: u64,
}

/// The latest signed messages seen from a peer. This node sends them back to that peer in its guard answers.
#[derive(Clone, Copy, Debug, Default)]
struct Seen {
    request: Option<GuardRequest>,
    vote: Option<Vote>,
}

#[derive(Debug)]
pub(super) struct Guard {
    start: Start,
    phase: Phase,
    /// The durable bound. Votes in views up to this one may have been lost, so the node signs nothing in those views.
    bound: u64,
    /// The provisional bound. It is set if the node could not prove at startup that its vote store is current, and
    /// lifted if the other nodes cannot finish a view without this node.
    quiet: u64,
    /// The part of the provisional bound that is never lifted: for a copy, the highest view of which any validator had a
    /// certificate.
    certified: u64,
    /// The highest incarnation (process lifetime) of any other process that used this node's key, as reported by peers.
    foreign: Option<Incarnation>,
    /// The value of `foreign` when the bound was set. The bound already accounts for that incarnation and all earlier
    /// ones.
    forgiven: Option<Incarnation>,
    /// Peers may show this node votes or proposals that it signed but has since lost. This is the highest view among
    /// them.
    shown: u64,
    /// The current guard request and its hash.
    question: Option<(GuardRequest, Hash)>,
    /// The answers to the current guard request, at most one per peer.
    answers: BTreeMap<ValidatorId, PeerAnswer>,
    ask_at_ms: u64,
    /// The latest signed messages received from each peer. At most one entry per peer.
    seen: BTreeMap<ValidatorId, Seen>,
}

impl Guard {
    pub(super) fn new(start: Start) -> Self {
        let phase = match start.standing {
            Standing::Current | Standing::Unproven => Phase::Asking,
            Standing::Copied => Phase::Copied,
            Standing::Old => Phase::Forgot,
            Standing::Observer => Phase::Observing,
            Standing::Trusted => Phase::Voting,
        };
        let answers = BTreeMap::new();
        let seen = BTreeMap::new();
        Self {
            start,
            phase,
            bound: 0,
            quiet: 0,
            certified: 0,
            foreign: None,
            forgiven: None,
            shown: 0,
            question: None,
            answers,
            ask_at_ms: 0,
            seen,
        }
    }

    /// Restores the bound that an earlier incarnation recorded.
    pub(super) fn restore(&mut self, bound: Option<u64>) {
        match bound {
            Some(bound) => self.bound = self.bound.max(bound),
            None if self.phase != Phase::Observing => self.phase = Phase::Forgot,
            None => {}
        }
    }

    /// Called when the vote store is older than the block store. The vote store is always written first, so vote
    /// history must have been lost. Returns whether this call activates the guard.
    pub(super) fn restore_older_records(&mut self) -> bool {
        let is_news = matches!(self.phase, Phase::Asking | Phase::Copied | Phase::Voting);
        let is_answered_for = self.start.standing == Standing::Trusted;
        if is_news && !is_answered_for {
            self.phase = Phase::Forgot;
        }
        is_news && !is_answered_for
    }

    /// The views in which the guard forbids signing.
    fn silence(&self) -> Silence {
        match self.phase {
            Phase::Observing | Phase::Asking | Phase::Forgot | Phase::Copied => Silence::All,
            Phase::Patient { .. } | Phase::Voting => Silence::UpTo(self.bound.max(self.quiet)),
        }
    }

    fn is_asking(&self) -> bool {
        matches!(self.phase, Phase::Asking | Phase::Forgot | Phase::Copied)
    }

    /// Remembers a peer's newest vote. Votes are ordered by view; within a view, NOTARIZE counts as the oldest.
    pub(super) fn note_vote(&mut self, vote: &Vote) {
        let rank = |vote: &Vote| (vote.statement.view(), vote.statement.kind() != VoteKind::Notarize);
        let seen = self.seen.entry(vote.signer).or_default();
        if seen.vote.is_none_or(|held| rank(&held) <= rank(vote)) {
            seen.vote = Some(*vote);
        }
    }

    /// Whether a request comes from another process that uses this node's key. Returns false for this node's current
    /// and previous incarnations, for older ones, and for those that the bound already accounts for.
    fn is_foreign(&mut self, request: &GuardRequest) -> bool {
        let shown = request.current;
        let is_own = shown == self.start.current || Some(shown) == self.start.previous;
        let is_old = self.start.previous.is_some_and(|previous| shown.counter < previous.counter);
        if is_own || is_old || self.forgiven.is_some_and(|forgiven| shown <= forgiven) {
            return false;
        }
        self.foreign = self.foreign.max(Some(shown));
        true
    }

    /// Whether a stored vote or proposal may be resent after a restart. Resending is forbidden in views where another
    /// incarnation may have signed something else.
    pub(super) fn may_repeat(&self, view: u64) -> bool {
        view > self.bound && !matches!(self.phase, Phase::Forgot | Phase::Observing)
    }
}

impl Core {
    /// Whether this node may vote, and if not, why.
    pub(super) fn duty(&self) -> Duty {
        match (self.guard.phase, self.guard.silence()) {
            _ if self.only_follows() => Duty::Follows,
            (Phase::Observing, _) => Duty::Observes,
            (Phase::Asking, _) => Duty::Asks,
            (Phase::Forgot | Phase::Copied, _) => Duty::Forgot,
            (_, Silence::UpTo(bound)) if self.view <= bound => Duty::SilentUpTo(bound),
            _ => Duty::Votes,
        }
    }

    /// Starts the guard. Must run before anything is signed.
    pub(super) fn start_guard(&mut self) {
        if self.guard.phase == Phase::Asking && self.committee.topology().validators().count() == 1 {
            // A network's only validator has no peers to ask, and no peer can have a certificate that contains one of
            // its lost votes.
            self.guard.phase = Phase::Voting;
        }
        self.obey_guard();
    }

    pub(super) fn obey_guard(&mut self) {
        let silence = if self.is_below_origin() { Silence::All } else { self.guard.silence() };
        self.safety.set_silence(silence, self.guard.bound);
    }

    /// Sends guard requests to the peers and evaluates their answers. Changes only the guard's own state.
    pub(super) fn keep_guard(&mut self) -> bool {
        self.drop_old_question();
        self.ask();
        let next = match self.guard.phase {
            Phase::Asking => self.end_of_asking(),
            Phase::Forgot => self.end_of_forgetting(),
            // Give all peers time to answer first. A bound that cannot be lifted would stop a network whose nodes are
            // moved in quick succession.
            Phase::Copied if self.has_listened() => {
                self.end_of_copying().or_else(|| self.end_of_forgetting())
            }
            Phase::Copied => self.end_of_copying(),
            // The peers finished all views up to the provisional bound without this node's vote, so there is no need to
            // lift the bound.
            Phase::Patient { .. } if self.view > self.guard.quiet => {
                // Stay in `Patient` as long as the epoch may still end in a view below the bound. The node votes in
                // either phase, but entering `Voting` makes the bound durable. A durable bound above the boundary's
                // view would stop the node from voting in the next epoch, where its vote may be needed for a quorum
                // (SPEC 3.16 E5).
                (!self.may_end_before(self.guard.quiet)).then_some(Phase::Voting)
            }
            Phase::Patient { since_ms }
                if self.patience_ends_ms().is_some_and(|end| end <= self.now.monotonic_ms) =>
            {
                // Do not warn in a new network, which has no vote history to lose.
                if !self.is_network_new() {
                    let what = "voting although the vote store could not be confirmed to be up to date";
                    tracing::warn!(own = %self.own, view = self.view, "{what}");
                }
                self.guard.quiet = self.guard.certified;
                Some(Phase::Patient { since_ms })
            }
            Phase::Observing | Phase::Patient { .. } | Phase::Voting => None,
        };
        let Some(next) = next else { return false };
        if next == Phase::Voting {
            self.settle();
        }
        self.guard.phase = next;
        self.obey_guard();
        if !self.guard.is_asking() {
            (self.guard.question, self.guard.answers) = (None, BTreeMap::new());
        }
        true
    }

    /// Records the outcome of the startup check, so that the next start need not check again whether the vote store is
    /// out of date.
    fn settle(&mut self) {
        let Guard { start, quiet, foreign, .. } = self.guard;
        if quiet > self.guard.bound {
            self.guard.bound = quiet;
            self.journal.put(Record::Guard { epoch: self.committee.epoch(), bound: Some(quiet) });
        }
        // If another process used this node's key, record a counter that is higher than that process's counter. Peers
        // report only the highest incarnation that they have seen, so this node's incarnation must be the highest.
        let above = foreign.filter(|life| life.counter >= start.current.counter);
        let counter = above.map_or(start.current.counter, |life| life.counter.saturating_add(1));
        if above.is_some() || start.is_provisional() {
            self.journal.put(Record::Incarnation(Incarnation { counter, ..start.current }));
        }
    }

    /// Ends the `Asking` phase once a quorum that includes this node has found no sign of lost votes.
    fn end_of_asking(&mut self) -> Option<Phase> {
        let answers = self.guard.answers.iter();
        let counted = answers.filter(|(_, heard)| heard.standing != AnswerStanding::Guarded);
        let counted: Vec<(ValidatorId, u64)> = counted.map(|(peer, heard)| (*peer, heard.mark)).collect();
        let signers = counted.iter().map(|(peer, _)| *peer).chain([self.own]);
        if !self.committee.quorum().is_met_by(signers) {
            return None;
        }
        if self.guard.start.standing == Standing::Current {
            return Some(Phase::Voting);
        }
        let marks = counted.iter().map(|(_, mark)| *mark);
        self.guard.quiet = marks.max().unwrap_or(0).saturating_add(1).max(self.safety.mark());
        Some(Phase::Patient { since_ms: self.now.monotonic_ms })
    }

    /// Ends the `Copied` phase once every validator has answered without showing a lost vote. If this node then signs
    /// nothing in the views of their certificates, no honest validator holds a vote that it could contradict.
    fn end_of_copying(&mut self) -> Option<Phase> {
        let has_answered = |id: ValidatorId| id == self.own || self.guard.answers.contains_key(&id);
        if !self.committee.topology().validators().all(|(id, _)| has_answered(id)) {
            return None;
        }
        // This node has kept the certificate of each answer, or a later one.
        self.guard.certified = self.newest_certificate().map_or(0, Certificate::view);
        // If the peers can go on without this node, let them pass every view in which it may have voted.
        self.guard.quiet = self.proven_bound().unwrap_or(0).max(self.guard.certified);
        Some(Phase::Patient { since_ms: self.now.monotonic_ms })
    }

    /// The highest view in which this node may have voted, if a quorum of voting peers have reported their marks. It is
    /// the highest mark plus one, because the node could sign in a view only with a certificate for the previous view,
    /// and at least one honest signer of that certificate is among these peers.
    fn proven_bound(&self) -> Option<u64> {
        let answers = self.guard.answers.iter();
        let counted = answers.filter(|(_, heard)| heard.standing == AnswerStanding::Voting);
        let counted: Vec<(ValidatorId, u64)> = counted.map(|(peer, heard)| (*peer, heard.mark)).collect();
        if !self.committee.quorum().is_met_by(counted.iter().map(|(peer, _)| *peer)) {
            return None;
        }
        let marks = counted.iter().map(|(_, mark)| *mark);
        Some(marks.max().unwrap_or(0).saturating_add(1).max(self.safety.mark()))
    }

    /// Ends the `Forgot` phase once the peers' marks prove a bound.
    fn end_of_forgetting(&mut self) -> Option<Phase> {
        let bound = self.proven_bound()?;
        self.guard.bound = self.guard.bound.max(bound).max(self.guard.shown);
        self.guard.forgiven = self.guard.forgiven.max(self.guard.foreign);
        let epoch = self.committee.epoch();
        self.journal.put(Record::Guard { epoch, bound: Some(self.guard.bound) });
        tracing::warn!(
            own = %self.own,
            bound = self.guard.bound,
            "vote history lost; not voting in any view up to the bound"
        );
        Some(Phase::Voting)
    }

    /// Handles proof of lost vote history: a signature that this node made but that is missing from its vote store.
    pub(super) fn on_forgotten(&mut self) {
        let is_answered_for = self.guard.start.standing == Standing::Trusted;
        if is_answered_for || matches!(self.guard.phase, Phase::Observing | Phase::Forgot) {
            return;
        }
        tracing::error!(own = %self.own, view = self.view, "own signature missing from the vote store");
        self.journal.put(Record::Guard { epoch: self.committee.epoch(), bound: None });
        self.guard.phase = Phase::Forgot;
        // Start over with a new request, because answers to an earlier one may predate the lost votes.
        (self.guard.question, self.guard.answers, self.guard.ask_at_ms) = (None, BTreeMap::new(), 0);
        self.obey_guard();
        // Drop unsent votes, because they may conflict with the lost ones.
        self.held.retain(|held| !held.is(Held::is_signed));
        self.relay.drop_withheld();
    }

    /// Called when a peer sends back a vote that this node signed. Checks that the vote is in the vote store.
    pub(super) fn check_own_vote(&mut self, vote: &Vote) {
        if self.safety.has_forgotten(&vote.statement) {
            self.on_forgotten_in(vote.statement.view());
        }
    }

    /// Called when a peer sends back a proposal that this node made. Checks that the proposal is in the vote store.
    pub(super) fn check_own_proposal(&mut self, shown: Candidate) {
        if self.safety.has_forgotten_proposal(shown.view, shown.block) {
            self.on_forgotten_in(shown.view);
        }
    }

    /// If a certificate includes a vote by this node, checks that the vote is in the vote store.
    pub(super) fn check_own_part(&mut self, certificate: &Certificate) {
        let own = certificate.votes().find(|(signer, _)| *signer == self.own);
        let statement = own.and_then(|(_, vote)| certificate.certified().statement(vote.from_view));
        if statement.is_some_and(|statement| self.safety.has_forgotten(&statement)) {
            self.on_forgotten_in(certificate.view());
        }
    }

    fn on_forgotten_in(&mut self, view: u64) {
        self.guard.shown = self.guard.shown.max(view);
        self.on_forgotten();
    }

    fn drop_old_question(&mut self) {
        let now_ms = self.now.wall_ms;
        let is_old = |asked_ms: u64| asked_ms.abs_diff(now_ms) >= QUESTION_MS;
        if self.guard.question.is_some_and(|(request, _)| is_old(request.asked_ms)) {
            (self.guard.question, self.guard.answers, self.guard.ask_at_ms) = (None, BTreeMap::new(), 0);
        }
    }

    fn ask(&mut self) {
        if !self.guard.is_asking() || self.guard.ask_at_ms > self.now.monotonic_ms {
            return;
        }
        let request = match self.guard.question {
            Some((request, _)) => request,
            None => self.new_question(),
        };
        let delta_ms = self.timers.delta_ms().max(1);
        // When all nodes start together, questions and answers grow with the square of their number.
        let validators = self.committee.topology().validators().count() as u64;
        let crowd_ms = (validators * validators / 4).min(LONGEST_PAUSE_MS);
        self.guard.ask_at_ms = self.now.monotonic_ms.saturating_add(crowd_ms.max(2 * delta_ms));
        self.send(Recipients::Others, Message::GuardRequest(request));
    }

    fn new_question(&mut self) -> GuardRequest {
        let Start { previous, current, .. } = self.guard.start;
        // The timestamp and the incarnation together make each request unique. This holds even if a snapshot of the
        // running process is restored, because the clock will have advanced.
        let asked_ms = self.now.wall_ms;
        let signer = self.own;
        let signature = Signature::ZERO;
        let request =
            self.safety.guard_request(GuardRequest { signer, previous, current, asked_ms, signature });
        let hash = sha512_256(&[&question_bytes(&self.committee, &request)]);
        self.guard.question = Some((request, hash));
        request
    }

    pub(super) fn on_guard_request(&mut self, request: &GuardRequest) -> Result<(), Ignored> {
        if request.signer == self.own {
            // Another process may be running, or may have run, with this node's key.
            if self.guard.is_foreign(request) {
                self.on_forgotten();
            }
            return Err(Ignored::Duplicate);
        }
        let seen = self.guard.seen.entry(request.signer).or_default();
        // If several requests have the same counter, keep the first.
        if seen.request.is_none_or(|held| held.current.counter < request.current.counter) {
            seen.request = Some(*request);
        }
        let Seen { request: seen_request, vote: seen_vote } = *seen;
        let mark = self.safety.mark().max(self.guard.bound).max(self.guard.quiet);
        let unsigned = GuardAnswer {
            signer: self.own,
            asker: request.signer,
            question: sha512_256(&[&question_bytes(&self.committee, request)]),
            standing: match self.guard.phase {
                _ if self.only_follows() => AnswerStanding::Guarded,
                Phase::Asking => AnswerStanding::Asking,
                Phase::Observing | Phase::Forgot | Phase::Copied => AnswerStanding::Guarded,
                Phase::Patient { .. } | Phase::Voting => AnswerStanding::Voting,
            },
            mark,
            proof: self.newest_certificate().cloned(),
            seen_request,
            seen_vote,
            signature: Signature::ZERO,
        };
        let answer = Message::GuardAnswer(Box::new(self.safety.guard_answer(unsigned)));
        self.answer(request.signer, answer);
        Ok(())
    }

    pub(super) fn on_guard_answer(&mut self, answer: &GuardAnswer) -> Result<(), Ignored> {
        self.drop_old_question();
        let is_asked = self.guard.question.is_some_and(|(_, question)| question == answer.question);
        if answer.asker != self.own || answer.signer == self.own {
            return Err(Ignored::Unasked);
        }
        // Even a stale answer can prove that this node has lost vote history, because it may contain the node's own
        // signatures.
        if answer.seen_request.is_some_and(|request| self.guard.is_foreign(&request)) {
            self.on_forgotten();
        }
        if let Some(vote) = answer.seen_vote {
            self.check_own_vote(&vote);
        }
        // Accept only answers to the current request. Any other answer may predate the lost votes.
        if !is_asked || self.guard.question.is_none() {
            return Err(Ignored::Unasked);
        }
        if let Some(proof) = answer.proof.clone() {
            let _ignored = self.on_certificate(proof);
        }
        // A mark must be backed by a certificate or by this node's floor. The floor is accepted too, because no
        // certificate exists at the first start after a rollback.
        let certified = answer.proof.as_ref().map_or(0, Certificate::view);
        let proven = certified.max(self.safety.floor()).saturating_add(2);
        if answer.mark > proven {
            return Err(Ignored::Unproven);
        }
        self.guard.answers.insert(answer.signer, PeerAnswer { standing: answer.standing, mark: answer.mark });
        Ok(())
    }

    /// The certificate with the highest view.
    fn newest_certificate(&self) -> Option<&Certificate> {
        let passed = self
            .views
            .iter()
            .rev()
            .find_map(|(_, slot)| slot.notarization.as_ref().or(slot.nullification.as_ref()));
        let known = passed.into_iter().chain(self.highest_finalization()).chain(&self.entry);
        known.max_by_key(|certificate| certificate.view())
    }

    /// Whether the network is new: no certificate has been formed since genesis or the last rollback. A network that
    /// has just entered a new epoch has no certificates either, but does not count as new.
    fn is_network_new(&self) -> bool {
        let first_height = self.committee.origin().map_or(0, |origin| origin.height);
        self.newest_certificate().is_none() && self.blocks.head().header.height == first_height
    }

    fn patience_ends_ms(&self) -> Option<u64> {
        match self.guard.phase {
            Phase::Patient { since_ms }
                if self.view.max(self.guard.certified.saturating_add(1)) <= self.guard.quiet =>
            {
                // Wait only briefly in a new network, where the other nodes may be waiting for this one.
                let is_new = self.is_network_new();
                let patience_ms = if is_new { 2 * self.timers.delta_ms() } else { PATIENCE_MS };
                Some(since_ms.max(self.timers.entered_ms()).saturating_add(patience_ms))
            }
            _ => None,
        }
    }

    /// When to resend the guard request, or when to stop waiting for the other nodes to finish the current view.
    pub(super) fn guard_deadline(&self) -> Option<u64> {
        let ask = self.guard.is_asking().then_some(self.guard.ask_at_ms);
        ask.or_else(|| self.patience_ends_ms())
    }
}
