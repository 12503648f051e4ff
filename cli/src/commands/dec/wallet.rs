//! The flags of the commands that give an order, and the wallet that they select. The client's wallet signs and posts the
//! order, and decides its outcome.

use std::io::Write;
use std::time::Duration;

use anyhow::{Error, Result};
use clap::{ArgAction, Args};
use dgt_client::{Approval, Intent};
use ledger_types::TransactionId;
use ledger_types::proto::client as proto;
use txfamilies::BatchSigner as _;
use txfamilies::dec::{
    AccountId, ContractCall, Instruction, Label, Payer, Payload, PendingTransfer, Reuse, Ticket, Violation,
};

use super::deadline::Deadline;
use super::delivery::Delivery;
use super::lookup::Lookup;
use crate::ask;
use crate::connection::client::Connection;
use crate::outcome::{RefusalCode, Report, refusal};
use crate::parties::acting::Signer;
use crate::parties::departed::Departed;
use crate::writing::commit::writing_client;
use crate::writing::new_ids::new_transfer_id;
use crate::writing::signing::Signing;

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
    /// A transfer id from your own records, such as an invoice number. An id is executed only once, so the command is
    /// safe to retry. Co-signers approve the order by this id. A script's payment needs one; at a terminal, dgt makes it.
    #[arg(long, value_parser = transfer_id)]
    tid: Option<Label>,
    /// With false, the transfer id is free again after 7 days, and a later retry pays a second time.
    #[arg(long, value_name = "BOOL", default_value = "true", default_missing_value = "true")]
    #[arg(action = ArgAction::Set, num_args = 0..=1, require_equals = true, value_parser = ask::flag_value)]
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

/// The option of a command that gives coins or tokens to an account.
#[derive(Clone, Copy, Debug, Args)]
pub(crate) struct Gift {
    /// Allow the recipient to be a contract. Without a call, the contract records and delivers nothing in return.
    #[arg(long)]
    pub(super) without_call: bool,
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

    /// A new key would close the id for a new account, and that would pass for a stopped payment.
    pub(super) fn wallet_to_reject(&self) -> Result<Wallet<'_>> {
        self.signing.require_existing_key()?;
        self.wallet()
    }

    /// Works under any protocol: somebody who wants to stop a payment cannot wait for an upgrade.
    pub(super) fn wallet_to_withdraw(&self) -> Result<Wallet<'_>> {
        self.signing.require_existing_key()?;
        let key = self.signing.signer_for_any_protocol()?;
        Ok(Wallet { valid: self.valid, ..Wallet::with_key(&self.signing, key) })
    }
}

impl AsSigner {
    pub(super) fn wallet(&self) -> Result<Wallet<'_>> {
        if let Some(tid) = &self.tid {
            new_transfer_id(tid.as_str())
                .map_err(|problem| refusal(RefusalCode::Usage, problem.to_string()))?;
        }
        let reuse = if self.once { Reuse::Never } else { Reuse::AfterAWeek };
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
    /// Whether the transfer id is one of the pools, and not of the acting account.
    pub(super) is_for_pools: bool,
    pub(super) tid: Option<Label>,
    pub(super) reuse: Reuse,
    pub(super) now: bool,
    pub(super) valid: u64,
    pub(super) wait: Duration,
    /// What a person is asked in any case, after all warnings.
    pub(super) question: Option<&'static str>,
    /// Whether the user has named the issuer of the token that the order buys, or the very order.
    pub(super) knows_issuer: bool,
    /// Whether the order may give something to a contract without a call.
    pub(super) without_call: bool,
    /// The call that follows a hold.
    pub(super) delivery: Option<Delivery>,
    /// Set by [`Wallet::end_ms`] if the order's end is given as a duration.
    pub(super) lasts: Option<Duration>,
    /// The first transaction of the only pending order that the signed order may join.
    pub(super) approves: Option<TransactionId>,
    /// Why the order must not be sent. It is raised only once the order has proved to be no repeat.
    pub(super) objection: Option<Error>,
}

