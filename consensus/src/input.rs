//! The events that drive a core.

use bytes::Bytes;
use ledger_types::{BlockHeader, BlockId, ValidatorId};

use crate::journal::PersistId;
use crate::message::VerifiedMessage;
use crate::params::Timing;

/// The shell's clocks at the moment of an input.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Now {
    /// A clock that never goes backwards. Drives the timers.
    pub monotonic_ms: u64,
    /// This node's clock, in milliseconds since 1970. Only compared with the times of proposals.
    pub wall_ms: u64,
}

/// One event. [`Core::handle`](crate::Core::handle) returns all effects that result from it.
#[allow(clippy::large_enum_variant, reason = "an input is moved once, never kept")]
#[derive(Clone, Debug)]
pub enum Input {
    /// The pool changed. Send this input again whenever a batch arrives that the last proposal did not include.
    Pending {
        /// The monotonic arrival time of the oldest pending batch, or `None` if there is none. A batch is pending if
        /// it is valid on the committed head and not final yet.
        since_ms: Option<u64>,
    },
    /// Answers `BuildProposal`: the block is built and executed.
    ProposalBuilt {
        /// The view from `BuildProposal`.
        view: u64,
        /// Its view, parent, height and time must be those of `BuildProposal`.
        header: BlockHeader,
        /// What peers need to assemble the block from their pools; opaque to the core.
        refs: Bytes,
        /// The encoded block; opaque to the core.
        body: Bytes,
    },
    /// Answers `BuildProposal`: the pool has no batch for that parent. The leader waits for the next `Pending` with a
    /// batch, or until the tip has gone too long without becoming final.
    NothingToPropose {
        /// The view from `BuildProposal`.
        view: u64,
    },
    /// First answer to `CheckProposal`: all entries are available, and their root matches the header.
    ProposalAssembled {
        block: BlockId,
        /// The encoded block; opaque to the core.
        body: Bytes,
    },
    /// Replaces `ProposalAssembled` when entries are missing or the given ones do not match the header. The block may
    /// still be valid with entries from another peer.
    ProposalMissing {
        block: BlockId,
        /// The indices of the missing entries, ascending. Empty if the refs or the body cannot belong to this header.
        missing: Vec<u32>,
    },
    /// Second answer to `CheckProposal`, and the answer to `CheckStored`: the block was executed on its parent.
    ProposalChecked {
        block: BlockId,
        /// Whether all roots match the header and the entries satisfy the rules.
        valid: bool,
    },
    /// A message from a peer, with verified signatures.
    Message {
        /// The peer that delivered it, authenticated by the link. Other validators may have signed it.
        from: ValidatorId,
        message: VerifiedMessage,
    },
    /// Confirms that this `Persist` and all earlier ones are durable. Confirmations must arrive in order.
    Persisted(PersistId),
    /// The block store is synced up to this height, so the vote store's copies of those blocks can be deleted.
    BlockDurable { height: u64 },
    /// The members changed the delay estimates.
    Timing(Timing),
    /// The peers whose links are up when a running node enters an epoch. Without this input, the new core would
    /// consider all peers unreachable at first.
    Reachable(Vec<ValidatorId>),
    /// Time has passed. Send this input when `next_deadline` is reached.
    Tick,
}
