//! Gives an order that the caller has built in full, as `dgt dec` does from its command line.

use txfamilies::dec::Violation;

use super::giving::outcome_of_use;
use super::{Approval, Intent, PaymentError, Standing, Wallet};

#[doc(hidden)]
impl Wallet {
    /// A wallet that signs with the chain's time `now_ms`, or a later clock's, and whose orders are valid for this long.
    #[must_use]
    pub fn signing_at(&self, now_ms: u64, valid_seconds: u64) -> Self {
        Self { trusted_ms: Some(now_ms), valid_seconds, ..self.clone() }
    }

    /// Like [`Wallet::approve_order`], with all that a [ticket](Wallet::ticket) can express, and with the call of a hold.
    pub fn send(&self, intent: Intent) -> Result<Approval, PaymentError> {
        if let Some(call) = intent.call.clone() {
            let call = (call.contract.as_str(), call.version.as_str(), call.payload);
            let unsigned = self.signer.call_until(intent.ticket.expires_ms(), call)?;
            return self.give(intent, vec![(&self.signer, unsigned)]);
        }
        let Some(call) = intent.ticket.call.clone() else { return self.give_with_call(intent, None, None) };
        let tid = intent.ticket.tid.as_ref().ok_or_else(|| self.signer.client.unsigned(&Violation::NoTid))?;
        let pending = self.client().known_transfer(self.account(), tid)?.pending;
        self.give_with_call(intent, Some(&call), pending.as_ref())
    }

    /// What [`Wallet::send`] returns for a repeat, without signing anything. It is `None` if a fresh read shows that the
    /// id is not in use, and that the signer's approval of this order does not count.
    ///
    /// # Errors
    /// [`PaymentError::NotSent`] if the id's status cannot be read.
    pub fn recall(&self, intent: &Intent) -> Result<Option<Approval>, PaymentError> {
        let ticket = &intent.ticket;
        let tid = ticket.tid.as_ref().ok_or_else(|| self.signer.client.unsigned(&Violation::NoTid))?;
        let transfer = self.signer.client.transfer(self.payer_of(ticket), tid)?;
        match self.standing(transfer, intent, None, &[])? {
            (Standing::Approved(tally), _) if !ticket.now => Ok(Some(Approval::Pending(tally))),
            (standing, transfer) => outcome_of_use(&standing, &transfer).transpose(),
        }
    }
}
