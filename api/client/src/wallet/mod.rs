//! Pays from an account, at most once for each transfer id.
//!
//! A rejected batch says little about a payment, since it may be the repeat of one that was made. So after any
//! rejection, the wallet asks what has become of the transfer id, at that block or a later one. If it gets no answer,
//! the outcome is unknown (D2 in `txfamilies/src/dec/transfer_record.rs`). The wallets for Python and JavaScript follow
//! the same rules, and `dgt dec` and the gateway use this one.

mod attempts;
mod calls;
mod giving;
mod holds;
mod intent;
mod listed;
mod outcome;
mod owners;
mod payouts;
mod pending;
mod rejections;
mod requests;
mod run_steps;
mod runs;
mod standing;
mod tokens;
mod transfer_id;
mod withdrawals;

use std::time::{Duration, Instant};

use dgt_api_types::{BalanceChange, ErrorKind};
use ledger_types::TransactionId;
use txfamilies::UnsignedTransaction;
use txfamilies::dec::{
    AccountId, Decimal, Instruction, Label, Order, Payer, Reuse, Ticket, Trade, TradeTerms, Transfer,
    Violation,
};

pub use self::attempts::OpenAttempt;
pub use self::intent::Intent;
pub use self::listed::ListedOrder;
pub use self::outcome::{Approval, Payment, PaymentError};
pub use self::run_steps::{RunStep, RunSteps};
pub use self::runs::{RunOutcome, RunPartOutcome, RunPurpose};
pub use self::standing::{Closure, Standing};
pub use self::transfer_id::check_transfer_id;
use crate::client::Client;
use crate::error::Result;
use crate::items::Items;
use crate::signer::{PATIENCE, Signer, VALID_SECONDS, end_ms};
use crate::time::clock_ms;

/// An account, and a key that may order its payments. Clones are cheap, and many threads may pay at once.
#[derive(Clone)]
pub struct Wallet {
    signer: Signer,
    /// `None` for the signer's own account.
    account: Option<AccountId>,
    reuse: Reuse,
    patience: Duration,
    /// If set, `patience` counts from here for all requests together.
    began: Option<Instant>,
    is_fresh: bool,
    /// What follows each order in its batch.
    companions: Vec<UnsignedTransaction>,
    valid_seconds: u64,
    /// The chain's time, if the caller has read it and decided to trust it.
    trusted_ms: Option<u64>,
}

impl Wallet {
    /// A wallet for the signer's own account, or that of its role.
    pub fn new(signer: Signer) -> Self {
        Self {
            signer,
            account: None,
            reuse: Reuse::Never,
            patience: PATIENCE,
            began: None,
            is_fresh: false,
            companions: Vec::new(),
            valid_seconds: VALID_SECONDS,
            trusted_ms: None,
        }
    }

    /// A wallet for another account, of which the signer is an owner.
    #[must_use]
    pub fn of_account(&self, account: AccountId) -> Self {
        Self { account: Some(account), ..self.clone() }
    }

    /// A wallet whose transfer ids never pay a second time, which is the default.
    #[must_use]
    pub fn once(&self) -> Self {
        Self { reuse: Reuse::Never, ..self.clone() }
    }

    /// A wallet whose transfer ids are free again after 7 days. A later retry then pays a second time.
    #[must_use]
    pub fn reusing_ids(&self) -> Self {
        Self { reuse: Reuse::AfterAWeek, ..self.clone() }
    }

    /// A wallet that waits this long for a verdict, and then for the answer about its id. The default is 60 s.
    #[must_use]
    pub fn waiting_for(&self, patience: Duration) -> Self {
        Self { patience, ..self.clone() }
    }

    /// A wallet for one operation, whose requests share the timeout from now on. Afterwards, each tries every node once.
    #[doc(hidden)]
    #[must_use]
    pub fn with_deadline(&self) -> Self {
        Self { began: Some(Instant::now()), ..self.clone() }
    }

    /// A wallet whose reads are [fresh](Client::fresh).
    #[must_use]
    pub fn fresh(&self) -> Self {
        Self { is_fresh: true, ..self.clone() }
    }

    /// A wallet whose order shares its batch with these transactions, such as a [row](Client::prepare_put) that books it.
    /// All take effect or none, so an order that needs more approvals is rejected. The repeat of an order that has paid
    /// executes none of them, also if it has paid without them. The batch cannot carry private values.
    #[must_use]
    pub fn together_with(&self, transactions: impl IntoIterator<Item = UnsignedTransaction>) -> Self {
        Self { companions: transactions.into_iter().collect(), ..self.clone() }
    }

    pub fn account(&self) -> AccountId {
        self.account.unwrap_or_else(|| self.signer.account())
    }

    /// The coins in the account. One that has never received any has 0.
    pub fn balance(&self) -> Result<Decimal> {
        let client = self.reader();
        match client.account(&self.account()) {
            Err(error) if error.is(ErrorKind::AccountNotFound) => Ok(Decimal::default()),
            account => {
                account?.balance.parse().map_err(|_| client.unexpected("/dec/accounts", "invalid balance"))
            }
        }
    }

    /// The changes to the balance, newest first.
    pub fn history(&self) -> Items<BalanceChange> {
        self.reader().balance_changes(&self.account())
    }

