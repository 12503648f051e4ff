//! Turns the error of the client's wallet into a command's outcome, with the next step for a person.

use anyhow::{Error, anyhow};
use dgt_client::PaymentError;
use dgt_client::api::RejectionCode;
use txfamilies::dec::{Payer, Ticket, Transfer};

use super::outcome::is_payment;
use super::standing::{self, report_of};
use super::wallet::Wallet;
use crate::outcome::{self, Outcome, RefusalCode, Report};
use crate::output::printable;
use crate::writing::commit::{BatchRejected, explain_expiry};
use dgt::clock::utc;

const CHECK_KEY: &str = "only an owner of the account can approve or reject: compare --key, --as and --by with the owners in `dgt dec \
     account show`";
const CHECK_ISSUER: &str = "only an issuer of the coin can pay from a pool: pass an issuer's key with --key";

impl Wallet<'_> {
    /// `ticket` is the order that has failed.
    pub(super) fn explain(&self, ticket: &Ticket, error: PaymentError) -> Error {
        let sent = &ticket.instruction;
        match error {
            PaymentError::Rejected { code, reason, is_final } => {
                let mut report = Report::default();
                if is_payment(sent, self.account()) {
                    report = report.and(unexecuted(ticket, self.payer(), code, is_final));
                }
                report.failing(self.rejection(code, &reason))
            }
            PaymentError::TransferIdUsed(transfer) => {
                let text = standing::explain_other_use(&transfer, sent);
                self.about(&transfer, RejectionCode::TransferIdUsed).failing(anyhow!(text))
            }
            PaymentError::TransferIdLapsed(transfer) => {
                let report = Report::of(Outcome::Refused).with_code(RefusalCode::NotComparable).id_checked();
                report.or(report_of(&transfer)).failing(anyhow!(
                    "nothing was paid by this run: {}. That order had no --once, and its 7 days are over. If this is a \
                     retry, the order is paid. For a new payment, choose a new --tid, or add --once=false",
                    standing::explain_use(&transfer)
                ))
            }
            PaymentError::StillPending { reason, transfer } => {
                let code = outcome::last_rejection().unwrap_or(RejectionCode::TransferIdPending);
                let next_step = standing::explain_pending(self.node, &transfer, sent, code);
                let report = Report::default().and(next_step).or(self.about(&transfer, code));
                report.failing(self.rejection(code, &reason))
            }
            PaymentError::NotPending(transfer) => {
                let text = format!("nothing was approved: the order under {} is no longer pending", transfer.tid);
                self.about(&transfer, RejectionCode::ApprovalVoid).failing(anyhow!(text))
            }
            error @ PaymentError::HeldWithoutCall { .. } => Report::of(Outcome::Incomplete)
                .id_checked()
                .with("transfer_status", "done")
                .and("Make the same call with --no-key and without --pay, or refund the hold once it has ended")
                .failing(error.into()),
            error => self.undecided(error),
        }
    }

    /// The error for any other failure of the client's wallet.
    pub(super) fn undecided(&self, error: PaymentError) -> Error {
        if let PaymentError::NotSent(cause) = error {
            return cause.into();
        }
        let mut report = Report::of(Outcome::Unknown);
        // No retry ever reveals more about a sealed id, so a person must look.
        if let Some(tid) = &self.tid
            && !outcome::has_open_batch()
            && let Ok(transfer) = self.node.transfer(self.payer(), tid)
            && transfer.is_sealed()
        {
            report = report.with_code(RefusalCode::Sealed).id_checked().or(report_of(&transfer));
        }
        report.failing(error.into())
    }

    /// The error for a batch that the ledger has rejected, after the client has read the transfer id.
    pub(super) fn rejection(&self, code: RejectionCode, reason: &str) -> Error {
        explain_expiry(self.node.0, code);
        let mut report = Report::rejected(code).id_checked();
        if code == RejectionCode::NotAuthorized {
            report = report.and(if self.payer() == Payer::Pools { CHECK_ISSUER } else { CHECK_KEY });
        }
        report.failing(BatchRejected { code, reason: printable(reason) }.into())
    }

    /// The report on an order that the state of its transfer id keeps from being executed.
    fn about(&self, transfer: &Transfer, code: RejectionCode) -> Report {
        let report =
            Report::rejected(outcome::last_rejection().unwrap_or(code)).id_checked().or(report_of(transfer));
        standing::rejection_lines(self.node, standing::objections(transfer))
            .into_iter()
            .fold(report, Report::and)
    }
}

/// Adds the next step to the rejection of a command without a transfer id.
pub(super) fn with_advice(error: Error) -> Error {
    let advice = match BatchRejected::code_of(&error) {
        Some(RejectionCode::TransferIdMissing) => {
            "co-signers are needed for this order, and they approve it by its transfer id. Choose an id with --tid"
        }
        Some(RejectionCode::NotAuthorized) => "check --key, --as and --by",
        _ => return error,
    };
    Report::default().and(advice).failing(error)
}

/// What the rejection of a payment means, whose transfer id is free.
fn unexecuted(ticket: &Ticket, payer: Payer, code: RejectionCode, is_final: bool) -> String {
    let paid = if ticket.instruction.is_offer() { "offered" } else { "paid" };
    if code == RejectionCode::OfferAccepted {
        "the offer was already paid for under another transfer id, and not paid again".to_owned()
    } else if is_final {
        // With a wrong --key or --by, another account may have paid under the same id.
        format!("nothing was {paid} from {payer}")
    } else {
        format!(
            "nothing is {paid} so far, but anyone with a copy of the order can post it again until {}",
            utc(ticket.expires_ms())
        )
    }
}
