//! The actions that a core asks the shell to perform.

use bytes::Bytes;
use ledger_types::certificate::Certificate;
use ledger_types::{BlockHeader, BlockId, ValidatorId};

use crate::journal::PersistId;
use crate::message::Message;
use crate::record::Change;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Recipients {
    /// Every validator except this one.
    Others,
    /// One validator, never this one.
    One(ValidatorId),
}

/// One action. The shell starts effects in the given order, and need not wait for one to finish unless its
/// description says so.
#[derive(Clone, Debug)]
pub enum Effect {
    /// This node leads the view: build a block on the parent, execute it, and answer with `ProposalBuilt` or
    /// `NothingToPropose`. Each `BuildProposal` replaces an earlier one that is still unanswered.
    BuildProposal {
        /// The view to write into the header.
        view: u64,
        /// The committed head, or a block above it that was checked or built here.
        parent: BlockId,
        height: u64,
        /// The new block's time, in milliseconds since 1970.
        time_ms: u64,
        /// Whether to build a block without entries if no batch is pending. Such a block serves to make the parent
        /// final.
        allow_empty: bool,
    },
    /// Assemble a peer's block from the pool and answer `ProposalAssembled` or `ProposalMissing`. Then execute it on
    /// its parent, which was checked before, and answer `ProposalChecked`.
    CheckProposal {
        header: BlockHeader,
        /// The proposer's references to the entries.
        refs: Bytes,
        /// Entries from a peer that were missing in the pool; empty at first. Unverified and opaque to the core.
        entries: Bytes,
    },
    /// Execute a block whose body was restored or came from a peer. Answer `ProposalChecked`, or `ProposalMissing` if
    /// the body does not match the header.
    CheckStored {
        header: BlockHeader,
        /// The encoded block.
        body: Bytes,
    },
    /// Answer a peer's request with an ENTRIES message if the block is executed or committed here.
    SendEntries {
        to: ValidatorId,
        block: BlockId,
        /// The indices of the entries, ascending. They may lie beyond the end of the block.
        indices: Vec<u32>,
    },
    /// Answer a peer's request with a RUN message from the block store: the committed blocks from a height up
    /// to one that has its own finalization, with as many bodies as fit.
    SendRun {
        to: ValidatorId,
        /// The first height. It may lie beyond the head.
        from_height: u64,
    },
    /// Write these changes in one transaction, sync it, then answer `Persisted`. Several may be outstanding, and one
    /// sync may serve all of them, but they are written and answered in order. If one fails, stop the process:
    /// nothing that depends on it has been sent.
    Persist {
        /// The number to return in `Persisted`, counted from 1 at each start.
        id: PersistId,
        /// At least one change.
        changes: Vec<Change>,
    },
    /// Send a message. Every record that it depends on is already durable.
    Send { to: Recipients, message: Message },
    /// Make this block the committed head. It is final, its finalization is durable, and it was built or checked here.
    /// Commits come in height order without gaps. A restart repeats them for the blocks above the restored head.
    ///
    /// A boundary is the last commit of this core: sync it, then restore a new core on it (SPEC 3.16 E4).
    Commit {
        block: BlockId,
        header: BlockHeader,
        /// The finalization of the block or of its nearest descendant that has one. `None` if the block is final only
        /// by the members' agreement on a rollback.
        certificate: Option<Certificate>,
    },
    /// The block can never become final: discard the results of its execution.
    Abandon { block: BlockId },
    /// A view begins. `Core::status` has the details.
    EnterView { view: u64, leader: ValidatorId },
    /// Stop the node for inspection: its data contradicts a certificate. No effects follow.
    Halt {
        /// Describes the contradiction to the operator.
        reason: String,
        /// The certificates that prove it.
        certificates: Vec<Certificate>,
    },
}
