//! Why a proof is refused.

use dgt_api_types::RootKind;
use ledger_types::{NetworkId, ValidatorId};
use txfamilies::container::LookupError;

use super::check::PathError;
use super::unvoted::Unvoted;

pub(super) type Result<T, E = ProofError> = std::result::Result<T, E>;

/// Why a proof does not prove its claim.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum ProofError {
    /// A part of the proof cannot be decoded.
    #[error("invalid {part}: {cause}")]
    Malformed { part: &'static str, cause: String },
    #[error("the node reports that network {0} was rolled back: get the new network id from a member")]
    RolledBack(NetworkId),
    #[error("the node belongs to network {found}, not {trusted}")]
    OtherNetworkFile { found: NetworkId, trusted: NetworkId },

    #[error("invalid proof of epoch {number}: {cause}")]
    Epoch { number: u64, cause: Box<ProofError> },
    #[error("the block does not name this committee")]
    UnnamedCommittee,
    #[error("the block begins epoch {0}")]
    OtherEpoch(u64),
    /// [`Anchor::follow`](super::Anchor::follow) can supply the missing epochs.
    #[error("the block is in epoch {epoch}, but the proof of epoch {missing} is missing")]
    MissingEpoch { epoch: u64, missing: u64 },
    #[error("the node sent no proof of epoch {0}")]
    WithheldEpoch(u64),

    #[error("the private values do not match the row's commitment")]
    OtherBody,

    #[error("there are no headers")]
    NoHeaders,
    #[error("the headers are not consecutive")]
    NotConsecutive,
    #[error("the block belongs to another network, or was rolled back")]
    OtherNetwork,
    #[error("the block is not the one that the members agreed on in a rollback")]
    NotAgreed,
    #[error("the block belongs to another committee")]
    OtherCommittee,
    #[error("block {height} is outside epoch {epoch}")]
    OutsideEpoch { height: u64, epoch: u64 },
    /// The proof may be valid: call [`Anchor::trust_block_0`](super::Anchor::trust_block_0).
    #[error(
        "the proof is about block 0 and cannot be verified, because the trusted id of block 0 was not given"
    )]
    NeedsBlock0,
    #[error("this is not block 0 of the network file")]
    OtherBlock0,

    /// See [`Anchor::accept_unvoted`](super::Anchor::accept_unvoted). The text leaves out the id, because whoever copies
    /// the id from there has confirmed nothing.
    #[error(
        "{0}. This rests only on a rollback record in the network file. If members that you already trust confirm the \
         relaunch, give accept_unvoted the network id that they name"
    )]
    Unvoted(Box<Unvoted>),

    #[error("there is no certificate")]
    NoCertificate,
    #[error("invalid certificate: the certificate is for epoch {found}, expected epoch {expected}")]
    CertificateEpoch { found: u64, expected: u64 },
    #[error("invalid certificate: {0} is not in the committee")]
    UnknownSigner(ValidatorId),
    #[error("invalid certificate: the signers are not a quorum")]
    NoQuorum,
    #[error("invalid certificate: the signature of {0} does not verify")]
    BadSignature(ValidatorId),
    #[error("the certificate is not a finalization")]
    NotFinalization,
    #[error("the certificate belongs to another block")]
    OtherBlock,

    /// The proof does not lead to the root in the block's header.
    #[error(transparent)]
    Path(#[from] PathError),
    /// A transaction's proof was given for a receipt's, or the reverse.
    #[error("expected a proof under {0}")]
    OtherList(RootKind),
    #[error("the proof belongs to another transaction")]
    OtherTransaction,
    #[error("invalid proof of the receipt: {0}")]
    Receipt(Box<ProofError>),
    #[error("the receipt belongs to another transaction")]
    OtherReceipt,
    /// `Anchor::verify_transaction` and `Anchor::verify_receipt` prove the approval itself.
    #[error(
        "the proof does not show that the order was executed: it is only approval {approvals} of {needed}"
    )]
    MereApproval { approvals: usize, needed: usize },
    #[error("the proof belongs to another container or key")]
    OtherRow,
    #[error("the response field `{0}` does not match the proof")]
    OtherField(&'static str),
    /// The name, the key or a stored value of a row is invalid.
    #[error(transparent)]
    Lookup(#[from] LookupError),
}

impl ProofError {
    pub(super) fn malformed(part: &'static str, cause: &dyn std::error::Error) -> Self {
        Self::Malformed { part, cause: cause.to_string() }
    }
}

pub(crate) fn ensure(holds: bool, otherwise: ProofError) -> Result<()> {
    if holds { Ok(()) } else { Err(otherwise) }
}
