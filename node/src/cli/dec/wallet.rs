//! Signs and submits DEC commands, and reports their outcome.

use std::io::Write;
use std::time::{Duration, UNIX_EPOCH};

use anyhow::{Result, anyhow};
use clap::Args;
use ledger_types::PrivateKey;
use ledger_types::proto::client as proto;
use txfamilies::batch_of;
use txfamilies::dec::{APPROVAL_EVENT, AccountId, Command, Label, Payload};

use super::lookup::Lookup;
use crate::cli::bgt::Signing;
use crate::cli::item::text_at;
use crate::cli::submit;
use crate::clock::{utc, wall_ms};

/// The options for commands in which the signer acts on its own behalf.
#[derive(Debug, Args)]
pub(in crate::cli) struct AsKey {
    #[command(flatten)]
    signing: Signing,
    /// How long the signed command stays valid. If the command is rejected, anyone can resubmit it during that time.
    #[arg(long, default_value_t = 300, value_name = "SECONDS", value_parser = clap::value_parser!(u64).range(1..=86_400))]
    valid: u64,
}

/// The options of a command that may need several approvals.
#[derive(Debug, Args)]
pub(in crate::cli) struct AsSigner {
    /// A transfer id. It cannot be reused for 7 days. All co-signers must send the same command with the same id.
    #[arg(long)]
    tid: Option<Label>,
    /// If the command needs more approvals, have it rejected instead of leaving it pending.
    #[arg(long)]
    now: bool,
    #[command(flatten)]
    key: AsKey,
}

/// The options of a command that is sent on behalf of an account.
#[derive(Debug, Args)]
pub(in crate::cli) struct AsOwner {
    /// The account to act for [default: the signing key's account].
    #[arg(long, visible_alias = "from", value_name = "ACCOUNT")]
    by: Option<String>,
    #[command(flatten)]
    signer: AsSigner,
}

impl AsKey {
    pub(super) fn wallet(&self) -> Result<Wallet<'_>> {
        Ok(Wallet { valid: self.valid, ..Wallet::new(&self.signing)? })
    }
}

impl AsSigner {
    pub(super) fn wallet(&self) -> Result<Wallet<'_>> {
        Ok(Wallet { tid: self.tid.clone(), now: self.now, ..self.key.wallet()? })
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
    pub(super) key: PrivateKey,
    pub(super) by: Option<AccountId>,
    pub(super) tid: Option<Label>,
    pub(super) now: bool,
    pub(super) valid: u64,
    pub(super) wait: Duration,
}

impl<'a> Wallet<'a> {
    pub(super) fn new(signing: &'a Signing) -> Result<Self> {
        Ok(Self {
            node: Lookup(&signing.connection),
            key: signing.private_key()?,
            by: None,
            tid: None,
            now: false,
            valid: Payload::DEFAULT_VALID,
            wait: Duration::from_secs(signing.wait),
        })
    }

    pub(super) fn acting_for(self, account: Option<&str>) -> Result<Self> {
        Ok(Self { by: self.node.optional_account(account)?, ..self })
    }

    /// The acting account: `by` if it is set, otherwise the key's own account.
    pub(super) fn account(&self) -> AccountId {
        self.by.unwrap_or_else(|| AccountId::of_key(&self.key.public_key()))
    }

    /// Resolves `name` to an account. Defaults to the acting account.
    pub(super) fn account_or_own(&self, name: Option<&str>) -> Result<AccountId> {
        Ok(self.node.optional_account(name)?.unwrap_or_else(|| self.account()))
    }

    pub(super) fn send(&self, out: &mut dyn Write, command: impl Into<Command>) -> Result<()> {
        self.submit(out, vec![self.sign(command)?])
    }

    pub(super) fn sign(&self, command: impl Into<Command>) -> Result<proto::Transaction> {
        let payload = Payload {
            by: self.by,
            tid: self.tid.clone(),
            now: self.now,
            valid: self.valid,
            network: Some(self.node.network()?),
            ..Payload::new(command, wall_ms())
        };
        let transaction = payload.transaction(self.account()).with_nonce(submit::nonce()?);
        Ok(transaction.sign(&self.key, &self.key.public_key()))
    }

    /// Submits transactions in one batch. Even if submission fails, the batch may have reached the network, so the
    /// error message says when the batch expires.
    pub(super) fn submit(&self, out: &mut dyn Write, transactions: Vec<proto::Transaction>) -> Result<()> {
        let first = transactions[0].header_signature.clone();
        let expires = utc(Payload::decode(&transactions[0].payload)?.expires_ms());
        let batch = batch_of(&self.key, transactions);
        let id = batch.header_signature.clone();
        submit::submit(self.node.0, vec![batch])
            .and_then(|()| submit::report(out, self.node.0, std::slice::from_ref(&id), self.wait))
            .map_err(|error| anyhow!("{error:#}\nthe signed command stays valid until {expires}, and anyone who has it can post it again"))?;
        // The batch is already committed, so a failure here is only a warning. Exiting with an error could make a
        // script pay twice.
        if !self.wait.is_zero()
            && let Err(error) = self.report_approvals(out, &first, &id)
        {
            eprintln!("warning: cannot tell whether more approvals are needed: {error:#}");
        }
        Ok(())
    }

    fn report_approvals(&self, out: &mut dyn Write, transaction: &str, batch: &str) -> Result<()> {
        let receipts = self.node.0.get("/receipts", &[("id", transaction), ("after", batch)])?;
        let event = &receipts["data"][0]["events"][0];
        if event["event_type"] == APPROVAL_EVENT {
            let approvals = text_at(event, "/attributes/0/value")?;
            let needed = text_at(event, "/attributes/1/value")?;
            let subject = self.tid.as_ref().map_or_else(|| "this".to_owned(), Label::to_string);
            writeln!(out, "{approvals} of {needed} have approved {subject}")?;
        }
        Ok(())
    }
}

/// Parses a UTC time, or a duration from now, and returns the deadline in milliseconds since 1970.
pub(super) fn deadline(text: &str) -> Result<u64, &'static str> {
    let since_1970 = match humantime::parse_duration(text) {
        Ok(duration) => duration.checked_add(Duration::from_millis(wall_ms())),
        Err(_) => humantime::parse_rfc3339(text).ok().and_then(|time| time.duration_since(UNIX_EPOCH).ok()),
    };
    let time_ms = since_1970.and_then(|time| time.as_millis().try_into().ok());
    time_ms.ok_or("expected a time such as 2030-01-31T12:00:00Z, or a duration such as 14d")
}
