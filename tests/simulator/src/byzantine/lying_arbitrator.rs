//! Forges and withholds certificates. This tests the rule in SPEC 3.3 and 3.4 that a certificate's validity depends
//! only on its signatures, not on its sender.
//!
//! It assembles invalid certificates from received votes: with one signer too few, with votes for another statement,
//! with unknown or duplicate signers, or with invalid signatures. It also completes valid certificates early by adding
//! the votes of all faulty validators, and sends them to only one half of the honest nodes.

use bytes::Bytes;
use consensus::Message;
use ledger_types::certificate::{Candidate, Certificate, CertificateVote, Certified, VoteKind};
use ledger_types::{Signature, ValidatorId};

use super::Stage;
use super::ballots::{Ballots, is_one_short, paste, relabelled};
use super::face::{Face, Word};
use super::plot::Plot;
use super::twist::{Twist, say};

/// The offset of the section count in an encoded CERT message. (A section contains the signers from one cluster.) The
/// count follows the message's version and tag, and the certificate's version, epoch, kind, view, height and block.
const SECTION_COUNT_AT: usize = 2 + 1 + 8 + 1 + 8 + 8 + 64;

pub(super) struct LyingArbitrator {
    plot: Plot,
    ballots: Ballots,
    /// Certificates withheld from one half of the honest nodes, to be sent later.
    kept: Vec<Certificate>,
}

impl LyingArbitrator {
    pub(super) fn new(plot: Plot) -> Self {
        Self { plot, ballots: Ballots::default(), kept: Vec::new() }
    }

    fn show(stage: &mut Stage<'_>, certificate: Option<Certificate>, act: &'static str) {
        let Some(certificate) = certificate else { return };
        let honest = stage.honest();
        stage.send(&honest, &Message::Certificate(certificate));
        stage.act(act);
    }

    /// Tries to assemble a certificate after a new vote.
    fn on_votes(&mut self, stage: &mut Stage<'_>, certified: Certified) {
        let votes = self.ballots.with_liars(stage, certified);
        let signers: Vec<ValidatorId> = votes.keys().copied().collect();
        if is_one_short(stage, &signers) {
            let certificate = paste(stage, certified, votes);
            Self::show(stage, certificate, "sent a certificate with one signer too few");
        } else if stage.committee.quorum().is_met_by(signers) {
            let Some(certificate) = paste(stage, certified, votes) else { return };
            let halves = self.plot.halves_of_view(stage, certified.view());
            stage.send(halves.half(0), &Message::Certificate(certificate.clone()));
            stage.act("sent a valid certificate to only one half of the network");
            self.kept.push(certificate);
        }
    }

    /// Forges a certificate for a block that was just proposed.
    fn forge(&mut self, stage: &mut Stage<'_>, candidate: Candidate) {
        let kinds = [Certified::Notarization(candidate), Certified::Finalization(candidate)];
        let Some(certified) = stage.pick(&kinds) else { return };
        let view = candidate.view;
        let everybody = stage.committee.topology().validators();
        let nothing = CertificateVote { from_view: view, signature: Signature::ZERO };
        let everybody: Vec<_> = everybody.map(|(id, _)| (id, nothing)).collect();
        let own = self.ballots.with_liars(stage, certified);
        if stage.timing.relays {
            let honest = stage.honest();
            for cluster in everybody.chunk_by(|(a, _), (b, _)| a.cluster == b.cluster) {
                let Some(section) = paste(stage, certified, cluster.iter().copied()) else { continue };
                stage.send(&honest, &Message::Section(section));
                stage.act("sent a section with forged signatures");
            }
        }
        match stage.random.below(0..3) {
            0 => {
                let mut votes = own;
                for (id, vote) in everybody {
                    votes.entry(id).or_insert(vote);
                }
                let certificate = paste(stage, certified, votes);
                Self::show(stage, certificate, "sent a certificate with forged signatures");
            }
            1 => {
                let foreign = everybody.into_iter().map(|(id, vote)| {
                    let id = ValidatorId { cluster: 63 - id.cluster, node: 63 - id.node };
                    (id, vote)
                });
                let certificate = paste(stage, certified, own.into_iter().chain(foreign));
                Self::show(stage, certificate, "sent a certificate with nonexistent signers");
            }
            _ => {
                let Some(certificate) = paste(stage, certified, own) else { return };
                let bytes = doubled(Message::Certificate(certificate).encode());
                let honest = stage.honest();
                stage.send_bytes(&honest, &bytes);
                stage.act("sent a certificate that lists every signer twice");
            }
        }
    }

