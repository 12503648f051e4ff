//! Approves an order that the caller states in full, as `/dec/pending` lists it. `dgt gateway` gets its orders this way.
//!
//! Every field comes from the caller, including the end of a hold or an offer. So no node can change what is signed,
//! and the node compares a retry with the whole order.

use dgt_api_types::RejectionCode;
use ledger_types::TransactionId;
use txfamilies::dec::{ContractCall, Decimal, Instruction, Order, RecordName, Transfer};

use super::giving::{outcome_of_use, unknown};
use super::{Approval, Intent, PaymentError, Standing, Wallet};
use crate::error::{Error, Result};

/// An order with everything that its approval covers, for [`Wallet::approve_listed`].
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct ListedOrder {
    pub instruction: Instruction,
    /// The call that a hold is for.
    pub call: Option<ContractCall>,
    /// The transaction with the first approval. If it is set, only that pending order is approved.
    pub approves: Option<TransactionId>,
    /// For a release or a refund that names its hold's transaction: the amount that the open hold must have.
    pub hold_amount: Option<Decimal>,
}

impl ListedOrder {
    pub fn new(instruction: impl Into<Instruction>) -> Self {
        Self { instruction: instruction.into(), call: None, approves: None, hold_amount: None }
    }

    /// Whether `approves` names an order that is not pending.
    fn is_gone_from(&self, transfer: &Transfer) -> bool {
        let pending = transfer.pending.as_ref();
        self.approves.is_some_and(|first| pending.is_none_or(|pending| pending.transaction != first))
    }

    /// Whether the signature depends on the state of the transfer id.
    fn needs_state(&self) -> bool {
        self.call.is_some()
            || self.approves.is_some()
            || self.hold_amount.is_some()
            || self.instruction.run().is_some()
    }
}

/// What the state of a transfer id means for a listed order.
struct Comparison {
    standing: Standing,
    transfer: Transfer,
    /// Whether the id's pending order is the listed one.
    is_pending: bool,
    /// The call that an executed hold was for.
    call: Option<TransactionId>,
}

impl Wallet {
    /// Approves exactly this order. The last approval that is needed executes it, and makes its call.
    ///
    /// The repeat of an executed order is recognised even if the key cannot sign or a node refuses the batch, and then has
    /// the receipt of the order's call.
    ///
    /// # Errors
    /// After any error but [`PaymentError::Unknown`], this call has had no effect.
    pub fn approve_listed(&self, order: &ListedOrder, transfer_id: &str) -> Result<Approval, PaymentError> {
        self.checked(transfer_id)?;
        // Another payment may have used a placeholder, and this one must not pass for its repeat.
        self.check_new_id(transfer_id, order.approves)?;
        match self.give_listed(order, transfer_id) {
            Err(PaymentError::NotSent(error @ Error::NoAnswer { .. })) => Err(unknown(error)),
            Err(PaymentError::NotSent(error)) => {
                self.recall_listed(order, transfer_id)?.ok_or(PaymentError::NotSent(error))
            }
            outcome => outcome,
        }
    }

    /// What [`Wallet::approve_listed`] returns for a repeat, without signing anything. `None` if the transfer id is
    /// unused, and the signer's approval of this order does not count yet.
    pub fn recall_listed(
        &self,
        order: &ListedOrder,
        transfer_id: &str,
    ) -> Result<Option<Approval>, PaymentError> {
        let (_, found) = self.read_listed(order, transfer_id)?;
        self.as_repeat(order, &found)
    }

    /// Whether exactly this order awaits approval under the transfer id.
    ///
    /// # Errors
    /// [`PaymentError::Unknown`] if no node can compare the two.
    pub fn is_listed_pending(&self, order: &ListedOrder, transfer_id: &str) -> Result<bool, PaymentError> {
        let (_, found) = self.read_listed(order, transfer_id)?;
        Ok(found.is_pending)
    }

    fn give_listed(&self, order: &ListedOrder, transfer_id: &str) -> Result<Approval, PaymentError> {
        if !order.needs_state() {
            return self.give_with_call(
                self.order(order.instruction.clone(), transfer_id)?.into(),
                None,
                None,
            );
        }
        let (intent, found) = self.read_listed(order, transfer_id)?;
        if let Some(repeat) = self.as_repeat(order, &found)? {
            return Ok(repeat);
        }
        let Comparison { transfer, is_pending, .. } = found;
        self.check_hold_amount(order)?;
        if !is_pending {
            refuse_new_order(order, &transfer)?;
        }
        let mut ticket = intent.ticket;
        if let Some(listed) = order.instruction.run() {
            ticket.instruction = self.run_with_lines(&transfer.tid, listed)?.into();
        }
        let intent = Intent { approves: order.approves, ..ticket.into() };
        match self.give_with_call(intent, order.call.as_ref(), transfer.pending.as_ref()) {
            Err(PaymentError::StillPending { transfer, .. }) if order.is_gone_from(&transfer) => {
                Err(PaymentError::NotPending(transfer))
            }
            Err(PaymentError::Rejected { code: RejectionCode::ApprovalsMissing, .. })
                if order.approves.is_some() =>
            {
                let transfer =
                    self.client().known_transfer(self.account(), &transfer.tid).map_err(unknown)?;
                Err(PaymentError::NotPending(transfer.into()))
            }
            // This very approval may have made the hold.
            Err(error @ PaymentError::HeldWithoutCall { .. }) => Err(unknown(error)),
            Ok(Approval::Paid(payment)) if payment.is_repeat => {
                Ok(self.recall_listed(order, transfer_id)?.unwrap_or(Approval::Paid(payment)))
            }
            outcome => outcome,
        }
    }

