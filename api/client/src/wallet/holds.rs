//! Coins that are set aside until something is delivered. Each order counts as the signer's approval, and the last one
//! that is needed executes it.

use std::time::Duration;

use dgt_api_types::OpenHold;
use txfamilies::dec::{AccountId, Decimal, Label, Order, RecordName, Settlement, Violation};

use super::{Approval, PaymentError, Wallet};
use crate::error::Result;
use crate::items::Items;
use crate::signer::end_ms;

impl Wallet {
    /// Sets coins aside for a payee, in a hold whose name is the transfer id. The payer can release it, the payee can
    /// refund it, and an `arbiter` can do either. Once the time `lasts` is over, the payer can also refund it.
    pub fn hold_for(
        &self,
        (payee, arbiter): (AccountId, Option<AccountId>),
        amount: Decimal,
        lasts: Duration,
        transfer_id: &str,
    ) -> Result<Approval, PaymentError> {
        let (name, until_ms) = (self.checked(transfer_id)?, end_ms(self.client().now_ms()?, lasts));
        self.give_or_join(
            self.order(Order::Hold { name, payee, amount, until_ms, arbiter }, transfer_id)?,
            lasts,
        )
    }

    /// Pays the hold with this payer and name to its payee. `transfer_id` is a new one of this account.
    pub fn release(&self, payer: AccountId, name: &str, transfer_id: &str) -> Result<Approval, PaymentError> {
        self.settle(Settlement::Release, (payer, name), transfer_id)
    }

    /// Like [`Wallet::release`], but the coins return to the payer.
    pub fn refund(&self, payer: AccountId, name: &str, transfer_id: &str) -> Result<Approval, PaymentError> {
        self.settle(Settlement::Refund, (payer, name), transfer_id)
    }

    /// The open holds that the account has made, as of one block.
    pub fn holds(&self) -> Items<OpenHold> {
        self.reader().holds_from(&self.account())
    }

    /// The open holds of which the account is the payee, as of one block.
    pub fn incoming_holds(&self) -> Items<OpenHold> {
        self.reader().holds_for(&self.account())
    }

    fn settle(
        &self,
        how: Settlement,
        (payer, name): (AccountId, &str),
        transfer_id: &str,
    ) -> Result<Approval, PaymentError> {
        let name = name.parse().map_err(|violation: Violation| self.signer.client.unsigned(&violation))?;
        let payee = self.payee_of(payer, &name, transfer_id)?;
        self.approve_order(Order::Settle { how, name, payer, payee, made_by: None }, transfer_id)
    }

    /// A repeat finds no hold any more, but the record of its transfer id has the payee.
    fn payee_of(&self, payer: AccountId, name: &Label, transfer_id: &str) -> Result<AccountId> {
        let client = self.client();
        if let Some(hold) = self.hold_at(&RecordName::Hold(payer, name.clone()).address())? {
            return Ok(hold.payee);
        }
        let execution = client.known_transfer(self.account(), &self.checked(transfer_id)?)?.execution;
        match execution.as_ref().and_then(|it| it.instruction.order()) {
            Some(Order::Settle { payee, .. }) => Ok(*payee),
            _ => Err(client.unsigned(&format_args!("{payer} has no hold {name}"))),
        }
    }
}
