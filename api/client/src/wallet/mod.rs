//! Pays from an account, at most once for each transfer id.
//!
//! A rejected batch says little about a payment, since it may be the repeat of one that was made. So after any
//! rejection, the wallet asks what has become of the transfer id, at that block or a later one. If it gets no answer,
//! the outcome is unknown (D2 in `txfamilies/src/dec/transfer_record.rs`). The wallets for Python and JavaScript follow
//! the same rules, and `dgt dec` uses this one.

mod attempts;
mod outcome;
mod transfer_id;

use std::fmt::Display;
use std::time::Duration;

use dgt_api_types::{BalanceChange, BatchStatus, ErrorKind};
use ledger_types::TransactionId;
use ledger_types::proto::client::{Batch, Transaction};
use txfamilies::UnsignedTransaction;
use txfamilies::dec::{
    AccountId, Command, Decimal, Label, Order, Payer, Payload, Reuse, Tally, Transfer, Violation,
};

use self::attempts::Attempt;
pub use self::outcome::{Approval, Payment, PaymentError, Standing};
pub use self::transfer_id::check_transfer_id;
use crate::client::Client;
use crate::error::{Error, Result};
use crate::items::Items;
use crate::signer::{Signer, VALID_SECONDS, hold_for};
use crate::submit::rejection_in;

/// Long enough for a network to replace a leader that has failed.
const PATIENCE: Duration = Duration::from_secs(60);
/// How an older protocol rejects an order with [`Reuse::Never`].
const UNKNOWN_VERSION: &str = "family dec 1.1";

/// An account, and a key that may order its payments. Clones are cheap, and many threads may pay at once.
#[derive(Clone)]
pub struct Wallet {
    signer: Signer,
    /// `None` for the signer's own account.
    account: Option<AccountId>,
    reuse: Reuse,
    patience: Duration,
    is_fresh: bool,
}

impl Wallet {
    /// A wallet for the signer's own account, or that of its role.
    pub fn new(signer: Signer) -> Self {
        Self { signer, account: None, reuse: Reuse::AfterAWeek, patience: PATIENCE, is_fresh: false }
    }

    /// A wallet for another account, of which the signer is an owner.
    #[must_use]
    pub fn of_account(&self, account: AccountId) -> Self {
        Self { account: Some(account), ..self.clone() }
    }

    /// A wallet whose transfer ids never pay a second time, instead of not for 7 days. The network needs protocol 6.
    #[must_use]
    pub fn once(&self) -> Self {
        Self { reuse: Reuse::Never, ..self.clone() }
    }

    /// A wallet that waits this long for a verdict, and then for the answer about its id. The default is 60 s.
    #[must_use]
    pub fn waiting_for(&self, patience: Duration) -> Self {
        Self { patience, ..self.clone() }
    }

