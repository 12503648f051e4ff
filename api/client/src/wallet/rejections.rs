//! Rejects and seals transfer ids.
//!
//! An owner's rejection always commits, even if the id has paid or other owners can still approve the order. The result
//! therefore follows from the id's state after that block, which [`Closure`] decides.

use dgt_api_types::{BatchStatus, PartState, RejectionCode, RunPart};
use txfamilies::dec::{Label, Payer, RecordName, Reject, Transfer, TransferStatus};

use super::giving::{unknown, used_for_unknown};
use super::{Closure, PaymentError, Wallet};
use crate::error::Result;
use crate::submit::rejection_in;

/// Rejecting a pending order rewrites its account's record, and a batch may write only so much. All parts of a run fit.
const IDS_PER_BATCH: usize = 100;

impl Wallet {
    /// Rejects a transfer id as one of the account's owners, and succeeds only if the id is then void: it has not paid,
    /// and never will. The call is safe to repeat.
    ///
    /// If enough other owners remain to approve a pending order, the rejection counts, but the result is
    /// [`PaymentError::StillPending`]. The id of a split payment run stands for all its parts. `reason` is public, and has
    /// at most 200 bytes.
    ///
    /// Success concerns only this id of this account. If the result has neither `rejected` nor `offer`, no order was known
    /// under the id, and the call has only closed it. The name of an open hold is refused; use [`Wallet::refund`].
    pub fn reject(&self, transfer_id: &str, reason: Option<&str>) -> Result<Transfer, PaymentError> {
        self.close(&self.with_reason(Reject::order(), reason)?, transfer_id)
    }

    /// Another name for [`Wallet::reject`], without a reason. [`Wallet::withdraw`] takes back only the signer's approval.
    pub fn cancel(&self, transfer_id: &str) -> Result<Transfer, PaymentError> {
        self.reject(transfer_id, None)
    }

    /// Like [`Wallet::reject`], as an issuer, for the id of a [payout](Wallet::approve_payout).
    pub fn reject_payout(&self, transfer_id: &str, reason: Option<&str>) -> Result<Transfer, PaymentError> {
        self.of_issuer().close(&self.with_reason(Reject::payout(), reason)?, transfer_id)
    }

    /// Closes a transfer id that paid before the ledger remembered ids. The id can never pay again, and is never reported
    /// as unpaid. Unlike [`Wallet::reject`], this also succeeds if the ledger knows the payment.
    pub fn seal(&self, transfer_id: &str) -> Result<Transfer, PaymentError> {
        self.close(&Reject::order().used(), transfer_id)
    }

    fn with_reason(&self, reject: Reject, reason: Option<&str>) -> Result<Reject> {
        let Some(reason) = reason else { return Ok(reject) };
        reject.because(reason).map_err(|violation| self.signer.client.unsigned(&violation))
    }

    fn close(&self, reject: &Reject, transfer_id: &str) -> Result<Transfer, PaymentError> {
        let tid = self.checked(transfer_id)?;
        let payer = self.payer_in(reject);
        self.require_protocol()?;
        if !reject.of_payout && !reject.is_used {
            self.refuse_name_of_hold(&tid)?;
        }
        let ids = self.ids_to_reject(payer, &tid)?;
        let verdict = self.post_rejections(reject, &ids)?;
        let parts = self.after_rejections(payer, &ids, &verdict).map_err(unknown)?;
        let (closure, part) = Closure::of_parts(&parts, reject.is_used);
        let transfer = parts[part].clone();
        match (closure, rejection_in(&verdict)) {
            (Closure::Void | Closure::Sealed, _) => Ok(transfer),
            (Closure::Paid, _) => Err(PaymentError::AlreadyPaid(transfer.into())),
            (Closure::PartlyPaid, _) => Err(PaymentError::PartlyPaid { parts }),
            (Closure::Used, _) => Err(used_for_unknown(&transfer)),
            (Closure::Pending, failure) => Err(PaymentError::StillPending {
                reason: failure.unwrap_or("other owners can still approve the order").to_owned(),
                transfer: transfer.into(),
            }),
            // Nothing was rejected, so nothing about the payment is final.
            (Closure::Open, Some(reason)) if parts.iter().all(|part| part.execution.is_none()) => {
                let code = verdict.rejected_for().unwrap_or(RejectionCode::Rule);
                Err(PaymentError::Rejected { code, reason: reason.to_owned(), is_final: false })
            }
            (Closure::Open, failure) => {
                Err(unknown(failure.unwrap_or("the order has changed meanwhile; reject the id again")))
            }
        }
    }

