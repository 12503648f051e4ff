//! Pays a contract, which cannot spend its caller's coins: a hold sets them aside, and a call takes them.

use std::time::Duration;

use ledger_types::contract::{Callee, ContractSetting};
use txfamilies::UnsignedTransaction;
use txfamilies::dec::{ContractCall, Decimal, PendingTransfer, Ticket};

use super::giving::unknown;
use super::{Approval, Intent, Payment, PaymentError, Wallet};
use crate::error::Result;
use crate::signer::{end_ms, hold_for};
use crate::submit::rejection_in;

impl Wallet {
    /// Pays a contract: holds the coins for it, and makes a call, which is its name, a version and a payload. Both take
    /// effect or neither.
    ///
    /// The hold's name is the transfer id, and repeats are as for [`Wallet::pay`]: one with another call is
    /// [`PaymentError::TransferIdUsed`]. If the contract leaves the coins in the hold, the payer can refund them once the
    /// time `lasts` is over.
    pub fn hold(
        &self,
        amount: Decimal,
        transfer_id: &str,
        lasts: Duration,
        (contract, version, call): (&str, &str, impl Into<Vec<u8>>),
    ) -> Result<Payment, PaymentError> {
        let tid = self.checked(transfer_id)?;
        let ticket =
            self.order(hold_for(contract, amount, tid, self.client().now_ms()?, lasts), transfer_id)?;
        let call =
            ContractCall { contract: contract.to_owned(), version: version.to_owned(), payload: call.into() };
        let unsigned =
            self.signer.call_until(ticket.expires_ms(), (contract, version, call.payload.clone()))?;
        let intent = Intent { call: Some(call), ..Intent::lasting(ticket, lasts) };
        self.give_now(intent, vec![(&self.signer, unsigned)])
    }

    /// Approves a payment to a contract from an account with other owners, together with the call that it is for. The
    /// last approval holds the coins and makes the call, and both take effect or neither.
    ///
    /// The hold is named after the call, so no other call can take it. `lasts` must leave time for all approvals. The
    /// contract must take the hold with the SDK's `dec::take_approved`. The last owner's key signs the call.
    pub fn approve_call(
        &self,
        amount: Decimal,
        transfer_id: &str,
        lasts: Duration,
        call: &ContractCall,
    ) -> Result<Approval, PaymentError> {
        let client = self.client();
        if call.payload.len() > ContractCall::PAYLOAD_BYTES {
            let most = ContractCall::PAYLOAD_BYTES;
            return Err(client
                .unsigned(&format_args!("a call that needs approvals is limited to {most} bytes"))
                .into());
        }
        let ticket = self.order(call.hold(amount, end_ms(client.now_ms()?, lasts)), transfer_id)?;
        let intent = Intent::lasting(ticket, lasts);
        if let Some(pending) = self.pending_like(&intent)? {
            return self.give_as_pending(&PendingTransfer { call: Some(call.clone()), ..pending }, None);
        }
        self.give_for_call(intent, call, self.is_last_approval(None)?)
    }

    /// The call that takes the hold in a ticket. It acts for no role, since the contract must not care who makes it.
    fn approved_call(&self, ticket: &Ticket, call: &ContractCall) -> Result<UnsignedTransaction> {
        let signer = &self.signer;
        let ContractCall { contract, version, payload } = call;
        // The first owner has chosen the name, and could otherwise have this key sign for any family.
        let deployed = ContractSetting::find(contract, |address| self.client().state(address))?;
        if !deployed.is_some_and(|it| it.calls.contains(&Callee::Dec)) {
            return Err(signer
                .client
                .unsigned(&format_args!("{contract:?} is not a contract that can accept a hold")));
        }
        signer.call_until(ticket.expires_ms(), (contract, version, payload.clone()))
    }

    pub(super) fn give_for_call(
        &self,
        mut intent: Intent,
        call: &ContractCall,
        is_last: bool,
    ) -> Result<Approval, PaymentError> {
        let (caller, unsigned) = (self.signer.without_role(), self.approved_call(&intent.ticket, call)?);
        intent.ticket.call = Some(call.clone());
        let has_call = is_last || !self.companions.is_empty();
        match self.give(intent, Vec::from_iter(has_call.then(|| (&caller, unsigned.clone()))))? {
            // Another owner's approval came in between, so this one was the last.
            Approval::Paid(payment) if !has_call && !payment.is_repeat => {
                self.call_late(unsigned, &payment).map(Approval::Paid)
            }
            approval => Ok(approval),
        }
    }

    fn call_late(&self, call: UnsignedTransaction, payment: &Payment) -> Result<Payment, PaymentError> {
        let doubt = |error: &dyn std::fmt::Display| {
            unknown(format_args!("the coins are held for the call, but {error}"))
        };
        let batch = self.signer.without_role().sign([call]);
        let batch = batch.map_err(|error| PaymentError::HeldWithoutCall { reason: error.to_string() })?;
        let status = self.decide(&batch).map_err(|error| doubt(&error))?;
        if let Some(reason) = rejection_in(&status) {
            return Err(PaymentError::HeldWithoutCall { reason: reason.to_owned() });
        }
        let receipts = self
            .signer
            .client
            .receipts_of(&batch, status, self.time_left())
            .map_err(|error| doubt(&error))?;
        Ok(Payment { receipt: receipts.into_iter().next(), ..payment.clone() })
    }
}