    /// Builds a certificate for one statement from votes that were cast for another.
    fn relabel(&mut self, stage: &mut Stage<'_>) {
        let Some(heard) = self.ballots.outcomes().next_back() else { return };
        let Some(other) = relabelled(heard) else { return };
        let votes = self.ballots.with_liars(stage, heard);
        let certificate = paste(stage, other, votes);
        Self::show(stage, certificate, "sent a certificate with votes for another statement");
    }
}

impl Twist for LyingArbitrator {
    fn name(&self) -> &'static str {
        "lying arbitrator"
    }

    fn on_word(&mut self, stage: &mut Stage<'_>, face: &Face, word: Word) {
        let Word::Say(_, Message::Certificate(certificate)) = &word else { return say(stage, face, &word) };
        let halves = self.plot.halves_of_view(stage, certificate.view());
        stage.send(halves.half(0), &Message::Certificate(certificate.clone()));
        stage.act("withheld a certificate from one half");
        self.kept.push(certificate.clone());
    }

    fn on_heard(&mut self, stage: &mut Stage<'_>, _: &Face, _: ValidatorId, message: &Message) {
        match message {
            Message::Vote(vote) if !stage.is_liar(vote.signer) && self.ballots.note(vote) => {
                let certified = vote.statement.certified();
                self.on_votes(stage, certified);
                if certified.kind() == VoteKind::Notarize && stage.random.once_in(4) {
                    self.relabel(stage);
                }
            }
            Message::Propose(propose) => self.forge(stage, propose.candidate()),
            _ => {}
        }
    }

    fn on_time(&mut self, stage: &mut Stage<'_>, _face: &Face) {
        if !self.kept.is_empty() && stage.random.once_in(16) {
            let count = self.kept.len() as u64;
            let index = usize::try_from(stage.random.below(0..count)).unwrap_or(0);
            let certificate = self.kept.swap_remove(index);
            Self::show(stage, Some(certificate), "sent a certificate late");
            self.kept.truncate(64);
        }
    }
}

/// Duplicates all sections in an encoded CERT.
fn doubled(mut bytes: Vec<u8>) -> Bytes {
    let sections: Vec<u8> = bytes.get(SECTION_COUNT_AT + 2..).unwrap_or_default().to_vec();
    bytes.extend(sections);
    if let Some(low) = bytes.get_mut(SECTION_COUNT_AT + 1) {
        *low = low.saturating_mul(2);
    }
    bytes.into()
}

#[cfg(test)]
mod tests {
    use super::*;
    use ledger_types::BlockId;

    #[test]
    fn a_doubled_certificate_differs_only_in_its_sections() {
        let vote = CertificateVote { from_view: 3, signature: Signature([7; 64]) };
        let signers = [0, 1].map(|cluster| (ValidatorId { cluster, node: 1 }, vote));
        let candidate = Candidate { view: 3, height: 2, block: BlockId([5; 64]) };
        let certificate = Certificate::new(0, Certified::Finalization(candidate), signers).unwrap();
        let once = Message::Certificate(certificate).encode();
        let twice = doubled(once.clone());
        let section = 2 + 8 + 64;
        assert_eq!(twice.len(), once.len() + 2 * section);
        assert_eq!(once[SECTION_COUNT_AT..SECTION_COUNT_AT + 2], [0, 2]);
        assert_eq!(twice[SECTION_COUNT_AT..SECTION_COUNT_AT + 2], [0, 4]);
        assert!(Message::decode(twice).is_err(), "the decoder must refuse duplicate signers");
    }
}
