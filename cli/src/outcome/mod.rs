//! What a command that writes to the ledger reports to its caller: one outcome, from which the exit code and the object of
//! `-F json` follow.
//!
//! The client [logs](batch_log) each batch that it posts, and most outcomes follow from those batches. A command
//! returns a [`Report`] with only what no batch shows, such as that a committed approval has paid nothing yet.

mod conclusion;
pub(super) mod interruption;
mod invocation;
mod report;

use std::sync::LazyLock;

use dgt_client::api::RejectionCode;
use dgt_client::{BatchLog, Delivery};
use serde::Serialize;

pub(super) use self::conclusion::Conclusion;
pub(super) use self::invocation::{Invocation, with_outcome_flags};
pub(super) use self::report::{Report, WithReport, refusal};

/// Like the signals that may end it, the log belongs to the whole process.
static BATCH_LOG: LazyLock<BatchLog> = LazyLock::new(BatchLog::default);

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Outcome {
    Committed,
    /// The signer's approval or vote counts, but others must add theirs.
    AwaitingApproval,
    /// An earlier run has done it.
    AlreadyDone,
    /// There was nothing to post.
    Unchanged,
    /// A node has accepted it, and the command has not waited for its verdict.
    Pending,
    Rejected,
    /// The command or a node has turned it away before it reached a block.
    Refused,
    /// No node has responded, or taken anything.
    Unreachable,
    /// Only a part of the effect holds.
    Incomplete,
    /// It may have been committed, or may still be.
    Unknown,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum RefusalCode {
    /// The command line is wrong, or lacks a flag that the message names.
    Usage,
    Strict,
    /// A person has declined a prompt.
    Cancelled,
    Interrupted,
    /// The node may take it later.
    NodeBusy,
    Node,
    /// The command's own check, of its arguments, its files or the ledger.
    Invalid,
    /// Another request has used the idempotency key.
    KeyUsed,
    KeyCancelled,
    /// The idempotency key or the transfer id is used, perhaps by the same request.
    NotComparable,
    /// The transfer id is sealed, and the ledger does not show what it has paid.
    Sealed,
    /// The idempotency key that was to be cancelled is used.
    TooLate,
    /// No node belongs to the pinned network.
    OtherNetwork,
}

pub(crate) fn batch_log() -> &'static BatchLog {
    &BATCH_LOG
}

/// Why the command's newest batch was rejected, if it was.
pub(crate) fn last_rejection() -> Option<RejectionCode> {
    match BATCH_LOG.batches().last()?.delivery {
        Delivery::Rejected { code, .. } => Some(code),
        _ => None,
    }
}

/// Whether a batch of this command may still be committed.
pub(crate) fn has_open_batch() -> bool {
    BATCH_LOG.batches().iter().any(|batch| batch.delivery.is_open())
}

/// Whether a batch of this command is committed, or may still be.
pub(crate) fn may_have_effect() -> bool {
    BATCH_LOG.batches().iter().any(|batch| batch.delivery.is_open() || batch.delivery == Delivery::Committed)
}

/// Whether a node has accepted each batch. After `--wait 0`, the client's unknown outcome is then a success.
pub(crate) fn is_all_accepted() -> bool {
    let batches = BATCH_LOG.batches();
    !batches.is_empty() && batches.iter().all(|batch| matches!(batch.delivery, Delivery::Waiting(..)))
}