    /// What has become of a transfer id. For a split payment run, that is only the first part: use [`Wallet::run`].
    /// Unless the id is paid for ever, the read is [fresh](Client::fresh).
    pub fn transfer(&self, transfer_id: &str) -> Result<Transfer> {
        self.reader().transfer(self.account(), &self.checked(transfer_id)?)
    }

    /// Pays, and succeeds only if the coins have moved. If more approvals are needed, it is rejected.
    ///
    /// A repeat returns the first payment. So take `transfer_id` from your own records, such as an invoice's number, and
    /// repeat the call after [`PaymentError::Unknown`] or a crash.
    pub fn pay(&self, to: AccountId, amount: Decimal, transfer_id: &str) -> Result<Payment, PaymentError> {
        self.execute(Order::Pay { to, amount, purchase: None }, transfer_id)
    }

    /// Approves a payment from an account with several owners. The last approval that is needed pays.
    pub fn approve(
        &self,
        to: AccountId,
        amount: Decimal,
        transfer_id: &str,
    ) -> Result<Approval, PaymentError> {
        self.approve_order(Order::Pay { to, amount, purchase: None }, transfer_id)
    }

    /// Like [`Wallet::pay`], for any order, such as one that mints tokens or releases a hold.
    pub fn execute(&self, order: Order, transfer_id: &str) -> Result<Payment, PaymentError> {
        self.give_now(self.order(order, transfer_id)?, Vec::new())
    }

    /// Like [`Wallet::approve`], for any order.
    pub fn approve_order(&self, order: Order, transfer_id: &str) -> Result<Approval, PaymentError> {
        self.give(self.order(order, transfer_id)?, Vec::new())
    }

    /// Approves an offer of tokens to one buyer, which the last approval opens for the time `lasts`. It reserves nothing,
    /// and any one owner can [reject](Wallet::reject) it until it is accepted.
    ///
    /// The transfer id names the offer, and is used for ever. A repeat says how the offer stands.
    pub fn offer(
        &self,
        buyer: AccountId,
        terms: TradeTerms,
        lasts: Duration,
        transfer_id: &str,
    ) -> Result<Approval, PaymentError> {
        let until_ms = end_ms(self.client().now_ms()?, lasts);
        self.give_or_join(self.order(Trade::Offer { buyer, terms, until_ms }, transfer_id)?, lasts)
    }

    /// Approves the acceptance of the offer that the seller has opened under its id `offer`. The last approval moves the
    /// tokens and the coins, or is rejected. `transfer_id` is the buyer's own, and is used for ever.
    pub fn accept(
        &self,
        seller: AccountId,
        offer: &str,
        terms: TradeTerms,
        transfer_id: &str,
    ) -> Result<Approval, PaymentError> {
        let offer = offer.parse().map_err(|violation: Violation| self.signer.client.unsigned(&violation))?;
        self.give(self.order(Trade::Accept { seller, offer, terms }, transfer_id)?, Vec::new())
    }
}

impl Wallet {
    fn unsigned_order(&self, ticket: &Ticket, approves: Option<TransactionId>) -> UnsignedTransaction {
        match approves {
            Some(first) => ticket.approval_of(first, self.account()),
            None => ticket.transaction(self.account()),
        }
    }

    /// Signing checks this too, but without the wallet's retries.
    fn require_protocol(&self) -> Result<()> {
        self.client().require_write_protocol()
    }

    fn client(&self) -> Client {
        self.signer.client.retrying_for(self.time_left())
    }

    fn time_left(&self) -> Duration {
        self.began.map_or(self.patience, |began| self.patience.saturating_sub(began.elapsed()))
    }

    fn reader(&self) -> Client {
        if self.is_fresh { self.signer.client.fresh() } else { self.signer.client.clone() }
    }

    fn checked(&self, transfer_id: &str) -> Result<Label> {
        check_transfer_id(transfer_id).map_err(|problem| self.signer.client.unsigned(&problem))
    }

    fn order(&self, order: impl Into<Instruction>, transfer_id: &str) -> Result<Ticket> {
        self.ticket(order.into(), Some(self.checked(transfer_id)?), self.signing_time_ms()?)
    }

    fn signing_time_ms(&self) -> Result<u64> {
        match self.trusted_ms {
            Some(trusted_ms) => Ok(trusted_ms.max(clock_ms())),
            None => self.client().signing_time_ms(),
        }
    }

    /// The instruction as this wallet signs it.
    #[doc(hidden)]
    pub fn ticket(&self, instruction: Instruction, tid: Option<Label>, now_ms: u64) -> Result<Ticket> {
        // Whoever reads an order would otherwise take the real signer's account. Other commands must not have `by`.
        let is_named = self.signer.is_for_another() && instruction.is_order();
        let uses_id =
            tid.is_some() && Payer::of(&instruction, self.account()).is_some() && !instruction.is_cancel();
        let ticket = Ticket::new(instruction, now_ms);
        Ok(Ticket {
            by: self.account.or(is_named.then(|| self.account())),
            tid,
            reuse: if uses_id { ticket.reuse.max(self.reuse) } else { ticket.reuse },
            valid: self.valid_seconds,
            network: Some(self.signer.client.network_id()?),
            ..ticket
        })
    }
}
