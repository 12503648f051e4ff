//! The votes and certificates of each view at or above the floor.

use std::collections::BTreeMap;

use ledger_types::certificate::{Candidate, Certificate, Certified, Statement, VoteKind};
use ledger_types::{BlockId, ValidatorId};

use crate::cluster::Ballot;
use crate::evidence::Evidence;
use crate::ignored::Ignored;
use crate::journal::Journal;
use crate::message::Vote;
use crate::record::{Record, RecordKey};

/// Votes more than this many views ahead of the current one are dropped.
pub(crate) const VOTE_WINDOW: u64 = 64;
/// Like [`VOTE_WINDOW`], but for proposals. The limit is lower because proposals are larger than votes.
pub(crate) const PROPOSAL_WINDOW: u64 = 8;

#[derive(Debug, Default)]
pub(crate) struct ViewState {
    /// The first proposal received.
    pub(crate) proposal: Option<BlockId>,
    pub(crate) notarization: Option<Certificate>,
    pub(crate) nullification: Option<Certificate>,
    notarize: Ballot,
    finalize: Ballot,
    nullify: Ballot,
}

impl ViewState {
    pub(crate) fn ballot(&self, kind: VoteKind) -> &Ballot {
        match kind {
            VoteKind::Notarize => &self.notarize,
            VoteKind::Finalize => &self.finalize,
            VoteKind::Nullify => &self.nullify,
        }
    }

    /// The notarized block.
    pub(crate) fn notarized(&self) -> Option<Candidate> {
        self.notarization.as_ref().and_then(|certificate| certificate.certified().candidate())
    }
}

/// The known views at or above the floor. Votes are kept only up to [`VOTE_WINDOW`] views ahead of the current view.
/// Certificates have no such limit, because only a quorum can create them.
#[derive(Debug, Default)]
pub(crate) struct Views {
    slots: BTreeMap<u64, ViewState>,
}

impl Views {
    /// Returns the state of a view, creating it if necessary.
    pub(crate) fn slot(&mut self, view: u64) -> &mut ViewState {
        self.slots.entry(view).or_default()
    }

    pub(crate) fn get(&self, view: u64) -> Option<&ViewState> {
        self.slots.get(&view)
    }

    /// The views in ascending order.
    pub(crate) fn iter(&self) -> impl DoubleEndedIterator<Item = (u64, &ViewState)> {
        self.slots.iter().map(|(view, slot)| (*view, slot))
    }

    /// Adds a vote. The caller must have checked that the vote's view is within [`VOTE_WINDOW`].
    pub(crate) fn add_vote(&mut self, vote: Vote) -> Result<(), Ignored> {
        let slot = self.slot(vote.statement.view());
        match vote.statement.kind() {
            VoteKind::Notarize => slot.notarize.add(vote),
            VoteKind::Finalize => slot.finalize.add(vote),
            VoteKind::Nullify => slot.nullify.add(vote),
        }
    }

    /// Returns evidence against the signer if `vote` conflicts with one of the signer's earlier votes.
    pub(crate) fn contradiction(&self, vote: &Vote) -> Option<Evidence> {
        let earlier = |slot: &ViewState, kind| slot.ballot(kind).get(vote.signer);
        let view = vote.statement.view();
        let kind = vote.statement.kind();
        let same = self.slots.get(&view).and_then(|slot| earlier(slot, kind));
        // A NULLIFY covers earlier views, so it can conflict with a FINALIZE of any view in its range.
        let (other, range) = match vote.statement {
            Statement::Notarize(_) => return same.and_then(|same| Evidence::votes(same, *vote)),
            Statement::Finalize(_) => (VoteKind::Nullify, view..=u64::MAX),
            Statement::Nullify { from_view, view } => (VoteKind::Finalize, from_view..=view),
        };
        let others = self.slots.range(range).filter_map(|(_, slot)| earlier(slot, other));
        same.into_iter().chain(others).find_map(|held| Evidence::votes(held, *vote))
    }

    /// Stores a notarization or nullification and records it in the journal. A nullification replaces an existing one
    /// only if it covers more views.
    pub(crate) fn add_certificate(
        &mut self,
        certificate: Certificate,
        journal: &mut Journal,
    ) -> Result<(), Ignored> {
        let slot = self.slot(certificate.view());
        let place = match certificate.certified() {
            Certified::Notarization(_) => {
                if let Some(held) = &slot.notarization {
                    let is_same = held.certified() == certificate.certified();
                    return Err(if is_same { Ignored::Duplicate } else { Ignored::Conflicting });
                }
                &mut slot.notarization
            }
            Certified::Nullification { .. } => {
                let covers_as_much = |held: &Certificate| held.from_view() <= certificate.from_view();
                if slot.nullification.as_ref().is_some_and(covers_as_much) {
                    return Err(Ignored::Duplicate);
                }
                &mut slot.nullification
            }
            Certified::Finalization(_) => return Err(Ignored::Unasked),
        };
        journal.put(Record::Certificate(certificate.clone()));
        *place = Some(certificate);
        Ok(())
    }

    /// The nullifications, ordered by view.
    pub(crate) fn nullifications(&self) -> impl Iterator<Item = &Certificate> + Clone {
        self.slots.values().filter_map(|slot| slot.nullification.as_ref())
    }

    /// Returns the block's earliest notarization, searching from `candidate.view` upward. Only a boundary can be
    /// notarized in a later view than its own.
    pub(crate) fn notarization_of(&self, candidate: Candidate) -> Option<&Certificate> {
        let mut slots = self.slots.range(candidate.view..);
        let (_, slot) =
            slots.find(|&(&view, slot)| slot.notarized() == Some(Candidate { view, ..candidate }))?;
        slot.notarization.as_ref()
    }

    /// The newest block that is notarized in a view later than `above`.
    pub(crate) fn newest_notarized(&self, above: u64) -> Option<Candidate> {
        self.slots.range(above.saturating_add(1)..).rev().find_map(|(_, slot)| slot.notarized())
    }

    /// The signers of the known NOTARIZE votes for a block.
    pub(crate) fn supporters(&self, candidate: Candidate) -> Vec<ValidatorId> {
        let Some(slot) = self.slots.get(&candidate.view) else { return Vec::new() };
        slot.notarize.votes_for(Certified::Notarization(candidate)).map(|vote| vote.signer).collect()
    }

    /// Drops the views below the floor. For the floor view itself, drops the certificates but keeps the votes, which
    /// are needed to tell a duplicate vote from a late one.
    pub(crate) fn drop_to_floor(&mut self, floor: u64, epoch: u64, journal: &mut Journal) {
        let kept = self.slots.split_off(&floor);
        let mut dropped = std::mem::replace(&mut self.slots, kept);
        if let Some(slot) = self.slots.get_mut(&floor) {
            let notarization = slot.notarization.take();
            let nullification = slot.nullification.take();
            dropped.insert(floor, ViewState { notarization, nullification, ..ViewState::default() });
        }
        for (view, slot) in dropped {
            let held = [(VoteKind::Notarize, slot.notarization), (VoteKind::Nullify, slot.nullification)];
            for (kind, _) in held.iter().filter(|(_, certificate)| certificate.is_some()) {
                journal.delete(RecordKey::Certificate { kind: *kind, epoch, view });
            }
        }
    }
}
