//! Collects received votes, from which faulty validators assemble certificates.

use std::collections::BTreeMap;

use consensus::Vote;
use ledger_types::ValidatorId;
use ledger_types::certificate::{Certificate, CertificateVote, Certified};

use super::Stage;

/// Votes are kept for at most this many statements.
const KEPT: usize = 48;

/// Votes, grouped by the statement that they would certify.
#[derive(Debug, Default)]
pub(super) struct Ballots(BTreeMap<(u64, Certified), BTreeMap<ValidatorId, CertificateVote>>);

impl Ballots {
    /// Adds a vote and returns whether it is new.
    pub(super) fn note(&mut self, vote: &Vote) -> bool {
        let certified = vote.statement.certified();
        let votes = self.0.entry((certified.view(), certified)).or_default();
        let part = CertificateVote { from_view: vote.statement.from_view(), signature: vote.signature };
        let is_new = votes.insert(vote.signer, part).is_none();
        if self.0.len() > KEPT {
            self.0.pop_first();
        }
        is_new
    }

    /// The received votes for a statement, plus a vote from each faulty validator.
    pub(super) fn with_liars(
        &self,
        stage: &Stage<'_>,
        certified: Certified,
    ) -> BTreeMap<ValidatorId, CertificateVote> {
        let mut votes = self.0.get(&(certified.view(), certified)).cloned().unwrap_or_default();
        for liar in stage.liars {
            let from_view = certified.view();
            let Some(statement) = certified.statement(from_view) else { continue };
            let signature = stage.vote(*liar, statement).signature;
            votes.entry(*liar).or_insert(CertificateVote { from_view, signature });
        }
        votes
    }

    /// The statements with at least one vote, oldest first.
    pub(super) fn outcomes(&self) -> impl DoubleEndedIterator<Item = Certified> + '_ {
        self.0.keys().map(|(_, certified)| *certified)
    }
}

/// Builds a certificate for this epoch without checking the votes.
pub(super) fn paste(
    stage: &Stage<'_>,
    certified: Certified,
    votes: impl IntoIterator<Item = (ValidatorId, CertificateVote)>,
) -> Option<Certificate> {
    Certificate::new(stage.committee.epoch(), certified, votes)
}

/// Turns a notarization into a finalization of the same block, and vice versa. Used to pass off votes of one kind as
/// votes of the other kind.
pub(super) fn relabelled(certified: Certified) -> Option<Certified> {
    let candidate = certified.candidate()?;
    Some(match certified {
        Certified::Notarization(_) => Certified::Finalization(candidate),
        _ => Certified::Notarization(candidate),
    })
}

/// Whether exactly one more signer would make these signers a quorum.
pub(super) fn is_one_short(stage: &Stage<'_>, signers: &[ValidatorId]) -> bool {
    let quorum = stage.committee.quorum();
    let all = stage.committee.topology().validators().map(|(id, _)| id);
    let mut others = all.filter(|id| !signers.contains(id));
    !quorum.is_met_by(signers.iter().copied())
        && others.any(|other| quorum.is_met_by(signers.iter().copied().chain([other])))
}
