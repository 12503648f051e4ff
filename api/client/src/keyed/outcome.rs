//! What a write with an idempotency key reports: the outcome of the request, which is not that of one batch.

use std::convert::Infallible;

use dgt_api_types::{Receipt, RejectionCode};
use ledger_types::{BatchId, TransactionId};
use txfamilies::container::{Identifier, RowError};
use txfamilies::dec::PlaceholderId;

use crate::error::{Error, escaped};
use crate::write_protocol::upgrade_advice;

/// A request has taken effect.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Written {
    /// Whether an earlier attempt had already executed the request.
    pub is_repeat: bool,
    /// For a repeat, the time of the block that has executed the request, in milliseconds since 1970.
    pub first_time_ms: Option<u64>,
    /// The transaction that recorded the key. The request is the rest of its batch.
    pub transaction: TransactionId,
    /// `None` if the node has pruned the batch.
    pub batch: Option<BatchId>,
    /// One for each call, in order. `None` if the node no longer stores the results.
    pub calls: Option<Vec<CallResult>>,
}

/// What a call did.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct CallResult {
    pub contract: String,
    pub receipt: Receipt,
}

impl CallResult {
    /// The contract's first output. The receipt's `data` contains all of them.
    pub fn output(&self) -> Option<&[u8]> {
        self.receipt.data.first().map(|data| &data.0[..])
    }
}

/// The status of an idempotency key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum KeyState {
    /// No write with the key has taken effect so far. One may still be on its way.
    Unused,
    /// No write with the key has taken effect, and none ever will.
    Cancelled,
    Done(Written),
}

/// A key is cancelled.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Cancellation {
    /// Whether the cancellation was found on the ledger after this call's own batch had failed.
    pub is_repeat: bool,
}

/// A text is not an idempotency key.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error(
    "an idempotency key must be 1 to 255 bytes of printable text, in Unicode NFC, and without leading or trailing spaces"
)]
pub struct InvalidKey;

/// Why a write has not taken effect, or is not known to have. `E` is the error of the caller's own function in
/// [`Signer::write_with`](crate::Signer::write_with).
///
/// From [`InvalidStep`](Self::InvalidStep) to [`Rejected`](Self::Rejected), this attempt has had no effect, and the key
/// was unused afterwards. An earlier attempt with an unknown outcome may still commit, until the key is cancelled.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum WriteError<E = Infallible> {
    #[error(transparent)]
    InvalidKey(#[from] InvalidKey),
    /// Nothing was sent, because the key is a text such as `undefined`. It can still be looked up and cancelled.
    #[error(transparent)]
    PlaceholderKey(#[from] PlaceholderId),
    /// Nothing was sent, because the network runs `protocol`, and the `feature` needs the protocol `needed`. All writes
    /// need [`WRITE_PROTOCOL`](crate::WRITE_PROTOCOL).
    #[error("{}", upgrade_advice(*protocol, *needed, feature))]
    Unsupported { protocol: u64, needed: u64, feature: &'static str },
    /// `step` counts from 0.
    #[error("steps[{step}]: {problem}")]
    InvalidStep { step: usize, problem: StepProblem },
    #[error("a write needs at least one step")]
    NoSteps,
    #[error("{0}")]
    Caller(E),
    /// No node has taken the batch, for example because a node has refused it or the key has not signed.
    #[error(transparent)]
    NotSent(#[from] Error),
    /// The ledger has rejected the batch. Without a `batch`, a simulation has shown that it would.
    #[error("rejected: {}", escaped(reason))]
    Rejected { code: RejectionCode, reason: String, batch: Option<BatchId> },
    /// Another request has used the key, with these results. This request was not executed, and never will be.
    #[error("the idempotency key was used for a different request, in the transaction {}", .0.transaction)]
    KeyUsed(Box<Written>),
    #[error("the idempotency key was cancelled, so no request with this key takes effect")]
    KeyCancelled,
    /// The key is used, perhaps by this request. A retry will not execute anything.
    #[error(
        "the idempotency key was used in the transaction {}, and that request cannot be compared with this one: {}",
        first.transaction,
        escaped(reason)
    )]
    NotComparable { reason: String, first: Box<Written> },
    /// The request has taken effect, but its private values may have fewer copies than required.
    #[error(
        "the rows are committed, but {}. A retry with the same key only repeats this check. If one copy is enough, set \
         the put's `copies` to 1",
        escaped(reason)
    )]
    TooFewCopies { reason: String, written: Box<Written> },
    /// The key that was to be cancelled is used, with these results.
    #[error("too late to cancel: the idempotency key was used in the transaction {}", .0.transaction)]
    TooLate(Box<Written>),
    /// A request with the key may have taken effect, or may still do so. Retry the call, or cancel the key.
    #[error("the outcome is unknown: {}", escaped(reason))]
    Unknown { reason: String, batch: Option<BatchId> },
}

impl<E> WriteError<E> {
    /// The code that all clients use if the key's record is the cause.
    pub fn key_code(&self) -> Option<&'static str> {
        match self {
            Self::KeyUsed(_) => Some("key_used"),
            Self::KeyCancelled => Some("key_cancelled"),
            Self::NotComparable { .. } => Some("not_comparable"),
            Self::TooLate(_) => Some("too_late"),
            _ => None,
        }
    }

    /// The batch that this attempt has posted, if any.
    pub(super) fn batch(&self) -> Option<BatchId> {
        match self {
            Self::Rejected { batch, .. } | Self::Unknown { batch, .. } => *batch,
            _ => None,
        }
    }
}

/// What is wrong with a step. `row` counts from 0, and no text quotes a private value.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum StepProblem {
    #[error("there is no container {0:?}")]
    NoContainer(String),
    #[error(
        "{0} has private columns, so a put needs the definition for which its rows were built, not the name"
    )]
    NeedsDefinition(String),
    #[error("there is no contract {0:?}")]
    NoContract(String),
    /// See [`HoldName::Key`](crate::HoldName::Key).
    #[error(
        "the hold for the call's coins would be named like the idempotency key, but a hold's name has at most 64 \
         bytes. Give the hold a name"
    )]
    KeyTooLongForHold,
    #[error("the step contains no row")]
    NoRows,
    #[error("expected one version for each of the {rows} rows, but got {versions}")]
    VersionCount { rows: usize, versions: usize },
    #[error("rows[{row}]: {error}")]
    Row { row: usize, error: RowError },
    /// A public text looks like private values. See [`Put::publishing`](crate::Put::publishing).
    #[error("rows[{row}]: {error}")]
    Slip { row: usize, error: RowError },
    /// The row omits a column in which the stored row has a value. See [`Put::replace`](crate::Put::replace).
    #[error(
        "rows[{row}] omits the column {column}, whose stored value would be erased. Give a value or NULL for it, or \
         use Put::replace"
    )]
    Erases { row: usize, column: Identifier },
}

impl StepProblem {
    pub(super) fn in_step<E>(self, step: usize) -> WriteError<E> {
        WriteError::InvalidStep { step, problem: self }
    }
}
