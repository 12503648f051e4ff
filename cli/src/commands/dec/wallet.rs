//! Signs and submits DEC commands, and reports their outcome. The library's wallet builds and signs them, and decides
//! what a rejection means. This adds what a person at a shell needs: guards against slips, notes and advice.

use std::io::Write;
use std::time::Duration;

use anyhow::{Result, anyhow, ensure};
use clap::Args;
use dgt_client::{Intent, Standing};
use ledger_types::TransactionId;
use ledger_types::proto::client as proto;
use txfamilies::BatchSigner as _;
use txfamilies::dec::{
    Account, AccountId, BalanceChange, Command, ContractCall, Instruction, Label, Payer, Payload,
    PendingTransfer, RecordName, Reuse, Tally, Ticket, Trade, Transfer, Violation,
};

use super::cautions;
use super::conclusion::Conclusion;
use super::deadline::Deadline;
use super::delivery::Delivery;
use super::guards::{check_own, check_twin};
use super::lookup::Lookup;
use super::namesakes::PendingNames;
use super::outcome::{SignedCommand, has_price, is_payment};
use super::standing::{self, acceptance_line, command_line};
use super::status_fields::status;
use crate::ask::{NoDoubt, confirm, warn};
use crate::connection::in_flight::{self, Enforced};
use crate::outcome::{self, Outcome};
use crate::parties::acting::Signer;
use crate::writing::attempt::{Attempt, Run, Token, done_by_last_run, post_unnoted};
use crate::writing::open_orders::OpenOrders;
use crate::writing::signing::Signing;

/// How long a command keeps asking what its rejection means. That lets a balancer find a node that has the block.
const LOOKUP_PATIENCE: Duration = Duration::from_secs(5);
const DO_RETRY: &str = "to learn the outcome, run the same command again on this machine within 15 minutes. Until \
     then, that command counts as a retry, and not as a second payment";
const DO_NOT_RETRY: &str = "do not run the command again: the batch is committed, and dgt has no record of this run, so a \
     retry would be a second payment";

/// The options for commands in which the signer acts on its own behalf.
#[derive(Debug, Args)]
pub(crate) struct AsKey {
    #[command(flatten)]
    signing: Signing,
    /// How long the signed order stays valid.
    #[arg(long, default_value_t = 300, value_name = "SECONDS", value_parser = clap::value_parser!(u64).range(1..=86_400))]
    valid: u64,
}

/// The options of a command that may need several approvals.
#[derive(Debug, Args)]
pub(crate) struct AsSigner {
    /// A transfer id, such as an invoice number. An id is executed at most once in 7 days, so the command is safe to
    /// retry. Co-signers approve the order by this id [default: a random id for a payment that needs no co-signer].
    #[arg(long, value_parser = transfer_id)]
    tid: Option<Label>,
    /// Reserve the transfer id permanently instead of for 7 days, so that an invoice is never paid a second time.
    #[arg(long, requires = "tid")]
    once: bool,
    /// If the order needs more approvals, have it rejected instead of leaving it pending.
    #[arg(long)]
    now: bool,
    #[command(flatten)]
    key: AsKey,
}

/// The options of a command that is sent on behalf of an account.
#[derive(Debug, Args)]
pub(crate) struct AsOwner {
    /// The account to act for [default: the signing key's account].
    #[arg(long, visible_alias = "from", value_name = "ACCOUNT")]
    by: Option<String>,
    #[command(flatten)]
    signer: AsSigner,
}

impl AsKey {
    /// The file that `--key` names.
    pub(super) fn file(&self) -> Option<&std::path::Path> {
        self.signing.key.as_deref()
    }

    pub(super) fn node(&self) -> Lookup<'_> {
        Lookup(&self.signing.connection)
    }

    pub(super) fn wallet(&self) -> Result<Wallet<'_>> {
        Ok(Wallet { valid: self.valid, ..Wallet::new(&self.signing)? })
    }

    /// Works under any protocol: somebody who wants to stop a payment cannot wait for an upgrade.
    pub(super) fn wallet_to_cancel(&self) -> Result<Wallet<'_>> {
        let key = self.signing.signer_for_any_protocol()?;
        Ok(Wallet { valid: self.valid, ..Wallet::with_key(&self.signing, key) })
    }
}