    /// Rejects or seals many ids, in as few batches as possible. After each batch, `on_result` gets the state of each of
    /// its orders, which has several parts if it is a run. [`Closure`] decides what that state means.
    #[doc(hidden)]
    pub fn close_all(
        &self,
        reject: &Reject,
        tids: &[Label],
        mut on_result: impl FnMut(Vec<Transfer>),
    ) -> Result<(), PaymentError> {
        let payer = self.payer_in(reject);
        let (mut orders, mut count) = (Vec::new(), 0);
        for tid in tids {
            // The parts of one run share a batch, so that no approval comes between their rejections.
            let parts = self.ids_to_reject(payer, tid)?;
            if count + parts.len() > IDS_PER_BATCH && count > 0 {
                self.close_together(reject, &orders, &mut on_result)?;
                (orders, count) = (Vec::new(), 0);
            }
            count += parts.len();
            orders.push(parts);
        }
        self.close_together(reject, &orders, &mut on_result)
    }

    fn close_together(
        &self,
        reject: &Reject,
        orders: &[Vec<Label>],
        on_result: &mut impl FnMut(Vec<Transfer>),
    ) -> Result<(), PaymentError> {
        let verdict = match self.post_rejections(reject, &orders.concat()) {
            Err(PaymentError::Unknown { .. }) if !self.signer.client.awaits_verdicts => return Ok(()),
            verdict => verdict?,
        };
        if let Some(reason) = rejection_in(&verdict) {
            let code = verdict.rejected_for().unwrap_or(RejectionCode::Rule);
            return Err(PaymentError::Rejected { code, reason: reason.to_owned(), is_final: false });
        }
        for parts in orders {
            on_result(self.after_rejections(self.payer_in(reject), parts, &verdict).map_err(unknown)?);
        }
        Ok(())
    }

    fn post_rejections(&self, reject: &Reject, ids: &[Label]) -> Result<BatchStatus, PaymentError> {
        let now_ms = self.signing_time_ms()?;
        let transaction = |id: &Label| {
            let ticket = self.ticket(reject.clone().into(), Some(id.clone()), now_ms)?;
            Ok(ticket.transaction(self.account()))
        };
        self.decide(&self.signer.sign(ids.iter().map(transaction).collect::<Result<Vec<_>>>()?)?)
    }

    fn payer_in(&self, reject: &Reject) -> Payer {
        if reject.of_payout { Payer::Pools } else { self.account().into() }
    }

    /// The command gives a hold a transfer id that differs from its name. Voiding the name would pass for the hold's end.
    fn refuse_name_of_hold(&self, tid: &Label) -> Result<()> {
        let (client, account) = (self.client(), self.account());
        if self.hold_at(&RecordName::Hold(account, tid.clone()).address())?.is_none() {
            return Ok(());
        }
        let transfer = client.known_transfer(account, tid)?;
        let is_unused = matches!(transfer.status(), TransferStatus::Free | TransferStatus::Cancelled);
        if !is_unused
            || transfer.execution.is_some()
            || transfer.offer.is_some()
            || transfer.rejected.is_some()
        {
            return Ok(());
        }
        Err(client.unsigned(&format_args!(
            "{tid} is the name of an open hold, not the transfer id of an order. A rejection would not stop the hold; \
             use `refund`"
        )))
    }

    /// The id itself, followed by the ids of the other parts if it names a split run.
    fn ids_to_reject(&self, payer: Payer, tid: &Label) -> Result<Vec<Label>> {
        let mut ids = vec![tid.clone()];
        let Payer::Account(account) = payer else { return Ok(ids) };
        let client = self.client();
        let run = client.known_run(&account, tid, None)?;
        // An unrelated order may have the id of a part that was never begun.
        let is_own = |part: &&RunPart| part.part > 1 && part.state != PartState::Used;
        for part in run.parts.iter().filter(is_own).filter(|_| run.id == tid.as_str()) {
            let id = part.transfer.id.parse();
            ids.push(id.map_err(|_| client.unexpected("/dec", "expected the transfer id of a part"))?);
        }
        Ok(ids)
    }

    /// The state of the [rejected ids](Self::ids_to_reject) after their batch, and of any part that the maker has begun in
    /// the meantime.
    fn after_rejections(&self, payer: Payer, ids: &[Label], verdict: &BatchStatus) -> Result<Vec<Transfer>> {
        let look_up = |id| self.transfer_after(payer, id, verdict);
        let mut parts = ids.iter().map(look_up).collect::<Result<Vec<_>>>()?;
        let Some(first) = ids.first() else { return Ok(parts) };
        for id in self.ids_to_reject(payer, first)?.iter().filter(|id| !ids.contains(id)) {
            parts.push(self.transfer_after(payer, id, verdict)?);
        }
        Ok(parts)
    }
}
