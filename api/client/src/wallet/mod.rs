//! Pays from an account, at most once for each transfer id.
//!
//! A rejected batch says little about a payment, since it may be the repeat of one that was made. So after any
//! rejection, the wallet asks what has become of the transfer id, at that block or a later one. If it gets no answer,
//! the outcome is unknown (D2 in `txfamilies/src/dec/transfer_record.rs`). The wallets for Python and JavaScript follow
//! the same rules, and `dgt dec` uses this one.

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
mod run_steps;
mod runs;
mod standing;
mod tokens;
mod transfer_id;

use std::time::{Duration, Instant};

use dgt_api_types::{BalanceChange, ErrorKind, RejectionCode};
use ledger_types::TransactionId;
use ledger_types::proto::client::Transaction;
use txfamilies::UnsignedTransaction;
use txfamilies::dec::{
    AccountId, Command, Decimal, Instruction, Label, Order, Reuse, Ticket, Trade, TradeTerms, Transfer,
    Violation,
};

pub use self::attempts::OpenAttempt;
use self::giving::{unknown, used_for_unknown};
pub use self::intent::Intent;
pub use self::listed::ListedOrder;
pub use self::outcome::{Approval, Payment, PaymentError};
pub use self::run_steps::{Recovery, RunStep, RunSteps};
pub use self::runs::{RunOutcome, RunPartOutcome};
pub use self::standing::{Closure, Standing};
pub use self::transfer_id::check_transfer_id;
use crate::client::Client;
use crate::error::Result;
use crate::items::Items;
use crate::signer::{PATIENCE, Signer, VALID_SECONDS, end_ms};
use crate::submit::rejection_in;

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
}

impl Wallet {
    /// A wallet for the signer's own account, or that of its role.
    pub fn new(signer: Signer) -> Self {
        Self {
            signer,
            account: None,
            reuse: Reuse::AfterAWeek,
            patience: PATIENCE,
            began: None,
            is_fresh: false,
            companions: Vec::new(),
        }
    }

    /// A wallet for another account, of which the signer is an owner.
    #[must_use]
    pub fn of_account(&self, account: AccountId) -> Self {
        Self { account: Some(account), ..self.clone() }
    }

    /// A wallet whose transfer ids never pay a second time, instead of not for 7 days.
    #[must_use]
    pub fn once(&self) -> Self {
        Self { reuse: Reuse::Never, ..self.clone() }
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

    /// Makes certain that a transfer id has not paid, and that no earlier call of this signer will. It succeeds only
    /// then, and is safe to repeat. It works under any protocol. Prefer [`Wallet::reject`], which lasts for ever and can
    /// stop an order that other owners have approved, or a line of a pending run.
    ///
    /// If the account needs one approval, the id is void for 7 days. Otherwise this withdraws the signer's approval,
    /// and voids all that it has signed with an earlier time and that are not counted yet, whatever their id. An open
    /// offer is closed for good.
    pub fn cancel(&self, transfer_id: &str) -> Result<Transfer, PaymentError> {
        let tid = self.checked(transfer_id)?;
        // It voids only what was signed with an earlier time, perhaps by another process. So it reads the time.
        let ticket = self.ticket(Command::Cancel.into(), Some(tid.clone()), self.client().now_ms()?)?;
        let status = self.decide(&self.signer.sign([ticket.transaction(self.account())])?)?;
        let found = self.look_up((self.account().into(), &tid), &ticket.into(), Some(&status), &[]);
        let (standing, transfer) = found.map_err(unknown)?;
        let rejection = rejection_in(&status);
        let code = status.rejected_for().unwrap_or(RejectionCode::Rule);
        match (standing, rejection) {
            (Standing::Cancelled(_), _) | (Standing::Unused | Standing::Contested, None) => Ok(transfer),
            (
                Standing::Executed(_)
                | Standing::Repeated(_)
                | Standing::HeldWithoutCall(_)
                | Standing::NotCalled(_),
                _,
            ) => Err(PaymentError::AlreadyPaid(transfer.into())),
            (Standing::Pending(_) | Standing::Approved(_) | Standing::Blocked { .. }, _) => {
                let reason = rejection.unwrap_or("other owners have approved it").to_owned();
                Err(PaymentError::StillPending { reason, transfer: transfer.into() })
            }
            (Standing::Unknown, _) => Err(used_for_unknown(&transfer)),
            (Standing::Offered(_) | Standing::StillOffered(_), _) => {
                let reason = rejection.unwrap_or("other owners have opened the offer since").to_owned();
                Err(PaymentError::Rejected { code, reason, is_final: false })
            }
            // Nothing was cancelled, so nothing about the payment is final.
            (Standing::Unused | Standing::Contested, Some(reason)) => {
                Err(PaymentError::Rejected { code, reason: reason.to_owned(), is_final: false })
            }
        }
    }
}

/// The steps of a payment. `dgt dec` takes them one by one, because it notes and names a batch before it posts it.
#[doc(hidden)]
impl Wallet {
    pub fn ticket(&self, instruction: Instruction, tid: Option<Label>, now_ms: u64) -> Result<Ticket> {
        // Whoever reads an order would otherwise take the real signer's account. Other commands must not have `by`.
        let is_named = self.signer.is_for_another() && instruction.is_order();
        let ticket = Ticket::new(instruction, now_ms);
        Ok(Ticket {
            by: self.account.or(is_named.then(|| self.account())),
            tid,
            reuse: if ticket.instruction.is_cancel() { ticket.reuse } else { ticket.reuse.max(self.reuse) },
            valid: VALID_SECONDS,
            network: Some(self.signer.client.network_id()?),
            ..ticket
        })
    }

    pub fn sign(&self, ticket: &Ticket, nonce: String) -> Result<Transaction> {
        self.sign_approval(ticket, None, nonce)
    }

    /// `approves` is as in [`Intent`].
    pub fn sign_approval(
        &self,
        ticket: &Ticket,
        approves: Option<TransactionId>,
        nonce: String,
    ) -> Result<Transaction> {
        self.signer.sign_transaction(self.unsigned_order(ticket, approves).with_nonce(nonce))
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
        self.ticket(order.into(), Some(self.checked(transfer_id)?), self.client().signing_time_ms()?)
    }
}