impl AsSigner {
    pub(super) fn wallet(&self) -> Result<Wallet<'_>> {
        let mut reuse = Reuse::AfterAWeek;
        if let Some(tid) = self.tid.as_ref().filter(|_| self.once) {
            dgt_client::check_transfer_id(tid.as_str()).map_err(anyhow::Error::msg)?;
            reuse = Reuse::Never;
        }
        self.tid.iter().try_for_each(check_spelling)?;
        Ok(Wallet { tid: self.tid.clone(), reuse, now: self.now, ..self.key.wallet()? })
    }
}

impl AsOwner {
    pub(super) fn wallet(&self) -> Result<Wallet<'_>> {
        self.signer.wallet()?.acting_for(self.by.as_deref())
    }
}

/// A key, a node, and the options that apply when a command is signed.
pub(super) struct Wallet<'a> {
    pub(super) node: Lookup<'a>,
    pub(super) key: Signer,
    pub(super) by: Option<AccountId>,
    pub(super) tid: Option<Label>,
    pub(super) reuse: Reuse,
    pub(super) now: bool,
    pub(super) valid: u64,
    pub(super) wait: Duration,
    /// The arguments that a safe repeat of the command needs besides its own.
    pub(super) repeat_with: Vec<String>,
    /// What a person is asked in any case, after all warnings.
    pub(super) question: Option<&'static str>,
    /// The question that a flag has answered.
    pub(super) answered: Option<&'static str>,
    /// The call that follows a hold. With `now`, it is in the same batch.
    pub(super) delivery: Option<Delivery>,
    /// Set by [`Wallet::end_ms`] if the order's end is given as a duration.
    pub(super) lasts: Option<Duration>,
    /// The first transaction of the only pending order that the signed order may join.
    pub(super) approves: Option<TransactionId>,
}

impl<'a> Wallet<'a> {
    pub(super) fn new(signing: &'a Signing) -> Result<Self> {
        Ok(Self::with_key(signing, signing.signer()?))
    }

    fn with_key(signing: &'a Signing, key: Signer) -> Self {
        Self {
            node: Lookup(&signing.connection),
            key,
            by: None,
            tid: None,
            reuse: Reuse::AfterAWeek,
            now: false,
            valid: Payload::DEFAULT_VALID,
            wait: Duration::from_secs(signing.wait),
            repeat_with: Vec::new(),
            question: None,
            answered: None,
            delivery: None,
            lasts: None,
            approves: None,
        }
    }

    pub(super) fn acting_for(self, account: Option<&str>) -> Result<Self> {
        Ok(Self { by: self.node.optional_account(account)?, ..self })
    }

    /// The acting account: `by` if it is set, otherwise the key's own account.
    pub(super) fn account(&self) -> AccountId {
        self.by.unwrap_or_else(|| AccountId::of_key(&self.key.seen))
    }

    /// Resolves `name` to an account. Defaults to the acting account.
    pub(super) fn account_or_own(&self, name: Option<&str>) -> Result<AccountId> {
        Ok(self.node.optional_account(name)?.unwrap_or_else(|| self.account()))
    }

    /// The end of a hold or an offer. A repeat is compared with the first order by the way in which it was given.
    pub(super) fn end_ms(&mut self, until: Deadline) -> Result<u64> {
        if let Deadline::After(span_ms) = until {
            self.lasts = Some(Duration::from_millis(span_ms));
        }
        until.time_ms(self.node)
    }

    pub(super) fn send(&self, out: &mut dyn Write, command: impl Into<Instruction>) -> Result<()> {
        self.give(out, command.into())?.publish()
    }

