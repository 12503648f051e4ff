//! Posts an order, and finds out what its batch's verdict means for its transfer id.

use std::fmt::Display;

use dgt_api_types::{BatchStatus, RejectionCode};
use ledger_types::TransactionId;
use ledger_types::proto::client::Batch;
use txfamilies::UnsignedTransaction;
use txfamilies::dec::{
    Execution, Label, Order, Payer, Tally, Ticket, Transfer, Violation, refuse_placeholder_id,
};

use super::attempts::{Attempt, OpenAttempt, QualifiedId};
use super::{Approval, Intent, Payment, PaymentError, Standing, Wallet};
use crate::error::{Error, Result};
use crate::signer::Signer;
use crate::submit::rejection_in;

impl Wallet {
    pub(super) fn give_now(
        &self,
        intent: impl Into<Intent>,
        calls: Vec<(&Signer, UnsignedTransaction)>,
    ) -> Result<Payment, PaymentError> {
        let mut intent: Intent = intent.into();
        intent.ticket.now = true;
        match self.give(intent, calls)? {
            Approval::Paid(payment) | Approval::Offered(payment) => Ok(payment),
            Approval::Pending(_) => Err(unknown("the receipt shows an approval, but a payment was expected")),
        }
    }

    /// `calls` follow the order in its batch, each with its signer.
    pub(super) fn give(
        &self,
        intent: impl Into<Intent>,
        calls: Vec<(&Signer, UnsignedTransaction)>,
    ) -> Result<Approval, PaymentError> {
        let mut intent: Intent = intent.into();
        // The rest of the batch must not take effect after a mere approval.
        intent.ticket.now |= !(calls.is_empty() && self.companions.is_empty());
        let ticket = &intent.ticket;
        // The ledger would accept it, use the id, and move nothing.
        if matches!(ticket.instruction.order(), Some(Order::Pay { to, .. } | Order::TokenTransfer { to, .. }) if *to == self.account())
        {
            return Err(self.signer.client.unsigned(&"the payee is the payer").into());
        }
        let tid = ticket.tid.as_ref().ok_or_else(|| self.signer.client.unsigned(&Violation::NoTid))?;
        self.check_new_id(tid.as_str(), intent.approves)?;
        self.require_protocol()?;
        let id = QualifiedId { network: ticket.network, payer: self.payer_of(ticket), tid: tid.clone() };
        let attempt = Attempt::begin(id, ticket.expires_ms(), ticket.timestamp_ms);
        let batch = self.sign_order(&intent, calls).inspect_err(|_| attempt.end())?;
        let earlier = attempt.signed(&batch.header_signature);
        let decided = self.decide(&batch);
        if !matches!(decided, Err(PaymentError::Unknown { .. })) {
            attempt.end();
        }
        let status = decided?;
        match rejection_in(&status) {
            Some(reason) => {
                let earlier = Vec::from_iter(earlier.iter().filter_map(|attempt| attempt.as_open()));
                self.after_rejection(&intent, tid, (reason, &status), &earlier)
            }
            None => self.after_commit(ticket, &batch, status),
        }
    }

    /// An order that is already pending under a placeholder can still be approved.
    pub(super) fn check_new_id(&self, transfer_id: &str, approves: Option<TransactionId>) -> Result<()> {
        if approves.is_some() {
            return Ok(());
        }
        refuse_placeholder_id(transfer_id).map_err(|error| self.signer.client.unsigned(&error))
    }

    fn sign_order(&self, intent: &Intent, calls: Vec<(&Signer, UnsignedTransaction)>) -> Result<Batch> {
        let order = (&self.signer, self.unsigned_order(&intent.ticket, intent.approves));
        let companions = self.companions.iter().map(|companion| (&self.signer, companion.clone()));
        let unsigned = std::iter::once(order).chain(calls).chain(companions);
        let signed = unsigned.map(|(signer, transaction)| signer.sign_transaction(transaction));
        self.signer.batch_of(signed.collect::<Result<_>>()?)
    }

    pub(super) fn payer_of(&self, ticket: &Ticket) -> Payer {
        Payer::of(&ticket.instruction, self.account()).unwrap_or_else(|| self.account().into())
    }

    pub(super) fn decide(&self, batch: &Batch) -> Result<BatchStatus, PaymentError> {
        self.signer.client.decide(batch, &[], self.time_left(), true).map_err(|error| match error {
            Error::Undecided { .. } => unknown(error),
            _ => PaymentError::NotSent(error),
        })
    }

