//! Verifies the signatures and the internal consistency of messages.

use ledger_types::certificate::{Certificate, Certified};
use ledger_types::hash::sha512_256;
use ledger_types::{BlockHeader, BlockId, Hash, Signature, ValidatorId};
use thiserror::Error;

use super::{BlockRange, GuardAnswer, GuardRequest, Heartbeat, Message, Propose, Vote, Wanted};
use crate::certificates::{self, CertificateError};
use crate::committee::Committee;
use crate::crypto::Verifier;

/// The byte that marks the signed data as a PROPOSE. Votes use 1, 2 and 3 (SPEC 3.4).
const PROPOSE_KIND: u8 = 4;
const REQUEST_KIND: u8 = 5;
const HEARTBEAT_KIND: u8 = 6;
const GUARD_REQUEST_KIND: u8 = 7;
const GUARD_ANSWER_KIND: u8 = 8;

/// Why a message failed verification.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Error)]
pub enum VerifyError {
    #[error("{0} is not in the committee")]
    UnknownSigner(ValidatorId),
    #[error("the signature of {0} does not verify")]
    BadSignature(ValidatorId),
    #[error("the header belongs to another network, epoch or committee")]
    ForeignHeader,
    #[error("{proposer} does not lead view {view}")]
    NotLeader { proposer: ValidatorId, view: u64 },
    /// The parent certificate is not for the block's parent, or a nullification is not for an earlier view.
    #[error("a certificate in the PROPOSE does not match the proposed block's header")]
    MisplacedCertificate,
    /// The headers do not form a chain, or the certificate does not finalize the last one.
    #[error("the headers of the run are not a chain that ends in a final block")]
    BrokenRun,
    /// The answer attributes another validator's statement to the asker.
    #[error("the answer contains a statement that the asker did not sign")]
    MisplacedAnswer,
    #[error("the section does not consist of one cluster's votes for a block of this epoch")]
    BrokenSection,
    #[error(transparent)]
    Certificate(#[from] CertificateError),
}

/// A message whose signatures were checked against the committee, or one of this node's own durable messages.
#[derive(Clone, Debug)]
pub struct VerifiedMessage(Message);

impl VerifiedMessage {
    /// Wraps a message that this node signed itself.
    pub(crate) fn own(message: Message) -> Self {
        Self(message)
    }

    pub fn message(&self) -> &Message {
        &self.0
    }

