//! A faulty leader whose blocks bypass the newest notarized block. It attacks rule V2 (SPEC 3.5), on which the safety
//! proof relies: a block's parent must be notarized, and nullifications must cover every view between the parent and
//! the block.
//!
//! The leader builds on the parent of the newest notarized block, or on an older block, with missing or unsuitable
//! certificates. All faulty validators immediately vote NOTARIZE and FINALIZE for the new block, and also send NULLIFYs
//! with the longest possible ranges.
//!
//! Two faulty leaders of successive views cooperate. The first proposes a block dated a day ahead, which honest nodes
//! can execute but must not vote for. The second builds on that block.

use consensus::{Message, Propose, Recipients};
use ledger_types::certificate::Statement;
use ledger_types::{BlockHeader, Signature, ValidatorId};

use super::Stage;
use super::face::{Face, Word};
use super::gang::support;
use super::plot::Plot;
use super::proposals::Proposals;
use super::twist::{Twist, say};
use crate::sim::execution::{self, Order};

/// The offset that puts a block's timestamp so far in the future that honest nodes do not vote for the block.
const TOMORROW_MS: u64 = 86_400_000;
/// A fork starts at most this many blocks before the correct parent.
const STEPS: u64 = 3;

pub(super) struct ForkingLeader {
    plot: Plot,
    proposals: Proposals,
}

impl ForkingLeader {
    pub(super) fn new(plot: Plot) -> Self {
        Self { plot, proposals: Proposals::default() }
    }

    fn propose(&mut self, stage: &mut Stage<'_>, face: &Face, right: &Propose) {
        let view = right.header.view;
        let of_tomorrow = self.proposals.of(view.saturating_sub(1)).and_then(|candidate| {
            let before = self.proposals.find(&candidate.block)?;
            let is_bait = stage.is_liar(before.header.proposer) && right.header.parent != candidate.block;
            is_bait.then(|| before.header.clone())
        });
        let is_next_a_liar = stage.is_liar(stage.committee.leader(view.saturating_add(1)));
        let steps = stage.random.below(1..STEPS + 1);
        let (lie, act) = if let Some(parent) = of_tomorrow {
            (on_parent(stage, face, right, &parent), "built on a block that was never notarized")
        } else if is_next_a_liar && stage.random.once_in(2) {
            let time_ms = right.header.time_ms.saturating_add(TOMORROW_MS);
            let header = BlockHeader { time_ms, ..right.header.clone() };
            let bait = stage.propose(Propose { header, ..right.clone() });
            (bait, "proposed a block dated a day ahead")
        } else if let Some(parent) = older(face, right, steps) {
            (on_parent(stage, face, right, &parent), "bypassed a notarized block")
        } else {
            let word = Word::Say(Recipients::Others, Message::Propose(Box::new(right.clone())));
            return say(stage, face, &word);
        };
        let halves = self.plot.halves_of_view(stage, view);
        let honest = stage.honest();
        let accomplices = stage.accomplices();
        let voters = stage.liars;
        let audience = if stage.random.once_in(2) { honest } else { halves.half(0).to_vec() };
        let candidate = lie.candidate();
        stage.send(&audience, &Message::Propose(Box::new(lie.clone())));
        stage.send(&accomplices, &Message::Propose(Box::new(lie)));
        support(stage, &audience, candidate, voters);
        stage.act(act);
    }

    /// Sends a NULLIFY for all views since the head, even those in which this validator voted FINALIZE.
    fn nullify(&mut self, stage: &mut Stage<'_>, face: &Face, view: u64) {
        let from_view = face.head().view.saturating_add(1).min(view);
        let vote = stage.vote(stage.own, Statement::Nullify { from_view, view });
        let halves = self.plot.halves_of_view(stage, view);
        stage.send(halves.half(1), &Message::Vote(vote));
        stage.act("nullified a long range");
    }
}

impl Twist for ForkingLeader {
    fn name(&self) -> &'static str {
        "forking leader"
    }

    fn on_word(&mut self, stage: &mut Stage<'_>, face: &Face, word: Word) {
        match &word {
            Word::Say(Recipients::Others, Message::Propose(propose))
                if propose.header.proposer == stage.own =>
            {
                self.propose(stage, face, propose);
            }
            Word::Say(_, Message::Vote(vote)) => {
                say(stage, face, &word);
                if let Statement::Notarize(candidate) = vote.statement {
                    self.nullify(stage, face, candidate.view);
                }
            }
            _ => say(stage, face, &word),
        }
    }

    fn on_heard(&mut self, stage: &mut Stage<'_>, _: &Face, _: ValidatorId, message: &Message) {
        if let Message::Propose(propose) = message
            && self.proposals.note(propose)
            && propose.header.is_boundary()
        {
            extend_boundary(stage, &propose.header);
        }
    }
}

/// If this validator leads the view after a boundary, proposes a child of the boundary in the same epoch. This violates
/// rule E3 of the SPEC.
fn extend_boundary(stage: &mut Stage<'_>, boundary: &BlockHeader) {
    let view = boundary.view.saturating_add(1);
    if stage.handover.is_none() || stage.committee.leader(view) != stage.own {
        return;
    }
    let order = Order {
        view,
        proposer: stage.own,
        parent: boundary.id(),
        time_ms: boundary.time_ms.saturating_add(1),
    };
    let (header, _) = execution::build(stage.committee, None, order, boundary, &[]);
    let refs = execution::refs(&[]);
    let nullifications = Vec::new();
    let child =
        stage.propose(Propose { header, refs, parent: None, nullifications, signature: Signature::ZERO });
    stage.send(&stage.honest(), &Message::Propose(Box::new(child)));
    stage.act("built on a boundary");
}

/// Returns the ancestor `steps` generations before the proposal's parent. If that block is unknown, returns the
/// parent's oldest known ancestor, or `None` if no ancestor of the parent is known.
fn older(face: &Face, right: &Propose, steps: u64) -> Option<BlockHeader> {
    let mut parent = face.header(&right.header.parent)?;
    for _ in 0..steps {
        parent = face.header(&parent.parent).unwrap_or(parent);
    }
    (parent.id() != right.header.parent).then(|| parent.clone())
}

/// Builds a proposal for the same view as `right`, but with a different parent.
fn on_parent(stage: &Stage<'_>, face: &Face, right: &Propose, parent: &BlockHeader) -> Propose {
    let id = parent.id();
    let time_ms = right.header.time_ms.max(parent.time_ms.saturating_add(1));
    let order = Order { view: right.header.view, proposer: stage.own, parent: id, time_ms };
    let (header, _) = execution::build(stage.committee, None, order, parent, &[]);
    let held = face.decided().rev().find(|(decided, _)| decided == parent);
    let certificate = held
        .map(|(_, certificate)| certificate.clone())
        .filter(|certificate| certificate.certified().candidate().is_some_and(|it| it.block == id));
    // Reuse the correct proposal's nullifications. They are valid, but do not cover all views that the fork skips.
    stage.propose(Propose { header, refs: execution::refs(&[]), parent: certificate, ..right.clone() })
}