    /// A wallet whose reads are [fresh](Client::fresh).
    #[must_use]
    pub fn fresh(&self) -> Self {
        Self { is_fresh: true, ..self.clone() }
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

    /// What has become of a transfer id.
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

    /// Like [`Wallet::pay`], for any order.
    pub fn execute(&self, order: Order, transfer_id: &str) -> Result<Payment, PaymentError> {
        let tid = self.checked(transfer_id)?;
        let payload = self.payload(order.into(), Some(tid.clone()), self.client().now_ms()?)?;
        self.give_now(payload, &tid, None)
    }

    /// Like [`Wallet::approve`], for any order.
    pub fn approve_order(&self, order: Order, transfer_id: &str) -> Result<Approval, PaymentError> {
        let tid = self.checked(transfer_id)?;
        let payload = self.payload(order.into(), Some(tid.clone()), self.client().now_ms()?)?;
        self.give(&payload, &tid, None)
    }

    /// Pays a contract: holds the coins for it, and makes a call, which is its name, a version and a payload. Both take
    /// effect or neither.
    ///
    /// The hold's name is the transfer id, and repeats are as for [`Wallet::pay`], whatever their call's payload. If the
    /// contract leaves the coins in the hold, the payer can refund them once the time `lasts` is over.
    pub fn hold(
        &self,
        amount: Decimal,
        transfer_id: &str,
        lasts: Duration,
        (contract, version, call): (&str, &str, impl Into<Vec<u8>>),
    ) -> Result<Payment, PaymentError> {
        let tid = self.checked(transfer_id)?;
        let now_ms = self.client().now_ms()?;
        let hold = hold_for(contract, amount, tid.clone(), now_ms, lasts);
        let payload = self.payload(hold.into(), Some(tid.clone()), now_ms)?;
        let call = self.signer.call_after(&payload, (contract, version, call.into()))?;
        self.give_now(payload, &tid, Some(call))
    }

    /// Makes certain that a transfer id has not paid, and that no earlier call of this signer will. It succeeds only
    /// then, and is safe to repeat.
    ///
    /// If the account needs one approval, the id is void for 7 days. Otherwise this withdraws the signer's approval,
    /// and voids all that it has signed with an earlier time and that are not counted yet, whatever their id.
    pub fn cancel(&self, transfer_id: &str) -> Result<Transfer, PaymentError> {
        let tid = self.checked(transfer_id)?;
        let payload = self.payload(Command::Cancel, Some(tid.clone()), self.client().now_ms()?)?;
        let status = self.decide(&self.signer.sign([self.transaction(&payload)])?)?;
        let transfer = self.transfer_after(self.account().into(), &tid, &status).map_err(unknown)?;
        let rejection = rejection_in(&status);
        match (self.standing(&transfer, &payload, rejection), rejection) {
            (Standing::Cancelled(_), _) | (Standing::Unused, None) => Ok(transfer),
            (Standing::Executed(_), _) => Err(PaymentError::AlreadyPaid(transfer.into())),
            (Standing::Pending(_), _) => {
                let reason = rejection.unwrap_or("other owners have approved it").to_owned();
                Err(PaymentError::StillPending { reason, transfer: transfer.into() })
            }
            (Standing::Unknown, _) => Err(used_for_unknown(&tid)),
            // Nothing was cancelled, so nothing about the payment is final.
            (Standing::Unused, Some(reason)) => {
                Err(PaymentError::Rejected { reason: reason.to_owned(), is_final: false })
            }
        }
    }
}

/// The steps of a payment. `dgt dec` takes them one by one, because it notes and names a batch before it posts it.
#[doc(hidden)]
impl Wallet {
    pub fn payload(&self, command: Command, tid: Option<Label>, now_ms: u64) -> Result<Payload> {
        // Whoever reads an order would otherwise take the real signer's account. Other commands must not have `by`.
        let is_named = self.signer.is_for_another() && matches!(command, Command::Order(_));
        Ok(Payload {
            by: self.account.or(is_named.then(|| self.account())),
            tid,
            valid: VALID_SECONDS,
            network: Some(self.signer.client.network_id()?),
            ..Payload::new(command, now_ms)
        })
    }

    pub fn sign(&self, payload: &Payload, nonce: String) -> Result<Transaction> {
        self.signer.sign_transaction(self.transaction(payload).with_nonce(nonce))
    }

    /// The transfer as of the block that decided a batch, or a later one. An older one may lack the payment.
    pub fn transfer_after(&self, payer: Payer, tid: &Label, verdict: &BatchStatus) -> Result<Transfer> {
        let client = match rejection_in(verdict) {
            Some(_) => self.client(),
            None => self.client().after(verdict.id),
        };
        // The client's position sees to that, unless a proxy drops it.
        let transfer = client.transfer(payer, tid)?;
        if verdict.block_num.is_some_and(|decided| transfer.height < decided.0) {
            return Err(client.unexpected("/dec", "the node lacks the block that decided the batch"));
        }
        Ok(transfer)
    }

    pub fn standing<'t>(
        &self,
        transfer: &'t Transfer,
        payload: &Payload,
        rejection: Option<&str>,
    ) -> Standing<'t> {
        let names_id = rejection == Some(&Violation::TidUsed { tid: transfer.tid.clone() }.to_string());
        let reuse = match payload.command {
            // Whoever cancels wants to know that the id has never paid.
            Command::Cancel | Command::CancelPayout => Reuse::Never,
            _ => self.reuse,
        };
        Standing::of(transfer, reuse, names_id || payload.timestamp_ms < transfer.free_ms)
    }
}

impl Wallet {
    fn client(&self) -> Client {
        self.signer.client.retrying_for(self.patience)
    }

    fn reader(&self) -> Client {
        if self.is_fresh { self.signer.client.fresh() } else { self.signer.client.clone() }
    }

    fn checked(&self, transfer_id: &str) -> Result<Label> {
        check_transfer_id(transfer_id).map_err(|problem| self.signer.client.unsigned(&problem))
    }

    fn transaction(&self, payload: &Payload) -> UnsignedTransaction {
        let reuse = if payload.command == Command::Cancel { Reuse::AfterAWeek } else { self.reuse };
        payload.recorded_transaction(self.account(), reuse)
    }

    fn give_now(
        &self,
        payload: Payload,
        tid: &Label,
        call: Option<UnsignedTransaction>,
    ) -> Result<Payment, PaymentError> {
        match self.give(&Payload { now: true, ..payload }, tid, call)? {
            Approval::Paid(payment) => Ok(payment),
            Approval::Pending(_) => Err(unknown("the receipt shows an approval, which was not asked for")),
        }
    }