    fn after_commit(
        &self,
        ticket: &Ticket,
        batch: &Batch,
        status: BatchStatus,
    ) -> Result<Approval, PaymentError> {
        let mut receipts =
            self.signer.client.receipts_of(batch, status, self.time_left()).map_err(unknown)?.into_iter();
        let of_order = receipts.next().ok_or_else(|| unknown("the order has no receipt"))?;
        let payment = Payment {
            transaction: of_order.id,
            is_repeat: false,
            first_time_ms: None,
            receipt: receipts.next(),
            order_receipt: Some(of_order.clone()),
        };
        Ok(match Tally::of(&of_order.into()) {
            Some(tally) => Approval::Pending(tally),
            None if ticket.instruction.is_offer() => Approval::Offered(payment),
            None => Approval::Paid(payment),
        })
    }

    fn after_rejection(
        &self,
        intent: &Intent,
        tid: &Label,
        (reason, status): (&str, &BatchStatus),
        earlier: &[OpenAttempt],
    ) -> Result<Approval, PaymentError> {
        let doubt =
            |cause: &dyn Display| unknown(format_args!("this call was rejected ({reason}), but {cause}"));
        let (standing, transfer) = self
            .look_up((self.payer_of(&intent.ticket), tid), intent, Some(status), earlier)
            .map_err(|error| doubt(&format_args!("an earlier call may have paid: {error}")))?;
        if let Some(outcome) = outcome_of_use(&standing, &transfer) {
            return outcome;
        }
        match standing {
            Standing::Approved(tally) | Standing::Blocked { tally, is_approved: true }
                if !intent.ticket.now =>
            {
                Ok(Approval::Pending(tally))
            }
            Standing::Approved(_) | Standing::Blocked { .. } | Standing::Pending(_) => {
                Err(PaymentError::StillPending { reason: reason.to_owned(), transfer: transfer.into() })
            }
            Standing::Contested => {
                Err(doubt(&"an earlier call may still pay; to be certain, reject the transfer id"))
            }
            Standing::Unused
                if intent.approves.is_some()
                    && status.rejected_for() == Some(RejectionCode::ApprovalVoid) =>
            {
                Err(PaymentError::NotPending(transfer.into()))
            }
            Standing::Unused => {
                let code = status.rejected_for().unwrap_or(RejectionCode::Rule);
                Err(PaymentError::Rejected { code, reason: reason.to_owned(), is_final: status.is_final })
            }
            _ => Err(used_for_unknown(&transfer)),
        }
    }
}

/// The result for an order whose transfer id is in use. `None` while the id is free or pending.
pub(super) fn outcome_of_use(
    standing: &Standing,
    transfer: &Transfer,
) -> Option<Result<Approval, PaymentError>> {
    Some(match standing {
        Standing::Repeated(first) => Ok(Approval::Paid(repeated(first))),
        Standing::StillOffered(opening) => Ok(Approval::Offered(repeated(opening))),
        Standing::HeldWithoutCall(_) => Err(PaymentError::HeldWithoutCall {
            reason: "an earlier approval created the hold, and no call has settled it".to_owned(),
        }),
        Standing::Executed(_) | Standing::NotCalled(_) | Standing::Offered(_) | Standing::Cancelled(_) => {
            Err(PaymentError::TransferIdUsed(transfer.clone().into()))
        }
        Standing::Lapsed(_) => Err(PaymentError::TransferIdLapsed(transfer.clone().into())),
        Standing::Unknown => Err(used_for_unknown(transfer)),
        Standing::Approved(_)
        | Standing::Blocked { .. }
        | Standing::Pending(_)
        | Standing::Contested
        | Standing::Unused => return None,
    })
}

fn repeated(first: &Execution) -> Payment {
    Payment {
        transaction: TransactionId(first.transaction),
        is_repeat: true,
        first_time_ms: Some(first.time_ms),
        receipt: None,
        order_receipt: None,
    }
}

pub(super) fn unknown(reason: impl Display) -> PaymentError {
    PaymentError::Unknown { reason: reason.to_string() }
}

pub(super) fn used_for_unknown(transfer: &Transfer) -> PaymentError {
    let tid = &transfer.tid;
    if transfer.is_sealed() {
        return unknown(format_args!(
            "the transfer id {tid} is sealed as already used, and the ledger does not show for which order. Check your \
             own records, and do not pay under another id"
        ));
    }
    unknown(format_args!(
        "the transfer id {tid} is used, but this node cannot determine which order used the id. Query a node with a \
         longer history"
    ))
}