    /// Checks, signs and posts a command. It fails only if it has posted nothing.
    pub(super) fn give(&self, out: &mut dyn Write, command: Instruction) -> Result<Conclusion> {
        let is_payout = matches!(command.command(), Some(Command::Payout { .. }));
        ensure!(
            self.reuse == Reuse::AfterAWeek || command.is_order() || is_payout,
            "--once cannot be used with this command, because the command is neither an account's order nor a \
             payout. Remove --once"
        );
        if let (Some(tid), None, Some(Payer::Account(_))) =
            (&self.tid, self.by, Payer::of(&command, self.account()))
        {
            check_own(self.node, &self.key, tid, &command, self.reuse)?;
        }
        let caution = cautions::tell_of_order(
            self.node,
            (self.account(), self.tid.as_ref()),
            AccountId::of_key(&self.key.seen),
            &command,
            self.approved_call(),
        )?;
        let reuse = match Payer::of(&command, self.account()).zip(self.tid.as_ref()) {
            Some((payer, tid))
                if self.reuse == Reuse::AfterAWeek && command.command().is_some() && !command.is_cancel() =>
            {
                cautions::of_reused_id(self.node, payer, tid)?
            }
            _ => None,
        };
        self.question
            .or(reuse)
            .or(caution)
            .filter(|it| Some(*it) != self.answered)
            .map_or(Ok(()), confirm)?;
        // Only now, because a person may have taken longer than a signed command is valid.
        let mut ticket = self.ticket(command)?;
        // Other commands ignore their id, and a later cancellation withdraws later approvals.
        let has_id = self.tid.is_some() && Payer::of(&ticket.instruction, self.account()).is_some();
        if has_id && !ticket.instruction.is_cancel() {
            let enforced = if ticket.reuse == Reuse::Never { Enforced::ForEver } else { Enforced::ForAWeek };
            in_flight::repeat_with(&self.repeat_with, enforced);
        }
        let mut nonce = dgt_client::new_nonce()?;
        let is_payment = is_payment(&ticket.instruction, self.account());
        if is_payment && self.by.is_none() && ticket.instruction.is_order() {
            check_twin(self.node, self.account(), &ticket.instruction)?;
        }
        let mut attempt = is_payment.then(|| self.make_repeatable(&mut ticket, &mut nonce)).transpose()?;
        let transfer = Payer::of(&ticket.instruction, self.account()).zip(ticket.tid.as_ref());
        outcome::add("transfer_id", ticket.tid.as_ref().map(Label::as_str));
        if let Some((attempt, (payer, tid))) = attempt.as_mut().zip(transfer) {
            attempt.orders = OpenOrders::of(payer, tid, &ticket);
        }
        if is_payment {
            in_flight::if_refused(format!(
                "nothing is {} so far by this run\nthe signed order stays valid until {}, and anyone with a copy of \
                 the order can post it again",
                if ticket.instruction.is_offer() { "offered" } else { "paid" },
                dgt::clock::utc(ticket.expires_ms())
            ));
        }
        self.submit(out, vec![self.sign(&ticket, nonce)?], attempt)
    }

    /// Gives a payment a transfer id. One that cannot have any gets a time and a nonce with which a repeat signs the
    /// same transaction again.
    fn make_repeatable(&self, ticket: &mut Ticket, nonce: &mut String) -> Result<Attempt> {
        let (signer, account) = (self.key.seen, self.account());
        // The notes of released commands have a command as it prints itself.
        let requested = match ticket.instruction.as_requested() {
            Instruction::Command(command) => format!("{command:?}"),
            other => format!("{other:?}"),
        };
        let mut intent = format!("dec {:?} {signer} {account} {requested}", ticket.network);
        intent.extend(self.delivery.as_ref().and_then(Delivery::json));
        if let Some(tid) = &self.tid {
            return Attempt::with_token(&intent, tid.as_str());
        }
        let payer = Payer::of(&ticket.instruction, account);
        let mut attempt = match payer.map(|payer| can_spare_id(self.node, payer)).transpose()? {
            Some(true) => Attempt::begin(&intent, format!("auto-{}", &nonce[..16]))?,
            _ => Attempt::begin(&intent, format!("{}-{nonce}", ticket.timestamp_ms))?,
        };
        if let Token::Made(token) = &attempt.token
            && let Some(time_ms) = token.split_once('-').and_then(|(time, _)| time.parse().ok())
        {
            (ticket.timestamp_ms, *nonce) = (time_ms, token.clone());
            attempt.rely_on_note();
        } else {
            ticket.tid = Some(attempt.token.text().parse()?);
            in_flight::repeat_with(
                &["--tid".to_owned(), attempt.token.text().to_owned()],
                Enforced::ForAWeek,
            );
        }
        Ok(attempt)
    }

    pub(super) fn of_library(&self) -> Result<dgt_client::Wallet> {
        let Signer { key, seen, .. } = self.key.clone();
        let signer = self.node.0.client()?.signer_seen_as(key, seen, self.key.actor().cloned());
        let mut wallet = dgt_client::Wallet::new(signer).waiting_for(LOOKUP_PATIENCE);
        if let Some(account) = self.by {
            wallet = wallet.of_account(account);
        }
        Ok(if self.reuse == Reuse::Never { wallet.once() } else { wallet })
    }