    /// The read is fresh, because the caller may have seen the order at another node.
    fn read_listed(
        &self,
        order: &ListedOrder,
        transfer_id: &str,
    ) -> Result<(Intent, Comparison), PaymentError> {
        let tid = self.checked(transfer_id)?;
        let transfer = self.client().fresh().transfer(self.account(), &tid).map_err(unknown)?;
        let intent = Intent::from(self.order(order.instruction.clone(), transfer_id).map_err(unknown)?);
        let mut found = self.compare_listed(order, &intent, transfer).map_err(unknown)?;
        found.is_pending &= !order.is_gone_from(&found.transfer);
        Ok((intent, found))
    }

    fn compare_listed(&self, order: &ListedOrder, intent: &Intent, transfer: Transfer) -> Result<Comparison> {
        let standing = Standing::before_comparing(&transfer, &intent.ticket, None);
        if !standing.needs_verdict(&transfer) || order.instruction.is_cancel() {
            return Ok(Comparison { standing, transfer, is_pending: false, call: None });
        }
        if order.instruction.run().is_some() {
            return Ok(self.compare_digests(&order.instruction, standing, transfer));
        }
        let (verdict, transfer) = self.ask_verdict(&transfer, intent, None, order.hold_amount)?;
        let (call, standing) = (verdict.call_transaction_id, self.standing_in(&verdict, &transfer)?);
        self.check_compared(&verdict)?;
        Ok(Comparison { standing, transfer, is_pending: verdict.same_order, call })
    }

    /// A listed run has only the digest of its lines, and so no payload that a node could compare.
    fn compare_digests(&self, run: &Instruction, standing: Standing, transfer: Transfer) -> Comparison {
        let (mut is_pending, mut is_approved) = (false, false);
        if let Some(pending) = &transfer.pending {
            is_pending = pending.instruction.as_ref() == Some(run);
            is_approved = is_pending && pending.approved_by.contains(&self.signer.account());
        }
        let standing = match standing {
            Standing::Executed(first) if first.instruction == *run => Standing::Repeated(first),
            Standing::Pending(tally) if is_approved => Standing::Approved(tally),
            standing => standing,
        };
        Comparison { standing, transfer, is_pending, call: None }
    }

    fn as_repeat(&self, order: &ListedOrder, found: &Comparison) -> Result<Option<Approval>, PaymentError> {
        if let Standing::Approved(tally) = found.standing {
            // After the threshold was lowered, a repeated approval executes an order.
            if !found.is_pending || tally.is_complete() {
                return Ok(None);
            }
            self.check_hold_amount(order)?;
            return Ok(Some(Approval::Pending(tally)));
        }
        let mut repeat = outcome_of_use(&found.standing, &found.transfer).transpose()?;
        if let (Some(Approval::Paid(payment)), Some(call)) = (&mut repeat, &found.call) {
            payment.receipt = Some(self.client().receipt(call).map_err(unknown)?);
        }
        Ok(repeat)
    }

    /// Without that hold, the ledger rejects the order anyway.
    fn check_hold_amount(&self, order: &ListedOrder) -> Result<()> {
        let Some(amount) = order.hold_amount else { return Ok(()) };
        let client = self.client();
        let Some(Order::Settle { name, payer, made_by: Some(made_by), .. }) = order.instruction.order()
        else {
            return Err(client.unsigned(&"only a release or a refund with made_by has a hold's amount"));
        };
        let hold = self.hold_at(&RecordName::Hold(*payer, name.clone()).address())?;
        let Some(hold) = hold.filter(|hold| hold.made_by == *made_by) else { return Ok(()) };
        let held = Decimal::of(hold.units, client.coin()?.decimals);
        if held == amount {
            return Ok(());
        }
        Err(client.unsigned(&format_args!("the hold {name} has the amount {held}, not {amount}")))
    }
}

/// Fails unless an order that is not pending may be entered.
fn refuse_new_order(order: &ListedOrder, transfer: &Transfer) -> Result<(), PaymentError> {
    if order.is_gone_from(transfer) {
        return Err(PaymentError::NotPending(transfer.clone().into()));
    }
    if transfer.pending.is_some() {
        let reason = "the pending order differs from this one".to_owned();
        return Err(PaymentError::StillPending { reason, transfer: transfer.clone().into() });
    }
    Ok(())
}
