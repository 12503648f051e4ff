//! Remembers recent proposals.

use std::collections::BTreeMap;

use consensus::Propose;
use ledger_types::BlockId;
use ledger_types::certificate::Candidate;

/// The number of views for which proposals are kept.
const KEPT_VIEWS: usize = 32;
/// The number of different proposals kept for each view.
const KEPT_PER_VIEW: usize = 4;

#[derive(Debug, Default)]
pub(super) struct Proposals(BTreeMap<u64, Vec<Propose>>);

impl Proposals {
    /// Adds a proposal, unless it is already known or its view already has the maximum number of proposals. Returns
    /// whether it was added.
    pub(super) fn note(&mut self, propose: &Propose) -> bool {
        let seen = self.0.entry(propose.header.view).or_default();
        let is_new = seen.len() < KEPT_PER_VIEW && !seen.iter().any(|known| known.header == propose.header);
        if is_new {
            seen.push(propose.clone());
        }
        // Evict the lowest view, which need not be the first one received: proposals may be for far-future views.
        if self.0.len() > KEPT_VIEWS {
            self.0.pop_first();
        }
        is_new
    }

    /// The first block proposed in a view.
    pub(super) fn of(&self, view: u64) -> Option<Candidate> {
        self.0.get(&view).and_then(|seen| seen.first()).map(Propose::candidate)
    }

    pub(super) fn find(&self, block: &BlockId) -> Option<&Propose> {
        self.0.values().flatten().find(|propose| propose.header.id() == *block)
    }

    /// All proposals, ordered by view.
    pub(super) fn all(&self) -> impl DoubleEndedIterator<Item = &Propose> {
        self.0.values().flatten()
    }

    /// Returns another block for the same view as `candidate`. If no other block was proposed, makes one up.
    pub(super) fn other_than(&self, candidate: Candidate) -> Candidate {
        let seen = self.0.get(&candidate.view).into_iter().flatten().map(Propose::candidate);
        let made_up = || {
            let block = candidate.block.0.map(|byte| !byte);
            Candidate { block: BlockId(block), ..candidate }
        };
        seen.into_iter().find(|known| known.block != candidate.block).unwrap_or_else(made_up)
    }
}