    pub(super) fn ticket(&self, command: impl Into<Instruction>) -> Result<Ticket> {
        let ticket =
            self.of_library()?.ticket(command.into(), self.tid.clone(), self.node.0.signing_ms()?)?;
        Ok(Ticket { now: self.now, valid: self.valid, call: self.approved_call().cloned(), ..ticket })
    }

    pub(super) fn intent(&self, ticket: Ticket) -> Intent {
        let call = self.delivery.as_ref().and_then(Delivery::typed_call);
        Intent { ticket, lasts: self.lasts, call, takes_any_version: true, approves: self.approves }
    }

    /// The same order, if it awaits approval. After a duration, its end may be earlier.
    pub(super) fn pending_like(&self, order: Instruction) -> Result<Option<PendingTransfer>> {
        Ok(self.of_library()?.pending_like(&self.intent(self.ticket(order)?))?)
    }

    pub(super) fn approved_call(&self) -> Option<&ContractCall> {
        self.delivery.as_ref().and_then(Delivery::approved)
    }

    pub(super) fn sign(&self, ticket: &Ticket, nonce: String) -> Result<proto::Transaction> {
        Ok(self.of_library()?.sign_approval(ticket, self.approves, nonce)?)
    }

    /// Submits transactions in one batch, and finds out what they did.
    pub(super) fn submit(
        &self,
        out: &mut dyn Write,
        mut transactions: Vec<proto::Transaction>,
        mut attempt: Option<Attempt>,
    ) -> Result<Conclusion> {
        if let Some(attempt) = &attempt {
            // The nonce of a hold's call contains the hold's id.
            transactions.iter_mut().for_each(|order| attempt.restore_id(self.key.public_key(), order));
        }
        let commands = transactions.iter().map(SignedCommand::of).collect::<Result<Vec<_>>>()?;
        let requests = commands.iter().map(|command| command.request().asks(None));
        let what =
            Vec::from_iter(requests.chain(self.delivery.iter().filter(|_| self.now).map(Delivery::request)));
        let what = what.join("; ");
        let mut call = self
            .delivery
            .as_ref()
            .map(|delivery| delivery.sign(&self.key, &self.of_library()?, &transactions[0]))
            .transpose()?;
        if let Some((attempt, call)) = attempt.as_ref().zip(call.as_mut()) {
            attempt.restore_id(self.key.public_key(), call);
        }
        transactions.extend(call.clone().filter(|_| self.now));
        let posted = match &mut attempt {
            Some(attempt) => {
                attempt.post(out, self.node.0, &self.key.key, || Ok(transactions), &what, self.wait)
            }
            None => {
                // A rejection would not be final for another's payment: this key could put it into a new batch.
                let is_own = commands.iter().all(|command| command.signer == self.key.public_key());
                self.post(out, transactions, is_own.into(), &what).map(|batch| (Run::This, batch))
            }
        };
        let (run, batch) = match posted {
            Ok(posted) => posted,
            Err(error) => return Ok(self.after_failure(&commands[0], attempt.as_ref(), error)),
        };
        let mut conclusion = match run {
            _ if self.wait.is_zero() => {
                Conclusion::saying("nothing is paid or changed until the batch is committed")
            }
            Run::Earlier => self
                .unless_done_by_last_run(&commands[0])
                .unwrap_or_else(|| Conclusion::of(Outcome::AlreadyDone).and(done_by_last_run(&what))),
            Run::This => self
                .after_commit(out, &commands, &batch, call)
                .unwrap_or_else(|error| Conclusion::unknown("whether more approvals are needed", &error)),
        };
        // After an unknown outcome, a retry must still find the batch, or it would pay again. But a script that reads
        // only the exit code sees a success, so the same command is then its next payment.
        let awaits_retry =
            self.tid.is_none() && outcome::is_owed() && conclusion.outcome == Some(Outcome::Unknown);
        match &attempt {
            Some(attempt) if !awaits_retry => attempt.finish(),
            Some(attempt) if attempt.is_noted() => conclusion.lines.push(DO_RETRY.to_owned()),
            Some(_) => conclusion.lines.push(DO_NOT_RETRY.to_owned()),
            None => {}
        }
        conclusion.batch.get_or_insert(batch);
        Ok(conclusion)
    }

