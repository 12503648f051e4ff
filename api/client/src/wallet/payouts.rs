//! Pays coins out of the coin's pools.

use txfamilies::dec::{AccountId, CoinPool, Command, Decimal};

use super::{Approval, PaymentError, Wallet};

impl Wallet {
    /// Approves a payout as one of the coin's issuers. The last approval that is needed pays, and a repeat returns the
    /// first payment. The pools have their own transfer ids.
    pub fn approve_payout(
        &self,
        pool: CoinPool,
        to: AccountId,
        amount: Decimal,
        transfer_id: &str,
    ) -> Result<Approval, PaymentError> {
        let issuer = self.of_issuer();
        issuer.give(issuer.order(Command::Payout { pool, to, amount }, transfer_id)?, Vec::new())
    }

    /// An issuer signs for the pools, and not for the wallet's account.
    pub(super) fn of_issuer(&self) -> Self {
        Self { account: None, ..self.clone() }
    }
}
