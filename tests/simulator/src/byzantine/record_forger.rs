//! Proposes blocks whose roots are right, but whose record no processor gave. All faulty validators vote for them, so a
//! faulty cluster certifies them. This tests rule V2 (SPEC 3.5): every honest node must ask its own processor.
//!
//! It votes NOTARIZE for the blocks of others, but never FINALIZE. Those then become final only with the help of nodes
//! that could not check them.

use consensus::message::Entries;
use consensus::{Message, Propose, Recipients};
use ledger_types::BlockId;
use ledger_types::certificate::VoteKind;

use super::Stage;
use super::face::{Face, Word};
use super::gang::support;
use super::twist::{Twist, say};
use crate::sim::execution::{self, Order};

#[derive(Default)]
pub(super) struct RecordForger {
    /// The newest forged block, and its entry.
    forged: Option<(BlockId, u64)>,
}

impl RecordForger {
    fn propose(&mut self, stage: &mut Stage<'_>, face: &Face, right: &Propose) {
        let Some(parent) = face.header(&right.header.parent) else { return };
        let (view, time_ms) = (right.header.view, right.header.time_ms);
        let order = Order { view, proposer: stage.own, parent: right.header.parent, time_ms };
        let entry = execution::forged(view);
        let (header, _) = execution::build(stage.committee, None, order, parent, &[entry]);
        let forged = stage.propose(Propose { header, refs: execution::refs(&[entry]), ..right.clone() });
        let candidate = forged.candidate();
        self.forged = Some((candidate.block, entry));
        let (all, voters) = (stage.audience(Recipients::Others), stage.liars);
        // The votes go first, so that some nodes hold a cluster certificate before they check the block.
        support(stage, &all, candidate, voters);
        stage.send(&all, &Message::Propose(Box::new(forged)));
        let cluster = stage.own.cluster;
        let least = stage.committee.quorum().node_quorum(cluster).unwrap_or(usize::MAX);
        stage.act(match voters.iter().filter(|voter| voter.cluster == cluster).count() >= least {
            true => "forged a record with a cluster certificate",
            false => "forged a record",
        });
    }
}

impl Twist for RecordForger {
    fn name(&self) -> &'static str {
        "record forger"
    }

    fn on_word(&mut self, stage: &mut Stage<'_>, face: &Face, word: Word) {
        match (&word, self.forged) {
            (Word::Say(Recipients::Others, Message::Propose(propose)), _) => {
                self.propose(stage, face, propose);
            }
            (Word::Say(_, Message::Vote(vote)), _) if vote.statement.kind() == VoteKind::Finalize => {
                stage.act("withheld FINALIZE");
            }
            // A finalization would contain the withheld vote.
            (Word::Say(_, Message::Certificate(_)), _) => {}
            (Word::Entries(to, block, _), Some((forged, entry))) if *block == forged => {
                let entries = execution::body(&[entry]);
                stage.send(&[*to], &Message::Entries(Entries { block: forged, entries }));
            }
            _ => say(stage, face, &word),
        }
    }
}
