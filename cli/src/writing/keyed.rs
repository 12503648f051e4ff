//! `--idempotency-key`: turns the result of the client's write into a command's report.
//!
//! A command looks its key up before anything else. A retry of a finished write therefore posts nothing, and meets none
//! of the prompts and checks that the first run's own effect would set off.

use std::io::Write;
use std::time::Duration;

use anyhow::{Error, Result, anyhow};
use clap::Args;
use dgt_client::api::{KeyStatus, PendingOrder};
use dgt_client::{Step, StepProblem, WriteError, Written};
use ledger_types::PublicKey;
use txfamilies::dec::AccountId;
use txfamilies::request::Key;

use crate::ask::tell;
use crate::connection::client::Connection;
use crate::outcome::{self, Outcome, RefusalCode, Report};
use crate::output::printable;
use crate::writing::commit::{BatchRejected, explain_expiry, print_if_pending, writing_client};
use crate::writing::new_ids::new_idempotency_key;
use crate::writing::role_keys::RoleKeys;
use crate::writing::signing::Signing;
use dgt::clock::utc;

#[derive(Debug, Args)]
pub(crate) struct IdempotencyFlag {
    /// Make the command safe to retry, from any machine: of all the signer's runs with this key, only one takes effect.
    /// Take the key from your own records, such as an order's number. It stays public for ever.
    #[arg(long, value_name = "KEY", value_parser = new_idempotency_key)]
    idempotency_key: Option<Key>,
}

impl IdempotencyFlag {
    pub(crate) fn key(&self) -> Option<&Key> {
        self.idempotency_key.as_ref()
    }
}

/// Why a command is to build its steps.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Purpose {
    /// The key is used. The command must make no check, and print no prompt or warning.
    Compare,
    Execute,
}

/// What has become of a write with a key.
pub(crate) struct KeyedWrite {
    /// `None` after `--wait 0`, unless the write is a repeat.
    pub(crate) written: Option<Written>,
    pub(crate) report: Report,
}

impl KeyedWrite {
    /// Whether this run has committed the write. Only then does the command print its own line about the effect.
    pub(crate) fn is_new(&self) -> bool {
        self.written.as_ref().is_some_and(|written| !written.is_repeat)
    }
}

/// An idempotency key, and the signer to whom it belongs.
pub(crate) struct KeyedWriter<'a> {
    key: &'a Key,
    signing: &'a Signing,
    signer: dgt_client::Signer,
    /// The key that signs. With `--as`, `signer` is its role.
    user: PublicKey,
    node: Connection,
    wait: Duration,
}

impl<'a> KeyedWriter<'a> {
    pub(crate) fn new(key: &'a Key, signing: &'a Signing) -> Result<Self> {
        let wait = Duration::from_secs(signing.wait);
        let node = Connection::of(&writing_client(&signing.connection, wait)?.retrying_for(wait));
        let (signer, user) = signing.library_signer_at(&node).map_err(before_lookup)?;
        Ok(Self { key, signing, signer: signer.waiting_for(wait), user, node, wait })
    }

    /// Executes the steps unless the key is used. It prints the line about a repeat or a pending batch.
    pub(crate) fn write(
        &self,
        out: &mut dyn Write,
        mut steps: impl FnMut(Purpose) -> Result<Vec<Step>>,
    ) -> Result<KeyedWrite> {
        let key = self.key.as_str();
        let result = match self.signer.find_write(key, || steps(Purpose::Compare).map_err(failure_to_compare))
        {
            Ok(Some(earlier)) => Ok(earlier),
            Ok(None) => {
                self.refuse_use_by_other_role()?;
                let mut is_first_call = true;
                self.signer.write_with(key, |_| {
                    if std::mem::take(&mut is_first_call) {
                        steps(Purpose::Execute).map_err(WriteError::Caller)
                    } else {
                        steps(Purpose::Compare).map_err(failure_to_compare)
                    }
                })
            }
            Err(error @ WriteError::NotSent(_)) => return Err(before_lookup(self.explain_attempt(error))),
            Err(error) => Err(error),
        };
        let written = match result {
            Ok(written) => written,
            Err(WriteError::Unknown { .. }) if print_if_pending(out, self.wait)? => {
                return Ok(KeyedWrite { written: None, report: Report::default() });
            }
            Err(error) => return Err(self.explain(error)),
        };
        let mut report = Report::of(Outcome::Committed);
        if written.is_repeat {
            let time = written.first_time_ms.map(utc);
            let at = time.as_ref().map(|time| format!(" at {time}")).unwrap_or_default();
            writeln!(out, "already done{at}, under the idempotency key {}", self.key)?;
            report = Report::of(Outcome::AlreadyDone).with("executed", time);
        }
        if let Some(batch) = written.batch {
            report = report.in_batch(batch);
        }
        let report = report.id_checked().with("transaction_id", written.transaction);
        Ok(KeyedWrite { written: Some(written), report })
    }

