//! Proof that a validator is faulty: two signed statements that conflict. An honest node never signs both. The proof
//! contains only the signed statements, so every node reaches the same verdict.

use ledger_types::certificate::Statement;
use ledger_types::codec::{CodecError, Decoder, Encoder};
use ledger_types::hash::sha512_256;
use ledger_types::{BlockId, Hash, Signature, ValidatorId};

use crate::committee::Committee;
use crate::crypto::Verifier;
use crate::message::{Propose, Vote, signed_proposal_bytes};

/// Two conflicting statements signed by one validator.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Evidence {
    Votes([Vote; 2]),
    /// Two proposals in one view.
    Proposals {
        proposer: ValidatorId,
        view: u64,
        signed: [SignedProposal; 2],
    },
}

/// The signed fields of a proposal, and the signature.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct SignedProposal {
    pub block: BlockId,
    pub refs: Hash,
    pub signature: Signature,
}

impl Evidence {
    /// Returns evidence if the two votes conflict and have the same signer.
    pub fn votes(first: Vote, second: Vote) -> Option<Self> {
        let excludes = first.signer == second.signer
            && (are_exclusive(&first.statement, &second.statement)
                || are_exclusive(&second.statement, &first.statement));
        excludes.then_some(Self::Votes([first, second]))
    }

    /// Returns evidence if the proposals differ but have the same proposer and view.
    pub fn proposals(first: &Propose, second: &Propose) -> Option<Self> {
        let proposer = first.header.proposer;
        let view = first.header.view;
        let signed = [SignedProposal::of(first), SignedProposal::of(second)];
        let is_evidence = (second.header.proposer, second.header.view) == (proposer, view) && differ(&signed);
        is_evidence.then_some(Self::Proposals { proposer, view, signed })
    }

    /// The faulty validator.
    pub fn offender(&self) -> ValidatorId {
        match self {
            Self::Votes([first, _]) => first.signer,
            Self::Proposals { proposer, .. } => *proposer,
        }
    }

    /// The view of the first of the two conflicting statements.
    pub fn view(&self) -> u64 {
        match self {
            Self::Votes([first, _]) => first.statement.view(),
            Self::Proposals { view, .. } => *view,
        }
    }

    /// Whether both signatures are valid.
    pub fn is_true(&self, committee: &Committee, verifier: &dyn Verifier) -> bool {
        let Some(key) = committee.vote_key(self.offender()) else { return false };
        match self {
            Self::Votes(votes) => votes.iter().all(|vote| {
                verifier.verify(key, &committee.statement_bytes(&vote.statement), &vote.signature)
            }),
            Self::Proposals { view, signed, .. } => signed.iter().all(|it| {
                let bytes = signed_proposal_bytes(committee, *view, it.block, it.refs);
                verifier.verify(key, &bytes, &it.signature)
            }),
        }
    }

    /// Encodes the evidence as a kind (u8) followed by its fields. Kind 1 consists of two votes. Kind 2 consists of the
    /// proposer's cluster (u16) and node (u16), the view (u64), and two proposals. Each proposal consists of the block
    /// id (64 bytes), the hash of the refs (32 bytes) and the signature (64 bytes).
    pub fn encode(&self, writer: &mut Encoder) {
        match self {
            Self::Votes(votes) => {
                writer.u8(1);
                votes.iter().for_each(|vote| vote.encode(writer));
            }
            Self::Proposals { proposer, view, signed } => {
                writer.u8(2).u16(proposer.cluster).u16(proposer.node).u64(*view);
                for it in signed {
                    writer.raw(&it.block.0).raw(&it.refs.0).raw(&it.signature.0);
                }
            }
        }
    }

    pub fn decode(reader: &mut Decoder) -> Result<Self, CodecError> {
        let evidence = match reader.u8("evidence kind")? {
            1 => Self::votes(Vote::decode(reader)?, Vote::decode(reader)?),
            2 => {
                let proposer = ValidatorId { cluster: reader.u16("cluster")?, node: reader.u16("node")? };
                let view = reader.u64("view")?;
                let signed = [SignedProposal::decode(reader)?, SignedProposal::decode(reader)?];
                differ(&signed).then_some(Self::Proposals { proposer, view, signed })
            }
            _ => None,
        };
        match evidence {
            Some(evidence) => Ok(evidence),
            None => reader.bad("evidence"),
        }
    }
}

impl SignedProposal {
    fn of(propose: &Propose) -> Self {
        Self { block: propose.header.id(), refs: sha512_256(&[&propose.refs]), signature: propose.signature }
    }

    fn decode(reader: &mut Decoder) -> Result<Self, CodecError> {
        Ok(Self {
            block: BlockId(reader.array("block")?),
            refs: Hash(reader.array("refs")?),
            signature: Signature(reader.array("signature")?),
        })
    }
}

fn differ([first, second]: &[SignedProposal; 2]) -> bool {
    (first.block, first.refs) != (second.block, second.refs)
}

fn are_exclusive(first: &Statement, second: &Statement) -> bool {
    match (first, second) {
        // A validator signs at most one NOTARIZE per view (SPEC 3.5 V1) and at most one FINALIZE (this follows from
        // V3).
        (Statement::Notarize(one), Statement::Notarize(other))
        | (Statement::Finalize(one), Statement::Finalize(other)) => one.view == other.view && one != other,
        // SPEC 3.5 V3 and V4.
        (Statement::Finalize(one), Statement::Nullify { from_view, view }) => {
            (*from_view..=*view).contains(&one.view)
        }
        _ => false,
    }
}