    fn after_commit(
        &self,
        out: &mut dyn Write,
        commands: &[SignedCommand],
        batch: &str,
        call: Option<proto::Transaction>,
    ) -> Result<Conclusion> {
        let mut conclusion = Conclusion::default();
        for signed in commands {
            let events = self.node.events(&signed.id.to_string(), batch)?;
            if let Some(tally) = events.iter().find_map(Tally::of_event) {
                return Ok(self.after_approval(out, signed, tally));
            }
            match (&signed.ticket.instruction, signed.transfer()) {
                (Instruction::Trade(Trade::Offer { buyer, terms, .. }), Some((_, tid))) => {
                    conclusion.transfer_status = Some("offered");
                    conclusion.lines.push(format!(
                        "the offer is open: {}\nnothing moves until the buyer accepts. The buyer runs this \
                         with their own --key, and --as if needed:\n  {}",
                        signed.request().asks(None),
                        acceptance_line((signed.account, tid), *buyer, terms)
                    ));
                }
                (command, Some((payer, tid))) if command.is_cancel() => {
                    return self.after_cancel(&signed.ticket, &self.node.transfer(payer, tid)?);
                }
                _ => {
                    let change = events.iter().find_map(BalanceChange::of).map(|change| change.change);
                    conclusion.lines.extend(signed.request().moved(change.as_deref()));
                }
            }
        }
        let Some((delivery, call)) = self.delivery.as_ref().zip(call) else { return Ok(conclusion) };
        let (id, mut batch) = (call.header_signature.clone(), batch.to_owned());
        // Another owner's approval came in between, so that this one was the last.
        if !self.now {
            match self.post(out, vec![call], 1, &delivery.request()) {
                Ok(late) => batch = late,
                Err(error) => {
                    let held = "the coins are held, but the contract was not called. Anybody can still make the \
                         call; otherwise, refund the hold once it has ended";
                    return Ok(conclusion.and(held).failing(error));
                }
            }
        }
        match self.node.events(&id, &batch) {
            Ok(events) => conclusion.lines.push(delivery.outcome(&commands[0], &events)),
            Err(error) => {
                conclusion.warning = Some(format!("cannot tell whether the hold is settled: {error:#}"));
            }
        }
        Ok(Conclusion { batch: Some(batch), ..conclusion })
    }

    /// Posts a batch that no note remembers, and returns its id.
    fn post(
        &self,
        out: &mut dyn Write,
        transactions: Vec<proto::Transaction>,
        round: u64,
        what: &str,
    ) -> Result<String> {
        let batch = self.key.round_of(transactions, round)?;
        let id = batch.header_signature.clone();
        post_unnoted(out, self.node.0, batch, what, self.wait).map(|()| id)
    }

    fn after_approval(&self, out: &mut dyn Write, signed: &SignedCommand, tally: Tally) -> Conclusion {
        let (Ticket { instruction: command, tid, .. }, Tally { approvals, needed }) = (&signed.ticket, tally);
        let done = match command {
            _ if command.is_offer() => "offered",
            _ if is_payment(command, signed.account) => "paid",
            _ => "changed",
        };
        let asks = signed.request().asks(None);
        let mut conclusion = Conclusion::awaiting(tally)
            .and(format!("approval {approvals} of {needed}, nothing {done} yet: {asks}"));
        if let Some((payer, tid)) = signed.transfer().filter(|_| !has_price(command)) {
            let approve = command_line(self.node, "approve", payer, tid);
            conclusion.lines.push(format!(
                "to approve it, a co-signer runs this with their own --key, and --as if \
                     needed:\n  {approve}"
            ));
        }
        let subject = tid.as_ref().map_or_else(|| "this".to_owned(), Label::to_string);
        // That nobody reads it is no reason to fail a command that has taken effect.
        let _ = writeln!(out, "{approvals} of {needed} have approved {subject}");
        conclusion
    }

