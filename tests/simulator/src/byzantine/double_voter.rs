//! Sends conflicting votes. This attacks the rules V1, V3 and V4 (SPEC 3.5) and the lemmas that rely on them: a view
//! notarizes at most one block (Lemma 2), and a finalized view is never nullified (Lemma 3).
//!
//! Half of the honest nodes receive the votes that an honest validator would send. The other half receive the opposite:
//! NOTARIZE for another block, NULLIFY instead of FINALIZE, FINALIZE instead of NULLIFY. Sometimes one node receives
//! both votes. Each NULLIFY range is shortened to one view, so that nullifications cover as few views as possible.

use consensus::Message;
use ledger_types::ValidatorId;
use ledger_types::certificate::Statement;

use super::Stage;
use super::face::{Face, Word};
use super::plot::Plot;
use super::proposals::Proposals;
use super::twist::{Twist, say};

pub(super) struct DoubleVoter {
    plot: Plot,
    proposals: Proposals,
}

impl DoubleVoter {
    pub(super) fn new(plot: Plot) -> Self {
        Self { plot, proposals: Proposals::default() }
    }

    /// A statement that conflicts with `statement`, and a label for this kind of equivocation.
    fn opposite(&self, statement: Statement) -> Option<(Statement, &'static str)> {
        match statement {
            Statement::Notarize(candidate) => {
                Some((Statement::Notarize(self.proposals.other_than(candidate)), "notarized two blocks"))
            }
            Statement::Finalize(candidate) => {
                let view = candidate.view;
                Some((Statement::Nullify { from_view: view, view }, "voted NULLIFY as well as FINALIZE"))
            }
            Statement::Nullify { view, .. } => {
                let proposed = self.proposals.of(view)?;
                Some((Statement::Finalize(proposed), "voted FINALIZE as well as NULLIFY"))
            }
        }
    }
}

impl Twist for DoubleVoter {
    fn name(&self) -> &'static str {
        "double voter"
    }

    fn on_word(&mut self, stage: &mut Stage<'_>, face: &Face, word: Word) {
        if let Word::Say(to, Message::Vote(vote)) = &word
            && let Statement::Nullify { from_view, view } = vote.statement
            && from_view < view
        {
            let short = stage.vote(stage.own, Statement::Nullify { from_view: view, view });
            stage.act("shortened a NULLIFY range");
            return say(stage, face, &Word::Say(*to, Message::Vote(short)));
        }
        let Word::Say(_, Message::Vote(vote)) = &word else { return say(stage, face, &word) };
        let Some((opposite, act)) = self.opposite(vote.statement) else { return say(stage, face, &word) };
        let halves = self.plot.halves_of_view(stage, vote.statement.view());
        let mut straight: Vec<ValidatorId> = halves.half(0).to_vec();
        straight.extend(stage.accomplices());
        stage.send(&straight, &Message::Vote(*vote));
        let opposite = Message::Vote(stage.vote(stage.own, opposite));
        stage.send(halves.half(1), &opposite);
        stage.act(act);
        if stage.random.once_in(8)
            && let Some(witness) = stage.pick(halves.half(0))
        {
            stage.send(&[witness], &opposite);
            stage.act("sent both votes to one node");
        }
    }

    fn on_heard(&mut self, _: &mut Stage<'_>, _: &Face, _: ValidatorId, message: &Message) {
        if let Message::Propose(propose) = message {
            self.proposals.note(propose);
        }
    }
}
