//! All faulty validators act together, as a wholly corrupt cluster would. Attacks the cluster rule and the overlap of
//! quorums (SPEC 3.3 and Lemma 1).
//!
//! When one of them leads, it proposes different blocks to two halves of the honest nodes, as an [`Ambush`]. The halves
//! are chosen so that the faulty validators can complete a quorum with each, if that is possible at all. The faulty
//! members of the leader's cluster vote NOTARIZE for both blocks; a wholly faulty cluster thus creates two cluster
//! certificates in one view. When an honest validator leads, they send FINALIZE to one half and NULLIFY to the other.

use consensus::{Message, Recipients};
use ledger_types::ValidatorId;
use ledger_types::certificate::{Candidate, Statement, VoteKind};

use super::Stage;
use super::ambush::Ambush;
use super::face::{Face, Word};
use super::plot::Plot;
use super::proposals::Proposals;
use super::twist::{Twist, say};

pub(super) struct LyingCluster {
    plot: Plot,
    proposals: Proposals,
    ambush: Option<Ambush>,
}

impl LyingCluster {
    pub(super) fn new(plot: Plot) -> Self {
        Self { plot, proposals: Proposals::default(), ambush: None }
    }

    /// Sends FINALIZE to the first half and NULLIFY to the second.
    fn waver(&mut self, stage: &mut Stage<'_>, candidate: Candidate) {
        let (own, view) = (stage.own, candidate.view);
        let halves = self.plot.halves_of_view(stage, view);
        let sides = [Statement::Finalize(candidate), Statement::Nullify { from_view: view, view }];
        for (half, statement) in sides.into_iter().enumerate() {
            let vote = stage.vote(own, statement);
            stage.send(halves.half(half), &Message::Vote(vote));
        }
        stage.act("finalized and nullified");
    }
}

impl Twist for LyingCluster {
    fn name(&self) -> &'static str {
        "lying cluster"
    }

    fn on_word(&mut self, stage: &mut Stage<'_>, face: &Face, word: Word) {
        let accomplices = stage.accomplices();
        match &word {
            Word::Say(Recipients::Others, Message::Propose(propose))
                if propose.header.proposer == stage.own =>
            {
                let halves = self.plot.halves_of_view(stage, propose.header.view);
                if halves.can_both_decide(stage) {
                    stage.act("found two halves that can both decide");
                }
                self.ambush = Some(Ambush::lay(stage, halves, propose).0);
                stage.send(&accomplices, &Message::Propose(propose.clone()));
            }
            // The faulty leader sends the honest nodes the votes of all faulty validators, so this vote goes only to
            // accomplices.
            Word::Say(_, Message::Vote(vote))
                if stage.is_liar(stage.committee.leader(vote.statement.view()))
                    && vote.statement.kind() != VoteKind::Nullify =>
            {
                stage.send(&accomplices, &Message::Vote(*vote));
            }
            // The cores of faulty validators know only the first block, and often see its notarization first. The
            // second half must not receive that notarization from them.
            Word::Say(_, Message::Certificate(certificate))
                if certificate.certified().candidate().is_some()
                    && stage.is_liar(stage.committee.leader(certificate.view())) =>
            {
                let halves = self.plot.halves_of_view(stage, certificate.view());
                let certificate = Message::Certificate(certificate.clone());
                stage.send(halves.half(0), &certificate);
                stage.send(&accomplices, &certificate);
            }
            // Of the honest nodes, only the first half should get this FINALIZE vote, and `waver` has already sent it
            // to them.
            Word::Say(_, Message::Vote(vote)) if vote.statement.kind() == VoteKind::Finalize => {
                stage.send(&accomplices, &Message::Vote(*vote));
            }
            _ => say(stage, face, &word),
        }
    }

    fn on_heard(&mut self, stage: &mut Stage<'_>, _: &Face, _: ValidatorId, message: &Message) {
        match message {
            Message::Vote(vote) if !stage.is_liar(vote.signer) => {
                self.ambush.take_if(|ambush| ambush.on_vote(stage, vote));
            }
            Message::Propose(propose)
                if !stage.is_liar(propose.header.proposer) && self.proposals.note(propose) =>
            {
                self.waver(stage, propose.candidate());
            }
            _ => {}
        }
    }

    fn on_time(&mut self, stage: &mut Stage<'_>, _face: &Face) {
        self.ambush.take_if(|ambush| ambush.on_time(stage));
    }
}
