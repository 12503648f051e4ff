//! The messages between validators. SPEC 3.4 defines their encodings.
//!
//! [`Message::decode`] turns bytes into a [`Message`], and [`Message::verify`] turns that into a [`VerifiedMessage`]. A
//! core accepts only verified messages, so it can always be sure who signed them.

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
    /// Answers [`Wanted::Entries`]. Any validator may send it, because the entries can be checked against the block's
    /// header.
    Entries(Entries),
    /// Answers [`Wanted::Blocks`] and [`Self::Fetch`]. Any validator may send it.
    Run(Box<BlockRange>),
    Heartbeat(Heartbeat),
    /// A starting node asks its peers about its own vote history.
    GuardRequest(GuardRequest),
    /// Answers a [`GuardRequest`].
    GuardAnswer(Box<GuardAnswer>),
    /// NOTARIZE or FINALIZE votes of one cluster, on their way to the others. They need not be a quorum.
    Section(Certificate),
    /// A leader's block, which the receiver passes on to its cluster.
    Relay(Box<Propose>),
    /// Asks up to which view the receiver may have helped to finalize blocks. Like its answer, it is unsigned, and
    /// counts only between the two ends of a link.
    Ask {
        number: u64,
    },
    /// Answers the [`Self::Ask`] with this number.
    Locked {
        number: u64,
        view: u64,
    },
    /// Asks for a compact run, which [`Self::Run`] answers. It is unsigned, and counts only between the two ends of a
    /// link.
    Fetch(RunRequest),
}

/// A leader's proposal, without the block's entries.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Propose {
    /// The block's header. Its proposer is the signer of this message.
    pub header: BlockHeader,
    /// References to the block's entries, from which peers assemble the block. Opaque to the core, and at most
    /// [`ledger_types::limits::BLOCK_BYTES`] long.
    pub refs: Bytes,
    /// The parent's notarization or finalization. `None` if the parent is the block from which the epoch starts.
    pub parent: Option<Certificate>,
    /// Nullifications for the views between the parent's view and the proposal's. If there are too many to fit, the
    /// rest are sent before the PROPOSE.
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

impl Vote {
    /// The votes that a certificate or a section consists of.
    pub fn all_in(certificate: &Certificate) -> impl Iterator<Item = Self> + '_ {
        certificate.votes().filter_map(|(signer, part)| {
            let statement = certificate.certified().statement(part.from_view)?;
            Some(Self { signer, statement, signature: part.signature })
        })
    }
}

/// A signed request. There is no dedicated response type: the peer replies with ordinary messages.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Request {
    pub signer: ValidatorId,
    pub wanted: Wanted,
    pub signature: Signature,
}

/// What a request asks for.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Wanted {
    /// The PROPOSE of a block that the requester knows only from a certificate.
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
        /// The indices of entries in the block, in ascending order. Never empty.
        indices: Vec<u32>,
    },
    /// Final blocks, starting at `from_height`.
    Blocks { from_height: u64 },
}

/// Which final blocks a node lacks, and which of their batches it may have.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RunRequest {
    pub from_height: u64,
    /// How many bodies are wanted: 1 to [`RUN_BODIES`].
    pub count: usize,
    /// The batches that the bodies need only name. Opaque to the core, and at most [`INVENTORY_BYTES`] long.
    pub inventory: Bytes,
}

impl RunRequest {
    /// What [`Wanted::Blocks`] asks for: as many blocks as fit, with all their batches.
    pub fn whole(from_height: u64) -> Self {
        Self { from_height, count: RUN_BODIES, inventory: Bytes::new() }
    }
}

/// Entries of a proposed block.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Entries {
    pub block: BlockId,
    /// Opaque to the core. The length is at most [`ledger_types::limits::BLOCK_BYTES`].
    pub entries: Bytes,
}

/// A run: a chain of final blocks. The last block's finalization proves that all of them are final. A chain that ends
/// at the origin needs no finalization (SPEC 3.15).
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BlockRange {
    /// The headers in height order. There are 1 to [`RUN_HEADERS`] of them.
    pub headers: Vec<BlockHeader>,
    /// The encoded blocks for a prefix of `headers`. There are 1 to [`RUN_BODIES`] of them. Opaque to the core.
    pub bodies: Vec<Bytes>,
    /// The finalization of the last header's block; `None` if that block is the origin.
    pub certificate: Option<Certificate>,
}

/// The maximum number of headers in one [`BlockRange`].
pub const RUN_HEADERS: usize = 1_024;
/// The maximum number of bodies in one [`BlockRange`]. Fewer are sent if they are large, but always at least one.
pub const RUN_BODIES: usize = 64;
/// The maximum size of a [`RunRequest`]'s inventory.
pub const INVENTORY_BYTES: usize = 256 << 10;

/// Every validator sends a heartbeat every second or two. Heartbeats reveal unreachable and lagging validators and are used
/// for monitoring. They never affect which blocks become final.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Heartbeat {
    pub signer: ValidatorId,
    pub view: u64,
    /// The highest view for which the signer has a finalization.
    pub final_view: u64,
    /// The height of the signer's newest decided block.
    pub final_height: u64,
    /// The signer's clock, in milliseconds since 1970.
    pub wall_ms: u64,
    pub signature: Signature,
}

/// A node sends this request before it starts voting (SPEC 3.10). It asks each peer for two things. The first is the
/// latest statements that the peer has seen from the node, because the node's own store may lack them. The second is
/// the highest view in which the peer itself has signed a statement.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct GuardRequest {
    pub signer: ValidatorId,
    /// The incarnation that the signer's store contained at startup.
    pub previous: Option<Incarnation>,
    /// The signer's current incarnation.
    pub current: Incarnation,
    /// The signer's wall-clock time when it first sent this request, in milliseconds since 1970. The time and the
    /// incarnation make the request unique, so that answers to earlier requests are not accepted.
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
    /// The highest view in which the signer has signed a statement, is forbidden to sign one, or has seen a
    /// finalization.
    pub mark: u64,
    /// Evidence for `mark`: a certificate for view `mark - 2` or later. Not needed if `mark` is at most 2.
    pub proof: Option<Certificate>,
    /// The newest guard request (by incarnation) that the signer has seen from the asking node.
    pub seen_request: Option<GuardRequest>,
    /// The asker's newest vote (by view) that the signer has seen.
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
