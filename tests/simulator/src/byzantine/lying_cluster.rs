//! All faulty validators act together, as a wholly corrupt cluster would. They attack the cluster rule and the overlap
//! of quorums (SPEC 3.3 and Lemma 1).
//!
//! When a faulty validator leads, it proposes different blocks to two halves of the honest nodes (see [`Ambush`]). If
//! possible, the halves are chosen so that each forms a quorum together with the faulty validators. The faulty members
//! of the leader's cluster vote NOTARIZE for both blocks, so a wholly faulty cluster creates two cluster certificates
//! in one view.
//!
//! When an honest validator leads, the faulty validators send FINALIZE to one half of the honest nodes and NULLIFY to
//! the other.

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

    /// Sends FINALIZE to one half of the honest nodes and NULLIFY to the other half.
    fn waver(&mut self, stage: &mut Stage<'_>, candidate: Candidate) {
        let own = stage.own;
        let view = candidate.view;
        let halves = self.plot.halves_of_view(stage, view);
        let sides = [Statement::Finalize(candidate), Statement::Nullify { from_view: view, view }];
        for (half, statement) in sides.into_iter().enumerate() {
            let vote = stage.vote(own, statement);
            stage.send(halves.half(half), &Message::Vote(vote));
        }
        stage.act("voted both FINALIZE and NULLIFY");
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
                    stage.act("found two halves that can both reach a quorum");
                }
                self.ambush = Some(Ambush::lay(stage, halves, propose).0);
                stage.send(&accomplices, &Message::Propose(propose.clone()));
            }
            // The faulty leader already sends every faulty validator's vote to the honest nodes, so this vote goes only
            // to the other faulty validators.
            Word::Say(_, Message::Vote(vote))
                if stage.is_liar(stage.committee.leader(vote.statement.view()))
                    && vote.statement.kind() != VoteKind::Nullify =>
            {
                stage.send(&accomplices, &Message::Vote(*vote));
            }
            // The faulty validators' cores know only the first block, and are often the first to see it notarized. They
            // must not forward that notarization to the second half.
            Word::Say(_, Message::Certificate(certificate))
                if certificate.certified().candidate().is_some()
                    && stage.is_liar(stage.committee.leader(certificate.view())) =>
            {
                let halves = self.plot.halves_of_view(stage, certificate.view());
                let certificate = Message::Certificate(certificate.clone());
                stage.send(halves.half(0), &certificate);
                stage.send(&accomplices, &certificate);
            }
            // `waver` has already sent this FINALIZE vote to the first half, and the second half must not receive it.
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