    fn give(
        &self,
        payload: &Payload,
        tid: &Label,
        call: Option<UnsignedTransaction>,
    ) -> Result<Approval, PaymentError> {
        // The ledger would accept it, use the id, and move nothing.
        if matches!(payload.command, Command::Order(Order::Pay { to, .. }) if to == self.account()) {
            return Err(self.signer.client.unsigned(&"the payee is the payer").into());
        }
        let batch = self.signer.sign([self.transaction(payload)].into_iter().chain(call))?;
        let attempt = Attempt {
            network: payload.network,
            account: self.account(),
            tid: tid.clone(),
            batch: batch.header_signature.clone(),
            expires_ms: payload.expires_ms(),
        };
        let earlier = attempt.begin(payload.timestamp_ms);
        let decided = self.decide(&batch);
        if !matches!(decided, Err(PaymentError::Unknown { .. })) {
            attempt.end();
        }
        let status = decided?;
        match rejection_in(&status) {
            Some(reason) => self.after_rejection(payload, tid, (reason, &status), &earlier),
            None => self.after_commit(&batch, status),
        }
    }

    fn decide(&self, batch: &Batch) -> Result<BatchStatus, PaymentError> {
        self.signer.client.decide(batch, &[], self.patience, true).map_err(|error| match error {
            Error::Undecided { .. } => unknown(error),
            _ => PaymentError::NotSent(error),
        })
    }

    fn after_commit(&self, batch: &Batch, status: BatchStatus) -> Result<Approval, PaymentError> {
        let mut receipts =
            self.signer.client.receipts_of(batch, status, self.patience).map_err(unknown)?.into_iter();
        let of_order = receipts.next().ok_or_else(|| unknown("the order has no receipt"))?;
        let payment = Payment { transaction: of_order.id, is_repeat: false, receipt: receipts.next() };
        Ok(Tally::of(&of_order.into()).map_or(Approval::Paid(payment), Approval::Pending))
    }

    fn after_rejection(
        &self,
        payload: &Payload,
        tid: &Label,
        (reason, status): (&str, &BatchStatus),
        earlier: &[Attempt],
    ) -> Result<Approval, PaymentError> {
        let doubt =
            |cause: &dyn Display| unknown(format_args!("this call was rejected ({reason}), but {cause}"));
        let transfer = self.transfer_after(self.account().into(), tid, status);
        let transfer =
            transfer.map_err(|error| doubt(&format_args!("an earlier one may have paid: {error}")))?;
        let is_same = |command: &Command| payload.command.repeats(command);
        match self.standing(&transfer, payload, Some(reason)) {
            Standing::Executed(first) if is_same(&first.command) => {
                let transaction = TransactionId(first.transaction);
                Ok(Approval::Paid(Payment { transaction, is_repeat: true, receipt: None }))
            }
            Standing::Executed(_) | Standing::Cancelled(_) => {
                Err(PaymentError::TransferIdUsed(transfer.into()))
            }
            Standing::Pending(pending) => {
                let is_approved = pending.approved_by.contains(&self.signer.account())
                    && pending.command.as_ref().is_some_and(is_same)
                    && pending.reuse >= self.reuse;
                if is_approved && !payload.now {
                    return Ok(Approval::Pending(pending.tally()));
                }
                Err(PaymentError::StillPending { reason: reason.to_owned(), transfer: transfer.into() })
            }
            Standing::Unknown => Err(used_for_unknown(tid)),
            Standing::Unused if self.may_commit(earlier, transfer.time_ms) => {
                Err(doubt(&"an earlier one may still pay; cancel the transfer id to be certain"))
            }
            Standing::Unused => {
                let hint = if reason.contains(UNKNOWN_VERSION) { "; once needs dgt.protocol 6" } else { "" };
                Err(PaymentError::Rejected { reason: format!("{reason}{hint}"), is_final: status.is_final })
            }
        }
    }

    /// Whether one of these attempts can commit after the block of this time.
    fn may_commit(&self, attempts: &[Attempt], time_ms: u64) -> bool {
        let is_over = |attempt: &Attempt| {
            let status = || self.signer.client.statuses(&[&attempt.batch], Duration::ZERO);
            attempt.expires_ms <= time_ms || status().is_ok_and(|found| found.iter().all(|it| it.is_final))
        };
        !attempts.iter().all(is_over)
    }
}

fn unknown(reason: impl Display) -> PaymentError {
    PaymentError::Unknown { reason: reason.to_string() }
}

fn used_for_unknown(tid: &Label) -> PaymentError {
    unknown(format_args!(
        "the transfer id {tid} is used, but this node cannot tell for what; ask one with a longer history"
    ))
}
