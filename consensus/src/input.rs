//! The events that drive a core.

use bytes::Bytes;
use ledger_types::{BlockHeader, BlockId, ValidatorId};

use crate::effect::Scrutiny;
use crate::journal::PersistId;
use crate::message::VerifiedMessage;
use crate::params::Timing;

/// The readings of the shell's clocks at the time of an input.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Now {
    /// A clock that never goes backwards. Drives the timers.
    pub monotonic_ms: u64,
    /// This node's wall clock, in milliseconds since 1970. It is used to set and check timestamps.
    pub wall_ms: u64,
}

/// How much the pool holds. It decides only whether a leader lingers (SPEC 3.20).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct PoolLoad {
    /// The batches that may go into a block. They count until a block with them is committed.
    pub batches: usize,
    /// The size of those batches. If there are many hundreds, the size of some of them is enough.
    pub bytes: usize,
    /// The blocks up to this height have left the pool.
    pub height: u64,
}

/// An event for the core to handle. [`Core::handle`](crate::Core::handle) returns all effects that result from it.
#[allow(clippy::large_enum_variant, reason = "an input is moved once, never kept")]
#[derive(Clone, Debug)]
pub enum Input {
    /// The pool changed. Send this input again for each newly arrived batch that is not in the last proposal.
    Pending {
        /// When the oldest pending batch arrived, on the monotonic clock. `None` if no batch is pending. A batch is
        /// pending if it is not final yet and is valid in the state of the committed head.
        since_ms: Option<u64>,
    },
    /// Send it before each `Pending`. Without it, this node never lingers.
    Pool(PoolLoad),
    /// The response to `BuildProposal`: the block has been built and executed.
    ProposalBuilt {
        /// The view from `BuildProposal`.
        view: u64,
        /// The block's header. Its view, parent, height and time must match those in `BuildProposal`.
        header: BlockHeader,
        /// References to the block's entries. Peers use them to assemble the block from their pools. Opaque to the
        /// core.
        refs: Bytes,
        /// The encoded block; opaque to the core.
        body: Bytes,
    },
    /// Answers `BuildProposal`: the pool has no batch to put in a block on the given parent. The leader tries again
    /// when a `Pending` input reports a batch, or when the tip has gone too long without becoming final.
    NothingToPropose {
        /// The view from `BuildProposal`.
        view: u64,
    },
    /// Answers `CheckProposal`: the block was executed, its entries satisfy the rules, and all roots match the header.
    ProposalExecuted {
        block: BlockId,
        /// The encoded block; opaque to the core.
        body: Bytes,
    },
    /// Answers `CheckProposal` if entries are missing, or if the supplied entries do not match the header.
    /// The block may still prove valid with entries from another peer.
    ProposalMissing {
        block: BlockId,
        /// The indices of the missing entries, ascending. Empty if the refs or the body cannot belong to this header.
        missing: Vec<u32>,
    },
    /// Answers `CheckProposal` in all other cases. A failed check proves nothing; a failed replay makes the block
    /// invalid.
    ProposalFailed {
        block: BlockId,
        /// That of the `CheckProposal`. The block may have been certified since.
        scrutiny: Scrutiny,
    },
    /// Answers `CheckStored`: the block was executed on its parent.
    ProposalChecked {
        block: BlockId,
        /// Whether all roots match the header and the entries satisfy the rules.
        valid: bool,
    },
    /// Building or executing a block took this long, whether or not it was completed. Send it before the answer.
    /// Leave out the waits for processors: [`Timing::processor_ms`] allows for those.
    ExecutionTook { ms: u64 },
    /// A message from a peer, with verified signatures.
    Message {
        /// The peer that delivered the message, as authenticated by the link. It need not be the message's signer.
        from: ValidatorId,
        message: VerifiedMessage,
    },
    /// Confirms that this `Persist` and all earlier ones are durable. Confirmations must arrive in order.
    Persisted(PersistId),
    /// The block store is synced up to this height, so the vote store's copies of those blocks can be deleted.
    BlockDurable { height: u64 },
    /// The members have changed the network's timing settings.
    Timing(Timing),
    /// The peers whose links are up when a running node enters an epoch. Without this input, the new core would
    /// consider all peers unreachable at first.
    Reachable(Vec<ValidatorId>),
    /// A long answer is arriving from each of these peers. Send it ahead of other inputs while that holds for any of
    /// [`Core::awaited`](crate::Core::awaited).
    Answering(Vec<ValidatorId>),
    /// Asks for a height that covers every block which is final now, in place of any earlier such input. The answer is
    /// `Confirmed`. If the epoch ends first, ask the next core.
    Confirm {
        /// Must never have been used before, also not before a restart.
        number: u64,
    },
    /// Time has passed. Send this input when `next_deadline` is reached.
    Tick,
}