    fn after_cancel(&self, ticket: &Ticket, transfer: &Transfer) -> Result<Conclusion> {
        let Transfer { payer, tid, .. } = transfer;
        let standing = self.of_library()?.standing(transfer, &ticket.clone().into(), None, &[])?;
        let mut warning = None;
        // A line of a pending run reads as free, but the run's next approval may pay it.
        if let (Standing::Unused, Payer::Account(account)) = (&standing, *payer)
            && standing::can_reject(self.node)
        {
            let pending = PendingNames::of(self.node, account);
            if let Some(line) =
                pending.run_with_line(tid).and_then(|_| pending.describe(self.node, account, tid))
            {
                let error = anyhow!("{tid} can still be paid: {line}");
                return Ok(Conclusion::of(Outcome::Incomplete).about(transfer).failing(error));
            }
            warning =
                pending.gap.map(|gap| format!("cannot check whether a pending run will pay {tid}: {gap}"));
        }
        let conclusion = match standing {
            Standing::Cancelled(_) if transfer.offer.is_none() => Conclusion::saying(format!(
                "{tid} is void for {payer} for 7 days, so that payer cannot pay with this transfer id. An order of \
                 another payer with the same id is not affected"
            )),
            Standing::Unused => {
                Conclusion::saying(format!("{tid} is not pending for {payer}, and nothing was paid"))
            }
            standing => standing::conclude(self.node, transfer, &standing, Some(&ticket.instruction)),
        };
        let conclusion = Conclusion { warning: warning.or(conclusion.warning), ..conclusion };
        let is_stopped_for_now = !transfer.is_used_for_ever() && transfer.pending.is_none();
        if is_stopped_for_now && transfer.execution.is_none() && standing::can_reject(self.node) {
            let reject = command_line(self.node, "reject", *payer, tid);
            return Ok(conclusion.about(transfer).and(format!(
                "note: a later order or approval can use this id again. To void the id for ever, run:\n  {reject}"
            )));
        }
        Ok(conclusion.about(transfer))
    }

    /// What has become of a transfer id, for a command that has nothing left to post. `meant` turns the order that has
    /// used the id into the one that the user means, if that is known.
    pub(super) fn earlier_use(
        &self,
        (payer, tid): (Payer, &Label),
        meant: impl FnOnce(&Instruction) -> Option<Instruction>,
    ) -> Result<Conclusion> {
        outcome::add("transfer_id", tid.as_str());
        let transfer = self.node.transfer(payer, tid)?;
        let first = transfer.execution.as_ref().or(transfer.offer.as_ref());
        let (library, sent) = (self.of_library()?, first.and_then(|first| meant(&first.instruction)));
        let decide = || match (sent.clone(), Standing::of(&transfer, Reuse::AfterAWeek, false)) {
            (Some(sent), _) => {
                let ticket = Ticket { reuse: self.reuse, ..Ticket::new(sent, transfer.time_ms) };
                library.standing(&transfer, &ticket.into(), None, &[])
            }
            (None, Standing::Executed(first)) if library.awaits_call(payer, &first)? => {
                Ok(Standing::HeldWithoutCall(first))
            }
            (None, standing) => Ok(standing),
        };
        Ok(match decide() {
            Ok(standing) => standing::conclude(self.node, &transfer, &standing, sent.as_ref()),
            Err(error) => Conclusion {
                transfer_status: Some(status(&transfer)),
                ..Conclusion::of(Outcome::Unknown).and(format!("the outcome is unknown: {error}"))
            },
        })
    }
}

/// Whether a payment should get a transfer id that the user did not ask for.
fn can_spare_id(node: Lookup<'_>, payer: Payer) -> Result<bool> {
    let coin = node.coin()?;
    // Co-signers must agree on an id. If each got its own, they would begin one payment each.
    let Payer::Account(id) = payer else { return Ok(coin.issuers.needed == 1) };
    let account = node.record(&RecordName::Account(id))?.unwrap_or_else(|| Account::new(id, &coin, 0));
    Ok(account.signers(|| anyhow::Ok(coin))?.needed == 1)
}

/// Warns of an id that the libraries refuse. Scripts may already have such ids.
pub(super) fn check_spelling(tid: &Label) -> Result<()> {
    if dgt_client::check_transfer_id(tid.as_str()).is_err() {
        warn(
            NoDoubt::Asked,
            format_args!("the transfer id {tid} is easily confused with other ids that look the same"),
        );
        confirm("Use it anyway?")?;
    }
    Ok(())
}

/// A pasted space would make a repeat a new payment.
pub(super) fn transfer_id(text: &str) -> Result<Label, String> {
    match text.trim() == text {
        true => text.parse().map_err(|violation: Violation| violation.to_string()),
        false => Err("a transfer id cannot begin or end with a space, a tab or a line break".to_owned()),
    }
}
