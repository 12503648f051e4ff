//! The second stage of voting. Once the leader's cluster (the *proposing* cluster) has certified a block, the other
//! clusters vote on it. Each cluster's votes form one section of the resulting certificate.

use ledger_types::certificate::{Candidate, Certificate, CertificateVote, Certified};

use crate::cluster::Ballot;
use crate::committee::Committee;
use crate::message::Vote;

/// Whether a node in `cluster` may vote NOTARIZE (SPEC 3.5 V2, last clause). It may if it belongs to the proposing
/// cluster, or if the proposing cluster has already certified the block.
pub(crate) fn is_open(cluster: u16, candidate: Candidate, notarize: &Ballot, committee: &Committee) -> bool {
    let proposing = committee.leader(candidate.view).cluster;
    cluster == proposing
        || notarize.has_section(proposing, Certified::Notarization(candidate), committee.quorum())
}

/// Builds the certificate for an outcome if the votes for it form a quorum. A notarization or finalization includes
/// every known vote. A nullification includes only as many votes as a quorum needs, and prefers those that cover the
/// most views. Adding a vote that covers fewer views would narrow the certificate's range.
pub(crate) fn certify(certified: Certified, ballot: &Ballot, committee: &Committee) -> Option<Certificate> {
    let mut votes: Vec<&Vote> = ballot.votes_for(certified).collect();
    votes.sort_by_key(|vote| vote.statement.from_view());
    let is_quorum = |votes: &[&Vote]| committee.quorum().is_met_by(votes.iter().map(|vote| vote.signer));
    if !is_quorum(&votes) {
        return None;
    }
    if matches!(certified, Certified::Nullification { .. }) {
        let enough = (1..votes.len()).find(|count| is_quorum(&votes[..*count]));
        votes.truncate(enough.unwrap_or(votes.len()));
    }
    let parts = votes.into_iter().map(|vote| {
        let from_view = vote.statement.from_view();
        (vote.signer, CertificateVote { from_view, signature: vote.signature })
    });
    Certificate::new(committee.epoch(), certified, parts)
}