/// What has become of an order.
pub(super) struct Given {
    pub(super) report: Report,
    /// `None` unless the client has decided the outcome of a transfer id.
    pub(super) approval: Option<Approval>,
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
            is_for_pools: false,
            tid: None,
            reuse: Reuse::Never,
            now: false,
            valid: Payload::DEFAULT_VALID,
            wait: Duration::from_secs(signing.wait),
            question: None,
            knows_issuer: false,
            without_call: false,
            delivery: None,
            lasts: None,
            approves: None,
            objection: None,
        }
    }

    pub(super) fn acting_for(self, account: Option<&str>) -> Result<Self> {
        Ok(Self { by: self.node.optional_account(account)?, ..self })
    }

    pub(super) fn of_payer(self, payer: Payer) -> Self {
        match payer {
            Payer::Account(account) => Self { by: Some(account), is_for_pools: false, ..self },
            Payer::Pools => Self { by: None, is_for_pools: true, ..self },
        }
    }

    pub(super) fn allowing(self, Gift { without_call }: Gift) -> Self {
        Self { without_call, ..self }
    }

    /// The acting account: `by` if it is set, otherwise the key's own account.
    pub(super) fn account(&self) -> AccountId {
        self.by.unwrap_or_else(|| AccountId::of_key(&self.key.seen))
    }

    /// To whom the transfer id belongs.
    pub(super) fn payer(&self) -> Payer {
        if self.is_for_pools { Payer::Pools } else { self.account().into() }
    }

    /// Resolves `name` to an account. Defaults to the acting account.
    pub(super) fn account_or_own(&self, name: Option<&str>) -> Result<AccountId> {
        Ok(self.node.optional_account(name)?.unwrap_or_else(|| self.account()))
    }

    /// Resolves the account that an order gives something to. A payee who has left may have been paid by an earlier run.
    pub(super) fn payee(&mut self, name: &str) -> Result<AccountId> {
        if let Err(error) = self.node.0.require_current() {
            self.objection = Some(error);
        }
        self.node.payee(name).or_else(|error| {
            let Some(&Departed { account, .. }) = Report::cause(&error) else { return Err(error) };
            self.objection = Some(error);
            Ok(account)
        })
    }

    /// The end of a hold or an offer. A repeat is compared with the first order by the way in which it was given.
    pub(super) fn end_ms(&mut self, until: Deadline) -> Result<u64> {
        if let Deadline::After(span_ms) = until {
            self.lasts = Some(Duration::from_millis(span_ms));
        }
        until.time_ms(self.node)
    }

    /// The client's wallet, for reads. It tries each request once.
    pub(super) fn of_library(&self) -> Result<dgt_client::Wallet> {
        Ok(self.wallet_at(self.node.0)?.waiting_for(Duration::ZERO))
    }

    /// The client's wallet, for writes. It signs by the time that the command has read.
    pub(super) fn writer(&self) -> Result<dgt_client::Wallet> {
        let node = Connection::of(&writing_client(self.node.0, self.wait)?);
        Ok(self.wallet_at(&node)?.waiting_for(self.wait).signing_at(self.node.0.signing_ms()?, self.valid))
    }

    fn wallet_at(&self, node: &Connection) -> Result<dgt_client::Wallet> {
        let Signer { key, seen, .. } = self.key.clone();
        let signer = node.client()?.signer_seen_as(key, seen, self.key.actor().cloned());
        let mut wallet = dgt_client::Wallet::new(signer);
        if let Some(account) = self.by {
            wallet = wallet.of_account(account);
        }
        Ok(if self.reuse == Reuse::Never { wallet } else { wallet.reusing_ids() })
    }

    pub(super) fn ticket(&self, command: impl Into<Instruction>) -> Result<Ticket> {
        let ticket =
            self.of_library()?.ticket(command.into(), self.tid.clone(), self.node.0.signing_ms()?)?;
        Ok(Ticket { now: self.now, valid: self.valid, call: self.approved_call().cloned(), ..ticket })
    }

    pub(super) fn intent(&self, command: Instruction) -> Result<Intent> {
        let (ticket, call) = (self.ticket(command)?, self.delivery.as_ref().and_then(Delivery::typed_call));
        Ok(Intent { ticket, lasts: self.lasts, call, takes_any_version: true, approves: self.approves })
    }

    /// The same order, if it awaits approval. After a duration, its end may be earlier.
    pub(super) fn pending_like(&self, order: Instruction) -> Result<Option<PendingTransfer>> {
        Ok(self.of_library()?.pending_like(&self.intent(order)?)?)
    }

    pub(super) fn approved_call(&self) -> Option<&ContractCall> {
        self.delivery.as_ref().and_then(Delivery::approved)
    }

    /// Signs a command that is not given through the client's wallet, because it has no transfer id.
    pub(super) fn sign(&self, ticket: &Ticket, nonce: String) -> Result<proto::Transaction> {
        let transaction = ticket.transaction(self.account()).with_nonce(nonce);
        Ok(self.key.sign_transaction(&transaction, &self.key.public_key())?)
    }

    /// Gives the order that `build` makes from the command line. A failure of `build` proves nothing about earlier runs, so
    /// this then looks at the transfer id.
    pub(super) fn order<I: Into<Instruction>>(
        mut self,
        out: &mut dyn Write,
        build: impl FnOnce(&mut Self) -> Result<I>,
    ) -> Result<Report> {
        match build(&mut self) {
            Ok(order) => self.send(out, order),
            Err(error) => Err(self.before_order(error)),
        }
    }

    pub(super) fn send(&mut self, out: &mut dyn Write, command: impl Into<Instruction>) -> Result<Report> {
        self.give(out, command.into()).map(|given| given.report)
    }
}

/// A pasted space would make a repeat a new payment.
pub(super) fn transfer_id(text: &str) -> Result<Label, String> {
    if text.trim() != text {
        return Err("a transfer id cannot begin or end with a space, a tab or a line break".to_owned());
    }
    text.parse().map_err(|violation: Violation| violation.to_string())
}
