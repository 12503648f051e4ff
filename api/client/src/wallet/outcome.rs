//! What a wallet reports: the outcome of a payment, which is not that of its batch.

use dgt_api_types::{Receipt, RejectionCode};
use ledger_types::TransactionId;
use txfamilies::dec::{PendingTransfer, Tally, Transfer, TransferStatus};

use crate::error::{Error, escaped};

/// An order has taken effect.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Payment {
    /// The transaction that executed it.
    pub transaction: TransactionId,
    /// Whether an earlier call with this transfer id had already paid.
    pub is_repeat: bool,
    /// Unless it is a repeat, what the next transaction of its batch did, such as the call of a [hold](crate::Wallet::hold).
    pub receipt: Option<Receipt>,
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

/// Why a wallet has not paid, or not cancelled.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum PaymentError {
    /// The ledger rejected the order, and its transfer id has not paid. If that `is_final`, no earlier call of this
    /// process can still pay it. For the calls of a process that crashed, [cancel](crate::Wallet::cancel) the id.
    #[error("rejected: {}", escaped(reason))]
    Rejected { code: RejectionCode, reason: String, is_final: bool },
    /// This order was not executed, and will not be: its transfer id was cancelled, or used for another order. That
    /// includes an order with another end, and a hold that was made without this call.
    #[error("the transfer id {} {}", .0.tid, last_use(.0))]
    TransferIdUsed(Box<Transfer>),
    /// An order with this transfer id awaits approval, and so may still pay.
    #[error("the transfer id {} is still pending, {}: {}", transfer.tid, approvals(transfer), escaped(reason))]
    StillPending { reason: String, transfer: Box<Transfer> },
    /// The id that was to be cancelled has paid. If you reuse ids, check the time of the transfer's execution: after 7
    /// days, the cancellation has taken effect all the same.
    #[error("the transfer id {} has already paid", .0.tid)]
    AlreadyPaid(Box<Transfer>),
    /// A hold for a call was made, but the contract has not taken it. That happens if two owners approve at the same time,
    /// or the last one's program is too old. Anybody can make the call, and the account can refund the hold after its end.
    #[error("the coins are held, but not paid: {}", escaped(reason))]
    HeldWithoutCall { reason: String },
    /// The transfer id may have paid, or may still pay. Repeat the call, or cancel the id.
    #[error("the outcome is unknown: {}", escaped(reason))]
    Unknown { reason: String },
    /// No node has taken the order. That says nothing about earlier calls.
    #[error(transparent)]
    NotSent(#[from] Error),
}

fn last_use(transfer: &Transfer) -> String {
    match (&transfer.cancellation, &transfer.execution) {
        (None, Some(execution)) => format!("was used for something else: {}", execution.instruction),
        (Some(_), Some(execution)) => format!("was cancelled, and earlier used to {}", execution.instruction),
        (Some(_), None) => "was cancelled".to_owned(),
        (None, None) => match &transfer.offer {
            Some(_) if transfer.status() == TransferStatus::Expired => {
                "was an offer, which has expired".to_owned()
            }
            Some(opening) => format!("was used for something else: {}", opening.instruction),
            None => "is used".to_owned(),
        },
    }
}

fn approvals(transfer: &Transfer) -> String {
    let tally = transfer.pending.as_ref().map(PendingTransfer::tally);
    tally.map(|Tally { approvals, needed }| format!("{approvals} of {needed}")).unwrap_or_default()
}