    pub(crate) fn into_message(self) -> Message {
        self.0
    }
}

impl Message {
    /// Checks every signature. May run on any thread. Costs one verification per signature, including those in
    /// certificates.
    ///
    /// # Errors
    /// The first problem found. The caller must drop the message.
    pub fn verify(
        self,
        committee: &Committee,
        verifier: &dyn Verifier,
    ) -> Result<VerifiedMessage, VerifyError> {
        let signed = |signer: ValidatorId, bytes: &[u8], signature: &Signature| {
            let key = committee.vote_key(signer).ok_or(VerifyError::UnknownSigner(signer))?;
            let is_good = verifier.verify(key, bytes, signature);
            is_good.then_some(()).ok_or(VerifyError::BadSignature(signer))
        };
        match &self {
            Self::Vote(vote) => {
                signed(vote.signer, &committee.statement_bytes(&vote.statement), &vote.signature)?;
            }
            Self::Request(request) => {
                signed(request.signer, &request_bytes(committee, &request.wanted), &request.signature)?;
            }
            Self::Certificate(certificate) => certificates::check(certificate, committee, verifier)?,
            // These messages are unsigned. Entries are checked later, against the block's header.
            Self::Entries(_) | Self::Ask { .. } | Self::Locked { .. } | Self::Fetch(_) => {}
            Self::Run(run) => {
                check_run(run, committee)?;
                if let Some(certificate) = &run.certificate {
                    certificates::check_history(certificate, committee, verifier)?;
                }
            }
            Self::Heartbeat(heartbeat) => {
                signed(heartbeat.signer, &heartbeat_bytes(committee, heartbeat), &heartbeat.signature)?;
            }
            Self::GuardRequest(request) => {
                signed(request.signer, &question_bytes(committee, request), &request.signature)?;
            }
            Self::GuardAnswer(answer) => {
                signed(answer.signer, &answer_bytes(committee, answer), &answer.signature)?;
                if let Some(request) = &answer.seen_request {
                    signed(answer.asker, &question_bytes(committee, request), &request.signature)?;
                }
                if let Some(vote) = &answer.seen_vote {
                    signed(answer.asker, &committee.statement_bytes(&vote.statement), &vote.signature)?;
                }
                check_seen(answer)?;
                if let Some(proof) = &answer.proof {
                    certificates::check(proof, committee, verifier)?;
                }
            }
            Self::Section(section) => {
                check_section(section, committee)?;
                for vote in Vote::all_in(section) {
                    signed(vote.signer, &committee.statement_bytes(&vote.statement), &vote.signature)?;
                }
            }
            Self::Propose(propose) | Self::Relay(propose) => {
                check_header(&propose.header, committee)?;
                if propose.header.network_id != committee.network_id() {
                    return Err(VerifyError::ForeignHeader);
                }
                check_places(propose)?;
                let bytes = propose_bytes(committee, &propose.header, &propose.refs);
                signed(propose.header.proposer, &bytes, &propose.signature)?;
                for certificate in propose.parent.iter().chain(&propose.nullifications) {
                    certificates::check(certificate, committee, verifier)?;
                }
            }
        }
        Ok(VerifiedMessage(self))
    }
}

/// The bytes that the leader signs for a PROPOSE. They include the hash of `refs`, so that a relaying node cannot alter
/// the refs and make the block impossible to assemble.
pub(crate) fn propose_bytes(committee: &Committee, header: &BlockHeader, refs: &[u8]) -> Vec<u8> {
    signed_proposal_bytes(committee, header.view, header.id(), sha512_256(&[refs]))
}

/// Like [`propose_bytes`], but takes the block id and the hash of the refs.
pub(crate) fn signed_proposal_bytes(committee: &Committee, view: u64, block: BlockId, refs: Hash) -> Vec<u8> {
    let mut writer = committee.signed_bytes(PROPOSE_KIND);
    writer.u64(view).raw(&block.0).raw(&refs.0);
    writer.finish()
}

pub(crate) fn request_bytes(committee: &Committee, wanted: &Wanted) -> Vec<u8> {
    let mut writer = committee.signed_bytes(REQUEST_KIND);
    wanted.encode(&mut writer);
    writer.finish()
}

pub(crate) fn heartbeat_bytes(committee: &Committee, heartbeat: &Heartbeat) -> Vec<u8> {
    let mut writer = committee.signed_bytes(HEARTBEAT_KIND);
    heartbeat.encode_fields(&mut writer);
    writer.finish()
}

/// The bytes that are signed for a guard request. An answer refers to the request by the hash of these bytes.
pub(crate) fn question_bytes(committee: &Committee, request: &GuardRequest) -> Vec<u8> {
    let mut writer = committee.signed_bytes(GUARD_REQUEST_KIND);
    request.encode_fields(&mut writer);
    writer.finish()
}

pub(crate) fn answer_bytes(committee: &Committee, answer: &GuardAnswer) -> Vec<u8> {
    let mut writer = committee.signed_bytes(GUARD_ANSWER_KIND);
    answer.encode_fields(&mut writer);
    writer.finish()
}

fn check_section(section: &Certificate, committee: &Committee) -> Result<(), VerifyError> {
    let mut clusters = section.signers().map(|signer| signer.cluster);
    let is_of_one = clusters.next().is_some_and(|first| clusters.all(|cluster| cluster == first));
    let is_right =
        is_of_one && section.certified().candidate().is_some() && section.epoch() == committee.epoch();
    is_right.then_some(()).ok_or(VerifyError::BrokenSection)
}

fn check_seen(answer: &GuardAnswer) -> Result<(), VerifyError> {
    let signers =
        answer.seen_request.map(|it| it.signer).into_iter().chain(answer.seen_vote.map(|it| it.signer));
    let are_askers = signers.into_iter().all(|signer| signer == answer.asker);
    are_askers.then_some(()).ok_or(VerifyError::MisplacedAnswer)
}

/// Checks that the headers belong to this network and form a chain, and that a certificate or a rollback makes the
/// last one final.
fn check_run(run: &BlockRange, committee: &Committee) -> Result<(), VerifyError> {
    let mut parent: Option<(&BlockHeader, BlockId)> = None;
    for header in &run.headers {
        check_header(header, committee)?;
        let follows = |(before, id): (&BlockHeader, BlockId)| {
            header.parent == id
                && before.height.checked_add(1) == Some(header.height)
                && before.view < header.view
                && !before.is_boundary()
        };
        if parent.is_some_and(|parent| !follows(parent)) {
            return Err(VerifyError::BrokenRun);
        }
        let id = header.id();
        if committee.lineage().agreed(header.height).is_some_and(|agreed| agreed != id) {
            return Err(VerifyError::BrokenRun);
        }
        parent = Some((header, id));
    }
    let is_final = parent.is_some_and(|(last, _)| match &run.certificate {
        Some(certificate) => certificate.finalizes(last),
        None => committee.lineage().needs_no_certificate(last),
    });
    is_final.then_some(()).ok_or(VerifyError::BrokenRun)
}

/// Checks a header, which may predate a rollback. It must have the network id that was in effect at its height.
fn check_header(header: &BlockHeader, committee: &Committee) -> Result<(), VerifyError> {
    let is_ours = header.network_id == committee.lineage().of_height(header.height)
        && header.epoch == committee.epoch()
        && header.cfg_hash == committee.cfg_hash();
    if !is_ours {
        return Err(VerifyError::ForeignHeader);
    }
    let proposer = header.proposer;
    let view = header.view;
    if view == 0 || committee.leader(view) != proposer {
        return Err(VerifyError::NotLeader { proposer, view });
    }
    Ok(())
}

/// Checks that the parent certificate is for the block's parent, and that the nullifications are for earlier views.
fn check_places(propose: &Propose) -> Result<(), VerifyError> {
    let header = &propose.header;
    let is_about_parent = |certificate: &Certificate| {
        let candidate = certificate.certified().candidate();
        candidate.is_some_and(|it| {
            it.block == header.parent
                && it.height.checked_add(1) == Some(header.height)
                && it.view < header.view
        })
    };
    let nullifies_before = |certificate: &Certificate| matches!(certificate.certified(), Certified::Nullification { view } if view < header.view);
    let is_right =
        propose.parent.iter().all(is_about_parent) && propose.nullifications.iter().all(nullifies_before);
    is_right.then_some(()).ok_or(VerifyError::MisplacedCertificate)
}
