//! What a wallet reports: the outcome of a payment, which is not that of its batch.

use dgt_api_types::{Receipt, RejectionCode};
use ledger_types::TransactionId;
use txfamilies::dec::{OrderRejection, PendingTransfer, Tally, Transfer, TransferStatus};

use crate::error::{Error, escaped};

/// An order has taken effect.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Payment {
    /// The transaction that executed it.
    pub transaction: TransactionId,
    /// Whether an earlier call with this transfer id had already paid.
    pub is_repeat: bool,
    /// For a repeat, the time of the block that has executed the order, in milliseconds since 1970.
    pub first_time_ms: Option<u64>,
    /// Unless it is a repeat, what the next transaction of its batch did, such as the call of a [hold](crate::Wallet::hold).
    pub receipt: Option<Receipt>,
    /// Unless it is a repeat, what the order itself did.
    pub order_receipt: Option<Receipt>,
}

/// The signer's approval counts.
#[derive(Clone, Debug, PartialEq, Eq)]
#[must_use = "an approval may have paid nothing yet"]
pub enum Approval {
    /// The order has taken effect. For an offer, the buyer has accepted it.
    Paid(Payment),
    /// The offer is open, and has moved nothing yet.
    Offered(Payment),
    /// More approvals are needed.
    Pending(Tally),
}

/// Why a wallet has not paid, or not stopped a payment.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum PaymentError {
    /// The ledger rejected the order, and its transfer id has not paid. If that `is_final`, no earlier call of this
    /// process can still pay it. For the calls of a process that crashed, [reject](crate::Wallet::reject) the id.
    #[error("rejected: {}", escaped(reason))]
    Rejected { code: RejectionCode, reason: String, is_final: bool },
    /// This order was not executed, and will not be: its transfer id was rejected, cancelled or used for another order.
    /// That includes an order with another end, and a hold that was made without this call.
    #[error("the transfer id {} {}", .0.tid, last_use(.0))]
    TransferIdUsed(Box<Transfer>),
    /// This very order was executed under the id over 7 days ago, by a wallet that [reuses](crate::Wallet::reusing_ids)
    /// ids. Only the caller knows whether this is a late retry or the next payment, so nothing was paid again.
    #[error(
        "the transfer id {} has executed the same order over 7 days ago, without `once`. If this is a retry, it is \
         paid. For a new payment, use a new id, or a wallet from `reusing_ids`",
        .0.tid
    )]
    TransferIdLapsed(Box<Transfer>),
    /// An order with this transfer id awaits approval, and so may still pay.
    #[error("the transfer id {} is still pending, {}: {}", transfer.tid, approvals(transfer), escaped(reason))]
    StillPending { reason: String, transfer: Box<Transfer> },
    /// The id that was to be rejected or withdrawn has paid. If you reuse ids, check the time of the transfer's execution:
    /// a rejection has closed the id all the same, and so has a withdrawal after 7 days.
    #[error("the transfer id {} has already paid", .0.tid)]
    AlreadyPaid(Box<Transfer>),
    /// Some parts of the rejected payment run had already paid: those with an `execution`. The other parts are void.
    #[error("the run is void, except for the parts that had already paid: {}", paid_ids(parts))]
    PartlyPaid { parts: Vec<Transfer> },
    /// A hold for a call was made, but the contract has not taken it. That happens if two owners approve at the same time,
    /// and the late call is rejected or cannot be signed, or if the last approval came without the call. Anybody can make
    /// the call, and the account can refund the hold after its end.
    #[error("the coins are held, but not paid: {}", escaped(reason))]
    HeldWithoutCall { reason: String },
    /// The node's plan of a payment run has bad lines or problems, so this call has signed nothing more.
    #[error("{}", super::runs::refusal_text(.0))]
    RunRefused(Box<dgt_api_types::RunPlan>),
    /// Some parts of a payment run are paid, and the next one has failed. Fix the cause and repeat the call.
    #[error(
        "{paid_parts} of {parts} parts of the run are paid, but the next part failed: {}",
        escaped(reason)
    )]
    RunIncomplete { paid_parts: usize, parts: usize, reason: String },
    /// The transfer id may have paid, or may still pay. Repeat the call, or reject the id. A [sealed](crate::Wallet::seal)
    /// id always has this result.
    #[error("the outcome is unknown: {}", escaped(reason))]
    Unknown { reason: String },
    /// No node has taken the order, for example because the key has not signed. That says nothing about earlier calls.
    #[error(transparent)]
    NotSent(#[from] Error),
    /// The [pending](crate::Wallet::approve_pending) or [listed](crate::Wallet::approve_listed) order no longer awaits
    /// approval, for example because its maker has withdrawn it. No new order was entered.
    #[error("the order that was to be approved is not, or no longer, pending under the transfer id {}", .0.tid)]
    NotPending(Box<Transfer>),
}

fn last_use(transfer: &Transfer) -> String {
    match (&transfer.cancellation, &transfer.execution) {
        (None, Some(execution)) => format!("was used for something else: {}", execution.instruction),
        (Some(_), Some(execution)) => {
            format!("{}, and earlier used to {}", voiding(transfer), execution.instruction)
        }
        (Some(_), None) => voiding(transfer),
        (None, None) => match &transfer.offer {
            Some(_) if transfer.status() == TransferStatus::Expired => {
                "was an offer, which has expired".to_owned()
            }
            Some(opening) => format!("was used for something else: {}", opening.instruction),
            None => "is used".to_owned(),
        },
    }
}

fn voiding(transfer: &Transfer) -> String {
    if transfer.rejections.is_empty() {
        return "was cancelled".to_owned();
    }
    let words = |OrderRejection { owner, reason, .. }: &OrderRejection| match reason {
        Some(reason) => format!("{owner} ({reason:?})"),
        None => owner.to_string(),
    };
    format!(
        "was rejected for ever by {}",
        Vec::from_iter(transfer.rejections.iter().map(words)).join(" and ")
    )
}

fn paid_ids(parts: &[Transfer]) -> String {
    let paid = parts.iter().filter(|part| part.execution.is_some());
    Vec::from_iter(paid.map(|part| part.tid.to_string())).join(", ")
}

fn approvals(transfer: &Transfer) -> String {
    let tally = transfer.pending.as_ref().map(PendingTransfer::tally);
    tally.map(|Tally { approvals, needed }| format!("{approvals} of {needed}")).unwrap_or_default()
}
