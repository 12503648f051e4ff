//! Proposes two blocks in one view. This attacks V1 and Lemma 2 (SPEC 3.5 and 3.6): at most one block is notarized per
//! view.
//!
//! In each view that it leads, it sends one block to one half of the honest nodes and another to the other half, and
//! votes NOTARIZE and FINALIZE for both. In other views it is honest, so that it stays part of the network.

use consensus::{Message, Propose, Recipients};
use ledger_types::certificate::VoteKind;

use super::Stage;
use super::face::{Face, Word};
use super::gang::propose_twice;
use super::plot::Plot;
use super::twist::{Twist, say};

pub(super) struct EquivocatingLeader {
    plot: Plot,
}

impl EquivocatingLeader {
    pub(super) fn new(plot: Plot) -> Self {
        Self { plot }
    }

    fn propose(&mut self, stage: &mut Stage<'_>, propose: &Propose) {
        let halves = self.plot.halves_of_view(stage, propose.header.view);
        let own = stage.own;
        propose_twice(stage, &halves, propose, &[own]);
        let accomplices = stage.accomplices();
        stage.send(&accomplices, &Message::Propose(Box::new(propose.clone())));
    }
}

impl Twist for EquivocatingLeader {
    fn name(&self) -> &'static str {
        "equivocating leader"
    }

    fn on_word(&mut self, stage: &mut Stage<'_>, face: &Face, word: Word) {
        let leads = |view: u64| stage.committee.leader(view) == stage.own;
        match &word {
            Word::Say(Recipients::Others, Message::Propose(propose))
                if propose.header.proposer == stage.own =>
            {
                self.propose(stage, propose);
            }
            // Both halves already have this leader's votes, so the core's own vote goes only to the other faulty
            // validators. That vote is for one of the two blocks, so it would reveal the equivocation to the half that
            // received the other block.
            Word::Say(_, Message::Vote(vote))
                if leads(vote.statement.view()) && vote.statement.kind() != VoteKind::Nullify =>
            {
                let accomplices = stage.accomplices();
                stage.send(&accomplices, &Message::Vote(*vote));
            }
            _ => say(stage, face, &word),
        }
    }
}
