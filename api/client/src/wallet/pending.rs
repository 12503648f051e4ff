//! The orders that await approval, and how a further owner approves one.

use std::time::Duration;

use dgt_api_types::ErrorKind;
use ledger_types::TransactionId;
use txfamilies::dec::{AccountId, ContractCall, Order, PendingTransfer, Ticket, is_hold_name};

use super::{Approval, Intent, PaymentError, Wallet};
use crate::error::Result;
use crate::transfers::typed_pending;

impl Wallet {
    /// The account's orders that await approval, also those that this signer has approved.
    pub fn pending(&self) -> impl Iterator<Item = Result<PendingTransfer>> + use<> {
        let client = self.reader();
        client.pending_orders(Some(&self.account()), None).map(move |order| {
            typed_pending(&order?)
                .map_err(|violation| client.unexpected("/dec/pending", &violation.to_string()))
        })
    }

    /// The account's pending orders that this signer has neither approved nor rejected.
    pub fn inbox(&self) -> impl Iterator<Item = Result<PendingTransfer>> + use<> {
        let signer = self.signer.account();
        // After the threshold was lowered, a repeated approval executes an order.
        let awaits_others = move |order: &PendingTransfer| {
            (order.approved_by.contains(&signer) && !order.tally().is_complete())
                || order.rejections.iter().any(|rejection| rejection.owner == signer)
        };
        self.pending().filter(move |it| !it.as_ref().is_ok_and(awaits_others))
    }

    /// Approves the very order that was listed. If its owners have replaced it since, that is
    /// [`PaymentError::StillPending`]. The last approval of a hold for a call also signs and makes that call, so
    /// check its payload.
    ///
    /// If the order was withdrawn or has lapsed, that is [`PaymentError::NotPending`].
    pub fn approve_pending(&self, pending: &PendingTransfer) -> Result<Approval, PaymentError> {
        self.give_as_pending(pending, Some(pending.transaction))
    }

    /// Gives the same order as the pending one. Without `approves`, the caller wants that order even if the others withdraw.
    pub(super) fn give_as_pending(
        &self,
        pending: &PendingTransfer,
        approves: Option<TransactionId>,
    ) -> Result<Approval, PaymentError> {
        let refused = |reason: &str| Err(self.signer.client.unsigned(&reason).into());
        let Some(instruction) = pending.instruction.clone() else {
            return refused(
                "this node cannot show the pending order; to approve it, submit the same order yourself",
            );
        };
        if pending.payer != self.account().into() {
            return refused("the pending order belongs to another account");
        }
        if instruction.run().is_some() {
            return self.approve_run_part(pending);
        }
        let ticket = self.ticket(instruction, Some(pending.tid.clone()), self.signing_time_ms()?)?;
        // A mere approval leaves it to the order's maker whether the id may be used again.
        let reuse = if approves.is_some() { pending.reuse } else { ticket.reuse.max(pending.reuse) };
        let ticket = Ticket { reuse, ..ticket };
        self.give_with_call(Intent { approves, ..ticket.into() }, pending.call.as_ref(), Some(pending))
    }

    /// Gives an order with the call that it is for, unless the two do not belong together. `pending` is the same order, if
    /// it already awaits approval.
    pub(super) fn give_with_call(
        &self,
        intent: Intent,
        call: Option<&ContractCall>,
        pending: Option<&PendingTransfer>,
    ) -> Result<Approval, PaymentError> {
        let refused = |reason: &str| Err(self.signer.client.unsigned(&reason).into());
        match (call, intent.ticket.instruction.order()) {
            (Some(call), Some(hold)) if call.is_for(hold) => {
                let is_last = intent.ticket.now || self.is_last_approval(pending)?;
                self.give_for_call(intent, call, is_last)
            }
            (Some(_), _) => refused("the pending order is not the hold that its contract call requires"),
            (None, Some(Order::Hold { name, .. })) if is_hold_name(name) => {
                refused("the hold is for a call that this node cannot show")
            }
            (None, Some(Order::TokenTransfer { price: Some(_), .. })) => refused(
                "the order delivers tokens without payment, although it names a price; reject it, and offer them instead",
            ),
            (None, _) => self.give(intent, Vec::new()),
        }
    }

    /// Gives an order whose end was asked for as a duration.
    pub(super) fn give_or_join(&self, ticket: Ticket, lasts: Duration) -> Result<Approval, PaymentError> {
        let intent = Intent::lasting(ticket, lasts);
        match self.pending_like(&intent)? {
            Some(pending) => self.give_as_pending(&pending, None),
            None => self.give(intent, Vec::new()),
        }
    }

    /// The same order, if it awaits approval. After a duration, its end may be earlier.
    #[doc(hidden)]
    pub fn pending_like(&self, intent: &Intent) -> Result<Option<PendingTransfer>> {
        let Some(tid) = &intent.ticket.tid else { return Ok(None) };
        let known = self.client().known_transfer(self.account(), tid)?;
        if known.pending.is_none() {
            return Ok(None);
        }
        let (verdict, transfer) = self.ask_verdict(&known, intent, None, None)?;
        Ok(if verdict.same_order { transfer.pending } else { None })
    }

    /// Whether the signer's approval would execute a pending order, or else a new one.
    pub(super) fn is_last_approval(&self, pending: Option<&PendingTransfer>) -> Result<bool> {
        let Some(pending) = pending else { return Ok(self.approvals_needed(self.account())? == 1) };
        let others = pending.approved_by.iter().filter(|owner| **owner != self.signer.account()).count();
        Ok(others + 1 >= pending.needed)
    }

    pub(super) fn approvals_needed(&self, account: AccountId) -> Result<usize> {
        match self.client().account(&account) {
            Err(error) if error.is(ErrorKind::AccountNotFound) => Ok(1),
            account => Ok(account?.owners.needed),
        }
    }
}
