//! Records the timeline of each view for `GET /views`. Consensus does not depend on these records.

use std::sync::Arc;
use std::time::Instant;

use api::{Pipeline, ViewRecord};
use consensus::{Change, Committee, Effect, Input, Message, Record};
use ledger_types::certificate::{Certificate, Certified};
use ledger_types::{BlockHeader, ValidatorId};

/// How many views ahead of the current one are recorded. The limit keeps votes for far-future views from evicting real
/// records.
const AHEAD: u64 = 2;

pub(super) struct ViewRecorder {
    pipeline: Arc<Pipeline>,
    committee: Arc<Committee>,
    current: u64,
    /// The first view that this engine entered. Earlier views are not recorded, because the engine did not see them
    /// start.
    first: u64,
}

impl ViewRecorder {
    pub(super) fn new(pipeline: Arc<Pipeline>, committee: Arc<Committee>) -> Self {
        Self { pipeline, committee, current: 0, first: u64::MAX }
    }

    pub(super) fn input(&self, input: &Input) {
        match input {
            Input::ProposalBuilt { header, .. } => self.proposed(header),
            Input::Message { message, .. } => match message.message() {
                Message::Section(section) => self.voted(section.certified(), section.signers()),
                Message::Propose(propose) | Message::Relay(propose) => self.proposed(&propose.header),
                Message::Vote(vote) => self.voted(vote.statement.certified(), [vote.signer]),
                _ => {}
            },
            _ => {}
        }
    }

    pub(super) fn effect(&mut self, effect: &Effect) {
        match effect {
            Effect::EnterView { view, .. } => (self.current, self.first) = (*view, self.first.min(*view)),
            Effect::Persist { changes, .. } => changes.iter().for_each(|change| self.persisted(change)),
            Effect::Commit { block, header, .. } => self.update(header.view, |record, now| {
                record.block = Some((header.height, *block));
                record.finalized.get_or_insert(now);
            }),
            _ => {}
        }
    }

    fn persisted(&self, change: &Change) {
        match change {
            Change::Put(Record::Voted { vote, .. }) => self.voted(vote.statement.certified(), [vote.signer]),
            Change::Put(Record::Certificate(certificate)) => self.certified(certificate),
            _ => {}
        }
    }

    fn proposed(&self, header: &BlockHeader) {
        self.update(header.view, |record, now| {
            record.block.get_or_insert_with(|| (header.height, header.id()));
            record.proposed.get_or_insert(now);
        });
    }

    fn voted(&self, subject: Certified, signers: impl IntoIterator<Item = ValidatorId>) {
        self.update(subject.view(), |record, now| {
            signers.into_iter().for_each(|signer| record.vote(signer, subject.kind(), now));
            // If the quorum is counted by nodes, there are no cluster certificates.
            let needed =
                self.committee.quorum().node_quorum(record.leader.cluster).filter(|needed| *needed > 0);
            if record.certified.is_none() && needed.is_some_and(|needed| record.cluster_votes() >= needed) {
                record.certified = Some(now);
            }
        });
    }

    fn certified(&self, certificate: &Certificate) {
        // Record the signers' votes too, because a peer's certificate may arrive before the individual votes.
        self.voted(certificate.certified(), certificate.signers());
        self.update(certificate.view(), |record, now| match certificate.certified() {
            Certified::Notarization(candidate) | Certified::Finalization(candidate) => {
                record.block = Some((candidate.height, candidate.block));
                record.notarized.get_or_insert(now);
            }
            Certified::Nullification { .. } => _ = record.nullified.get_or_insert(now),
        });
    }

    pub(super) fn update(&self, view: u64, change: impl FnOnce(&mut ViewRecord, Instant)) {
        if (self.first..=self.current.saturating_add(AHEAD)).contains(&view) {
            let committee = &self.committee;
            let validators = committee.topology().validators().map(|(id, _)| id);
            let new = || ViewRecord::new(committee.epoch(), view, committee.leader(view), validators);
            self.pipeline
                .views()
                .update(committee.epoch(), view, new, |record| change(record, Instant::now()));
        }
    }
}
