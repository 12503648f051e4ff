//! The messages between validators. SPEC 3.4 defines their encodings.
//!
//! [`Message::decode`] turns bytes into a [`Message`], and [`Message::verify`] turns that into a [`VerifiedMessage`].
//! A core accepts nothing else, so the signer of a message is always authentic.

mod codec;
mod frame;
mod verify;

use bytes::Bytes;
use ledger_types::certificate::{Candidate, Certificate, Statement};
use ledger_types::{BlockHeader, BlockId, Hash, Signature, ValidatorId};

use crate::guard::Incarnation;

pub use codec::MESSAGE_BYTES;
pub use frame::{Frame, Route};
pub use verify::{VerifiedMessage, VerifyError};
pub(crate) use verify::{
    answer_bytes, heartbeat_bytes, propose_bytes, question_bytes, request_bytes, signed_proposal_bytes,
};

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Message {
    /// A leader's block.
    Propose(Box<Propose>),
    Vote(Vote),
    /// Proves the outcome of a view. Any validator may send it.
    Certificate(Certificate),
    Request(Request),
    /// Answers [`Wanted::Entries`]. Any validator may send it, because the header proves the entries.
    Entries(Entries),
    /// Answers [`Wanted::Blocks`]. Any validator may send it.
    Run(Box<BlockRange>),
    Heartbeat(Heartbeat),
    /// A starting node asks its peers about its own vote history.
    GuardRequest(GuardRequest),
    /// Answers a [`GuardRequest`].
    GuardAnswer(Box<GuardAnswer>),
}

/// A leader's proposal, without the block's entries.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Propose {
    /// The block's header. Its proposer is the signer of this message.
    pub header: BlockHeader,
    /// What peers need to assemble the entries. Opaque to the core, at most [`ledger_types::limits::BLOCK_BYTES`].
    pub refs: Bytes,
    /// The notarization or finalization of the parent; `None` if the parent begins the epoch.
    pub parent: Option<Certificate>,
    /// Nullifications for the views between the parent's view and the proposal's. Any that do not fit are sent ahead of
    /// the PROPOSE.
    pub nullifications: Vec<Certificate>,
    /// The leader's signature over the view, the block id and the hash of `refs`. The certificates have signatures of
    /// their own.
    pub signature: Signature,
}

impl Propose {
    pub fn candidate(&self) -> Candidate {
        Candidate { view: self.header.view, height: self.header.height, block: self.header.id() }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Vote {
    pub signer: ValidatorId,
    pub statement: Statement,
    pub signature: Signature,
}

/// A signed request. The answers are messages of other kinds.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Request {
    pub signer: ValidatorId,
    pub wanted: Wanted,
    pub signature: Signature,
}

/// What a request asks for.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Wanted {
    /// The PROPOSE of a block that is known from a certificate.
    Proposal { block: BlockId },
    /// Certificates for these views. A peer that has none may sign a NULLIFY instead.
    Range {
        from_view: u64,
        /// The last view, inclusive. Must be at least `from_view`.
        to_view: u64,
    },
    /// Entries of a proposed block.
    Entries {
        block: BlockId,
        /// Indices in the block, ascending; at least one.
        indices: Vec<u32>,
    },
    /// Final blocks, starting at `from_height`.
    Blocks { from_height: u64 },
}

/// Entries of a proposed block.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Entries {
    pub block: BlockId,
    /// Opaque to the core, at most [`ledger_types::limits::BLOCK_BYTES`].
    pub entries: Bytes,
}

/// A chain of final blocks. The finalization of the last block proves them all. A chain that ends at the origin needs
/// no finalization (SPEC 3.15).
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BlockRange {
    /// The headers in height order, 1 to [`RUN_HEADERS`].
    pub headers: Vec<BlockHeader>,
    /// The encoded blocks for a prefix of `headers`, 1 to [`RUN_BODIES`]. Opaque to the core.
    pub bodies: Vec<Bytes>,
    /// The finalization of the last header's block; `None` if that block is the origin.
    pub certificate: Option<Certificate>,
}

/// The maximum number of headers in one [`BlockRange`].
pub const RUN_HEADERS: usize = 1_024;
/// The maximum number of bodies in one [`BlockRange`]. If they are large, fewer are sent, but at least one.
pub const RUN_BODIES: usize = 64;

/// Every validator sends a heartbeat once a second. Heartbeats reveal unreachable and lagging validators and are used
/// for monitoring. They never affect which blocks become final.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Heartbeat {
    pub signer: ValidatorId,
    pub view: u64,
    /// The highest view whose finalization the signer holds.
    pub final_view: u64,
    /// The height of the signer's newest decided block.
    pub final_height: u64,
    /// The signer's clock, in milliseconds since 1970.
    pub wall_ms: u64,
    pub signature: Signature,
}

/// Sent by a node before it starts voting (SPEC 3.10). It asks each peer for two things: the sender's latest signed
/// statements, which the sender's own store may lack, and the highest view in which the peer has signed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct GuardRequest {
    pub signer: ValidatorId,
    /// The incarnation that the signer's store contained at startup.
    pub previous: Option<Incarnation>,
    /// The signer's current incarnation.
    pub current: Incarnation,
    /// The signer's clock when it began sending this request, in milliseconds since 1970. Together with the
    /// incarnation, it prevents answers to earlier requests from being accepted.
    pub asked_ms: u64,
    pub signature: Signature,
}

/// What a peer knows about the sender of a guard request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct GuardAnswer {
    pub signer: ValidatorId,
    pub asker: ValidatorId,
    /// The hash of the guard request that is being answered.
    pub question: Hash,
    /// Whether the signer votes.
    pub standing: AnswerStanding,
    /// The highest view that the signer has signed in, is forbidden to sign in, or holds a finalization for.
    pub mark: u64,
    /// A certificate of view `mark - 2` or later, as evidence for `mark`. Not needed if `mark` is at most 2.
    pub proof: Option<Certificate>,
    /// Of the asker's guard requests that the signer has seen, the one with the highest incarnation.
    pub seen_request: Option<GuardRequest>,
    /// Of the asker's votes that the signer has seen, the one with the highest view.
    pub seen_vote: Option<Vote>,
    /// The signature over `signer`, `asker`, `question`, `standing` and `mark`. The other fields have signatures of
    /// their own.
    pub signature: Signature,
}

/// Whether the sender of a guard answer is itself voting.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(u8)]
pub enum AnswerStanding {
    /// The sender has just started and is still waiting for answers from its peers.
    Asking = 1,
    /// The sender lost vote history, or must assume that it did.
    Guarded = 2,
    /// The sender is voting.
    Voting = 3,
}