    /// Succeeds only if the key is cancelled, or with `--wait 0` if a node has accepted the cancellation.
    pub(crate) fn cancel(&self, out: &mut dyn Write) -> Result<Report> {
        let cancelled = match self.signer.cancel_write(self.key.as_str()) {
            Ok(cancelled) => cancelled,
            Err(WriteError::Unknown { .. }) if print_if_pending(out, self.wait)? => {
                return Ok(Report::default().and("the key is not cancelled until the batch is committed"));
            }
            Err(error @ WriteError::Unknown { .. }) => {
                // This explains why a signer cannot act for its role.
                let cause = self.signing.signer().err().map(|cause| format!("{cause:#}"));
                return Err(cause
                    .into_iter()
                    .fold(Report::default(), Report::and)
                    .failing(self.explain(error)));
            }
            Err(error) => return Err(self.explain(error)),
        };
        self.check_cancelled_for_roles()?;
        self.warn_of_pending_order();
        writeln!(out, "cancelled: no write with the idempotency key {} takes effect", self.key)?;
        Ok(Report::of(if cancelled.is_repeat { Outcome::AlreadyDone } else { Outcome::Committed })
            .id_checked())
    }

    fn role_keys(&self) -> Result<RoleKeys> {
        RoleKeys::read(&self.node, self.user, self.signer.id(), self.key).map_err(before_lookup)
    }

    /// A retry that adds or omits `--as` has another signer, whose key is unused.
    fn refuse_use_by_other_role(&self) -> Result<()> {
        let Some(slip) = self.role_keys()?.describe_use(self.key) else { return Ok(()) };
        let message = format!("nothing was sent: {slip}. For a new write, choose another idempotency key");
        Err(outcome::refusal(RefusalCode::NotComparable, message))
    }

    /// A cancellation succeeds for any signer, and is then taken as proof that the write was not made.
    fn check_cancelled_for_roles(&self) -> Result<()> {
        let roles = self.role_keys()?;
        if let Some(slip) = roles.describe(self.key, KeyStatus::Done) {
            let error = anyhow!("too late: {slip}, and that write has taken effect");
            return Err(refused_by_key(RefusalCode::TooLate).failing(error));
        }
        if let Some(role) = roles.role_with(KeyStatus::Unused) {
            tell(format_args!(
                "note: this cancels only writes without --as. If the write was sent for a role, cancel it for that \
                     role, as with --as {role}"
            ));
        }
        Ok(())
    }

    /// A paid call takes either a key or a transfer id, so the two are easily confused. This is only a note, because an
    /// application may use one text for both.
    fn warn_of_pending_order(&self) {
        let (owner, id) = (AccountId::of_key(&self.signer.id()).to_string(), self.key.as_str());
        // The key is cancelled even if the list cannot be read.
        let orders: Vec<PendingOrder> =
            self.node.data("/dec/pending", &[("owner", &owner), ("id", id)]).unwrap_or_default();
        if let Some(order) = orders.iter().find(|order| order.id == id) {
            tell(format_args!(
                "note: {id} is also the transfer id of a pending order, which can still pay. To stop that order, use \
                     `dgt dec reject` with --by {}",
                printable(&order.account)
            ));
        }
    }

    fn explain<E: Into<Error> + std::fmt::Display>(&self, error: WriteError<E>) -> Error {
        let message = anyhow!("{error}");
        let used = |code, first: &Written| refused_by_key(code).with("transaction_id", first.transaction);
        let report = match &error {
            WriteError::KeyUsed(first) => used(RefusalCode::KeyUsed, first).and(
                "Nothing was written. Check that transaction: it may be this request in another form, which a new key \
                 would execute twice",
            ),
            WriteError::NotComparable { first, .. } => used(RefusalCode::NotComparable, first)
                .and("Nothing was written. Check that transaction before you use another key"),
            WriteError::TooLate(first) => used(RefusalCode::TooLate, first),
            WriteError::KeyCancelled => refused_by_key(RefusalCode::KeyCancelled),
            WriteError::Unknown { .. } => Report::of(Outcome::Unknown),
            // The client has read the key after the failure, and found it unused.
            _ => return Report::default().id_checked().failing(self.explain_attempt(error)),
        };
        report.failing(message)
    }

    /// The error of an attempt that the key's record has not caused.
    fn explain_attempt<E: Into<Error> + std::fmt::Display>(&self, error: WriteError<E>) -> Error {
        match error {
            WriteError::Caller(error) => error.into(),
            WriteError::NotSent(error) => error.into(),
            WriteError::InvalidStep { problem: StepProblem::Row { error, .. }, .. } => error.into(),
            WriteError::InvalidStep { problem, .. } => problem.into(),
            WriteError::Rejected { code, reason, batch: Some(_) } => {
                explain_expiry(&self.node, code);
                Report::rejected(code).failing(BatchRejected { code, reason: printable(&reason) }.into())
            }
            WriteError::Rejected { code, reason, batch: None } => Report::rejected(code)
                .failing(anyhow!("the call would be rejected, and was not sent: {}", printable(&reason))),
            error @ WriteError::Unsupported { .. } => anyhow!("nothing was sent: {error}"),
            other => anyhow!("{other}"),
        }
    }
}

/// The key's record keeps this run's batch from ever being committed.
fn refused_by_key(code: RefusalCode) -> Report {
    Report::of(Outcome::Refused).with_code(code).id_checked()
}

/// A read that fails before the key is looked up leaves the outcome unknown, because an earlier run may have used the key.
pub(crate) fn before_lookup(error: Error) -> Error {
    if Report::client_error(&error).is_none() {
        return error;
    }
    Report::of(Outcome::Unknown).failing(error.context("the outcome is unknown"))
}

/// A failed read leaves the outcome unknown. Any other error means that the requests cannot be compared.
fn failure_to_compare(error: Error) -> WriteError<Error> {
    error.downcast().map_or_else(WriteError::Caller, WriteError::NotSent)
}
