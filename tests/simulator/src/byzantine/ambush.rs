//! Proposes two blocks in one view, and times their certificates so that both can become final.
//!
//! The honest nodes are split into two halves, and each half receives one block. Honest nodes forward notarizations, so
//! if one half notarizes its block first, the other block has no chance. The faulty validators therefore withhold their
//! own NOTARIZE votes until they have enough honest votes for both blocks. Then they send each half the notarization of
//! its block, together with their own FINALIZE votes.

use std::collections::BTreeMap;

use consensus::{Message, Propose, Vote};
use ledger_types::ValidatorId;
use ledger_types::certificate::{Candidate, CertificateVote, Certified, Statement};

use super::Stage;
use super::ballots::paste;
use super::gang::{rival, support};
use super::plot::Halves;

/// The ambush's timeout, in multiples of `delta_ms`. When it expires, the withheld votes are sent to both halves.
const PATIENCE_DELTAS: u64 = 6;
/// How many copies of each notarization are sent. Each copy gets a random delay. The earliest copy must reach its
/// recipients before any message from the other half of the honest nodes does.
const COPIES: usize = 24;

#[derive(Debug)]
pub(super) struct Ambush {
    halves: Halves,
    both: [Candidate; 2],
    heard: [BTreeMap<ValidatorId, CertificateVote>; 2],
    due_ms: u64,
}

impl Ambush {
    /// Sends a different block to each half of the nodes, plus only those votes that honest nodes must see before they
    /// will vote. Returns the ambush and the second proposal. The caller must pass that proposal to every face that
    /// follows the second half. (A face is an honest core run by a faulty validator.)
    pub(super) fn lay(stage: &mut Stage<'_>, halves: Halves, propose: &Propose) -> (Self, Propose) {
        let second = rival(stage, propose);
        let both = [propose.candidate(), second.candidate()];
        let is_alone = stage.committee.topology().clusters().len() == 1;
        let leader = stage.own;
        // Other clusters vote only once the leader's cluster has a cluster certificate.
        let openers: Vec<ValidatorId> =
            stage.liars.iter().copied().filter(|id| id.cluster == leader.cluster && !is_alone).collect();
        for (half, shown) in [propose, &second].into_iter().enumerate() {
            stage.send(halves.half(half), &Message::Propose(Box::new(shown.clone())));
            for opener in &openers {
                let vote = stage.vote(*opener, Statement::Notarize(both[half]));
                stage.send(halves.half(half), &Message::Vote(vote));
            }
        }
        stage.act("proposed twice");
        let due_ms = stage.now_ms.saturating_add(PATIENCE_DELTAS * stage.timing.delta_ms);
        (Self { halves, both, heard: [BTreeMap::new(), BTreeMap::new()], due_ms }, second)
    }

    /// Handles an honest vote. Returns `true` if the ambush is complete.
    pub(super) fn on_vote(&mut self, stage: &mut Stage<'_>, vote: &Vote) -> bool {
        let Statement::Notarize(candidate) = vote.statement else { return false };
        let Some(half) = self.both.iter().position(|block| *block == candidate) else { return false };
        let part = CertificateVote { from_view: candidate.view, signature: vote.signature };
        self.heard[half].insert(vote.signer, part);
        let quorum = stage.committee.quorum();
        let is_ready = self
            .heard
            .iter()
            .all(|votes| quorum.is_met_by(votes.keys().copied().chain(stage.liars.iter().copied())));
        if is_ready {
            self.spring(stage);
        }
        is_ready
    }

    /// Abandons the ambush if it has timed out, and returns `true` in that case.
    pub(super) fn on_time(&mut self, stage: &mut Stage<'_>) -> bool {
        let is_over = stage.now_ms >= self.due_ms;
        if is_over {
            for (half, candidate) in self.both.into_iter().enumerate() {
                let voters = stage.liars;
                support(stage, self.halves.half(half), candidate, voters);
            }
            stage.act("abandoned an ambush");
        }
        is_over
    }

    fn spring(&mut self, stage: &mut Stage<'_>) {
        for (half, candidate) in self.both.into_iter().enumerate() {
            let audience = self.halves.half(half);
            let mut votes = std::mem::take(&mut self.heard[half]);
            for liar in stage.liars {
                let signature = stage.vote(*liar, Statement::Notarize(candidate)).signature;
                votes.insert(*liar, CertificateVote { from_view: candidate.view, signature });
            }
            if let Some(certificate) = paste(stage, Certified::Notarization(candidate), votes) {
                for _ in 0..COPIES {
                    stage.send(audience, &Message::Certificate(certificate.clone()));
                }
            }
            let voters = stage.liars;
            support(stage, audience, candidate, voters);
        }
        stage.act("showed two notarizations of one view");
        stage.act("finalized both");
    }
}
