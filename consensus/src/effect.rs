//! The actions that a core asks the shell to perform.

use bytes::Bytes;
use ledger_types::certificate::Certificate;
use ledger_types::{BlockHeader, BlockId, ValidatorId};

use crate::journal::PersistId;
use crate::message::{Message, RunRequest};
use crate::record::Change;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Recipients {
    /// Every validator except this one.
    Others,
    /// A single validator other than this node.
    One(ValidatorId),
    /// Every validator of a cluster, except this one.
    Cluster(u16),
}

impl Recipients {
    /// Whether a validator other than the sender is among them.
    pub fn contains(self, peer: ValidatorId) -> bool {
        match self {
            Self::Others => true,
            Self::One(one) => one == peer,
            Self::Cluster(cluster) => cluster == peer.cluster,
        }
    }
}

/// How a proposed block is executed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Scrutiny {
    /// The block is not certified. Confirm every entry, which needs the rejected batches too.
    Check,
    /// The block or a descendant is certified, so an honest node has checked it. Take its rejections unchecked. This
    /// needs only what the block itself contains.
    Replay,
}

/// One action. The shell starts effects in the given order. It need not wait for an effect to finish, unless the
/// effect's documentation says so.
#[derive(Clone, Debug)]
pub enum Effect {
    /// This node leads the view. Build a block on the parent, execute it, and answer with `ProposalBuilt` or
    /// `NothingToPropose`. A new `BuildProposal` supersedes any earlier one that is still unanswered.
    BuildProposal {
        /// The view to write into the header.
        view: u64,
        /// The committed head, or a block above it that this node has checked or built.
        parent: BlockId,
        height: u64,
        /// The new block's time, in milliseconds since 1970.
        time_ms: u64,
        /// Whether to build an empty block if no batch is pending. The purpose of an empty block is to make the
        /// views before it final.
        allow_empty: bool,
        /// How many views since the head's gave no block, although their leaders are reachable.
        lost_views: u64,
    },
    /// Assemble a peer's block from the pool and execute it on its parent, which is executed already. Answer with
    /// `ProposalExecuted`, `ProposalMissing` or `ProposalFailed`.
    CheckProposal {
        header: BlockHeader,
        scrutiny: Scrutiny,
        /// The proposer's references to the entries.
        refs: Bytes,
        /// Entries that the pool lacked and a peer has supplied; empty on the first attempt. Unverified and opaque to
        /// the core.
        entries: Bytes,
    },
    /// Execute a block whose body came from the vote store or from a peer. Answer with `ProposalChecked`, or with
    /// `ProposalMissing` if the body does not match the header, or is compact and names a batch that the pool lacks.
    CheckStored {
        header: BlockHeader,
        /// The encoded block.
        body: Bytes,
    },
    /// Answer a peer's request with an ENTRIES message if this node has executed or committed the block.
    SendEntries {
        to: ValidatorId,
        block: BlockId,
        /// The indices of the entries, ascending. They may be out of range.
        indices: Vec<u32>,
    },
    /// Answer a peer's request with a RUN message built from the block store. The run ends at a committed
    /// block that has its own finalization, and includes as many of the wanted bodies as fit. The first height may be
    /// above the committed head.
    SendRun { to: ValidatorId, wanted: RunRequest },
    /// Send a FETCH for `count` blocks, with an inventory of the pool's batches that they may contain.
    Fetch { to: ValidatorId, from_height: u64, count: usize },
    /// Write these changes in one transaction, sync it, then answer `Persisted`. Several `Persist`s may be outstanding
    /// and may share one sync, but they must be written and answered in order. If one fails, stop the process; nothing
    /// that depends on it has been sent.
    Persist {
        /// The id to return in `Persisted`. Numbering restarts at 1 whenever the core starts.
        id: PersistId,
        /// The changes to persist. Never empty.
        changes: Vec<Change>,
    },
    /// Send a message. Every record that it depends on is already durable.
    Send { to: Recipients, message: Message },
    /// Make this block the committed head. It is final, its finalization is durable, and this node has built or checked
    /// it. Commits come in height order without gaps. After a restart, they are repeated for the blocks above the
    /// restored head.
    ///
    /// A boundary is the last block that this core commits. Sync it, then restore a new core with the boundary as its
    /// head (SPEC 3.16 E4).
    Commit {
        block: BlockId,
        header: BlockHeader,
        /// The block's own finalization, or else the finalization of the nearest descendant that has one. `None` if the
        /// block is final only because the members agreed on a rollback.
        certificate: Option<Certificate>,
    },
    /// The block can never become final: discard the results of its execution.
    Abandon { block: BlockId },
    /// This node has left the view, and its block is not certified as far as it knows. Building or checking a block of
    /// this view or an earlier one may stop; replaying may not.
    ViewFailed { view: u64 },
    /// Answers `Confirm`. The block is decided, but its `Commit` may still be to come.
    Confirmed { number: u64, height: u64 },
    /// A view begins. `Core::status` has the details.
    EnterView { view: u64, leader: ValidatorId },
    /// Stop the node so that an operator can inspect it: its data contradicts a certificate. No further effects follow.
    Halt {
        /// A description of the contradiction, intended for the operator.
        reason: String,
        /// The certificates that prove the contradiction.
        certificates: Vec<Certificate>,
    },
}
