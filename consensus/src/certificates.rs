//! Verifies certificates, and selects the nullifications that cover the views between a block and its parent.

use ledger_types::certificate::Certificate;
use ledger_types::{NetworkId, ValidatorId};
use thiserror::Error;

use crate::committee::Committee;
use crate::crypto::Verifier;

/// The maximum number of nullifications in a PROPOSE. Normally one is enough (SPEC 3.5 V2).
pub const NULLIFICATIONS_PER_PROPOSAL: usize = 8;

/// Why a certificate is invalid.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Error)]
pub enum CertificateError {
    #[error("the certificate is for epoch {found}, expected epoch {expected}")]
    Epoch { found: u64, expected: u64 },
    #[error("{0} is not in the committee")]
    UnknownSigner(ValidatorId),
    /// There are too few signers in total, or too few clusters have enough signers.
    #[error("the signers are not a quorum")]
    NoQuorum,
    #[error("the signature of {0} does not verify")]
    BadSignature(ValidatorId),
}

/// Verifies a certificate. Checks its epoch, signers and quorum first, because those checks are cheap, and then every
/// signature.
pub fn check(
    certificate: &Certificate,
    committee: &Committee,
    verifier: &dyn Verifier,
) -> Result<(), CertificateError> {
    check_under(committee.network_id(), certificate, committee, verifier)
}

/// Like [`check`], but for the finalization of a block that may predate a rollback. Uses the network id that applied at
/// the block's height.
pub fn check_history(
    certificate: &Certificate,
    committee: &Committee,
    verifier: &dyn Verifier,
) -> Result<(), CertificateError> {
    let height = certificate.certified().candidate().map(|candidate| candidate.height);
    let network_id =
        height.map_or_else(|| committee.network_id(), |height| committee.lineage().of_height(height));
    check_under(network_id, certificate, committee, verifier)
}

fn check_under(
    network_id: NetworkId,
    certificate: &Certificate,
    committee: &Committee,
    verifier: &dyn Verifier,
) -> Result<(), CertificateError> {
    let found = certificate.epoch();
    let expected = committee.epoch();
    if found != expected {
        return Err(CertificateError::Epoch { found, expected });
    }
    for signer in certificate.signers() {
        committee.vote_key(signer).ok_or(CertificateError::UnknownSigner(signer))?;
    }
    if !committee.quorum().is_met_by(certificate.signers()) {
        return Err(CertificateError::NoQuorum);
    }
    for (signer, vote) in certificate.votes() {
        let statement = certificate.certified().statement(vote.from_view);
        let is_signed = statement.zip(committee.vote_key(signer)).is_some_and(|(statement, key)| {
            verifier.verify(key, &committee.statement_bytes_of(network_id, &statement), &vote.signature)
        });
        if !is_signed {
            return Err(CertificateError::BadSignature(signer));
        }
    }
    Ok(())
}

/// Selects the fewest nullifications that cover every view strictly between `parent` and `child`. Returns them newest
/// first.
///
/// # Errors
/// Returns the highest view that no nullification covers.
pub(crate) fn cover<'a>(
    nullifications: &(impl Iterator<Item = &'a Certificate> + Clone),
    parent: u64,
    child: u64,
) -> Result<Vec<&'a Certificate>, u64> {
    let mut chosen = Vec::new();
    let mut next = child.saturating_sub(1);
    while next > parent {
        let widest = nullifications
            .clone()
            .filter(|certificate| certificate.view() < child && certificate.nullifies(next))
            .min_by_key(|certificate| certificate.from_view());
        let Some(certificate) = widest else { return Err(next) };
        chosen.push(certificate);
        next = certificate.from_view().saturating_sub(1);
    }
    Ok(chosen)
}
