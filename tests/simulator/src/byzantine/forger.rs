//! Impersonates other validators and proposes out of turn. This tests the rules in SPEC 3.4: every message needs the
//! signature of its sender, and only the view's leader may propose.
//!
//! For each proposed block it forges a vote from every honest validator. The signature is all zeros, or is the forger's
//! own, or is copied from another vote. The forger also proposes in views that others lead, and forges other
//! validators' proposals, requests, heartbeats and guard messages.

use consensus::guard::Incarnation;
use consensus::message::{GuardRequest, Heartbeat, RUN_BODIES};
use consensus::{Message, Propose, Request, Vote, Wanted};
use ledger_types::certificate::{Candidate, Statement};
use ledger_types::{BlockHeader, Signature, ValidatorId};

use super::Stage;
use super::face::{Face, Word};
use super::gang::{rival, support};
use super::twist::{Twist, say};
use crate::sim::execution::{self, Order};

pub(super) struct Forger {
    /// The signature of the last vote received, reused in forged votes.
    found: Signature,
}

impl Forger {
    pub(super) fn new() -> Self {
        Self { found: Signature::ZERO }
    }

    fn forge_votes(&mut self, stage: &mut Stage<'_>, candidate: Candidate) {
        let view = candidate.view;
        let kinds = [
            Statement::Notarize(candidate),
            Statement::Finalize(candidate),
            Statement::Nullify { from_view: view, view },
        ];
        let Some(statement) = stage.pick(&kinds) else { return };
        let style = stage.random.below(0..3);
        let honest = stage.honest();
        for signer in &honest {
            let signature = match style {
                0 => Signature::ZERO,
                1 => self.found,
                _ => stage.vote(stage.own, statement).signature,
            };
            stage.send(&honest, &Message::Vote(Vote { signer: *signer, statement, signature }));
        }
        stage.act("forged other validators' votes");
    }

    fn forge_proposal(stage: &mut Stage<'_>, propose: &Propose) {
        // The honest leader's key is not available, so the signature is all zeros.
        let forged = rival(stage, propose);
        let honest = stage.honest();
        stage.send(&honest, &Message::Propose(Box::new(forged)));
        stage.act("forged the leader's proposal");
    }

    /// If another validator leads the next view, usurps that view by proposing a child of the newest proposal.
    fn usurp(stage: &mut Stage<'_>, propose: &Propose) {
        let header = &propose.header;
        let Some(view) = header.view.checked_add(1) else { return };
        if stage.committee.leader(view) == stage.own {
            return;
        }
        let proposer = stage.own;
        let time_ms = header.time_ms.saturating_add(1);
        let order = Order { view, proposer, parent: header.id(), time_ms };
        let (header, _) = execution::build(stage.committee, None, order, header, &[]);
        let refs = execution::refs(&[]);
        let nullifications = Vec::new();
        let unsigned = Propose { header, refs, parent: None, nullifications, signature: Signature::ZERO };
        let usurping = stage.propose(unsigned);
        let honest = stage.honest();
        let voters = stage.liars;
        let candidate = usurping.candidate();
        stage.send(&honest, &Message::Propose(Box::new(usurping)));
        support(stage, &honest, candidate, voters);
        stage.act("proposed in another leader's view");
    }

    fn forge_rest(stage: &mut Stage<'_>, head: &BlockHeader) {
        let honest = stage.honest();
        let Some(signer) = stage.pick(&honest) else { return };
        let signature = Signature::ZERO;
        let forged = match stage.random.below(0..4) {
            0 => {
                let wanted = Wanted::Blocks { from_height: head.height.saturating_sub(RUN_BODIES as u64) };
                Message::Request(Request { signer, wanted, signature })
            }
            1 => Message::Heartbeat(Heartbeat {
                signer,
                view: head.view,
                final_view: head.view,
                final_height: head.height,
                wall_ms: head.time_ms,
                signature,
            }),
            2 => {
                let current = Incarnation { counter: head.height, nonce: [0; 16] };
                let previous = None;
                let asked_ms = head.time_ms;
                Message::GuardRequest(GuardRequest { signer, previous, current, asked_ms, signature })
            }
            _ => {
                let own = Vote {
                    signer,
                    ..stage.vote(stage.own, Statement::Nullify { from_view: 1, view: head.view + 1 })
                };
                Message::Vote(own)
            }
        };
        stage.send(&honest, &forged);
        stage.act("forged other validators' messages");
    }
}

impl Twist for Forger {
    fn name(&self) -> &'static str {
        "forger"
    }

    fn on_word(&mut self, stage: &mut Stage<'_>, face: &Face, word: Word) {
        say(stage, face, &word);
    }

    fn on_heard(&mut self, stage: &mut Stage<'_>, _: &Face, _: ValidatorId, message: &Message) {
        match message {
            Message::Vote(vote) => self.found = vote.signature,
            Message::Propose(propose) => {
                self.forge_votes(stage, propose.candidate());
                if !stage.is_liar(propose.header.proposer) {
                    Self::forge_proposal(stage, propose);
                }
                if stage.random.once_in(3) {
                    Self::usurp(stage, propose);
                }
            }
            _ => {}
        }
    }

    fn on_time(&mut self, stage: &mut Stage<'_>, face: &Face) {
        if stage.random.once_in(10) {
            let head = face.head().clone();
            Self::forge_rest(stage, &head);
        }
    }
}
