//! `--idempotency-key`: a command's write through the library, which decides what a retry means.
//!
//! The ledger remembers the key, so such a command needs no note in the home folder. It looks the key up before anything
//! else. A retry of a finished write therefore posts nothing, and meets none of the prompts and checks that the first
//! run's own effect would set off.

use std::io::Write;
use std::time::Duration;

use anyhow::{Error, Result, anyhow, bail};
use clap::Args;
use dgt_client::api::{KeyStatus, PendingOrder};
use dgt_client::{SignedWrite, Step, StepProblem, WriteError, Written, check_idempotency_key};
use ledger_types::PublicKey;
use txfamilies::dec::{AccountId, Label};

use crate::ask::{NoDoubt, tell, warn};
use crate::connection::client::Connection;
use crate::connection::in_flight;
use crate::outcome::{self, Outcome, RefusalCode};
use crate::output::printable;
use crate::writing::role_keys::RoleKeys;
use crate::writing::signing::Signing;
use crate::writing::submit;

#[derive(Debug, Args)]
pub(crate) struct IdempotencyFlag {
    /// Make the command safe to retry, from any machine: of all the signer's runs with this key, only one takes effect.
    /// Take the key from your own records, such as an order's number. It stays public for ever.
    #[arg(long, value_name = "KEY", value_parser = check_idempotency_key)]
    idempotency_key: Option<Label>,
}

impl IdempotencyFlag {
    pub(crate) fn key(&self) -> Option<&Label> {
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

/// An idempotency key, and the signer to whom it belongs.
pub(crate) struct KeyedWriter<'a> {
    key: &'a Label,
    signing: &'a Signing,
    signer: dgt_client::Signer,
    /// The key that signs. With `--as`, `signer` is its role.
    user: PublicKey,
    node: Connection,
}

impl<'a> KeyedWriter<'a> {
    pub(crate) fn new(key: &'a Label, signing: &'a Signing) -> Result<Self> {
        outcome::add("idempotency_key", key.as_str());
        let wait = Duration::from_secs(signing.wait);
        let node = Connection::of(&signing.connection.client()?.retrying_for(wait));
        let (signer, user) = signing.library_signer_at(&node).map_err(|error| before_lookup(key, error))?;
        Ok(Self { key, signing, signer: signer.waiting_for(wait), user, node })
    }

    /// Executes the steps unless the key is used, and prints the status of the batch that has the request. With
    /// `--wait 0`, a result that is no repeat is only pending.
    pub(crate) fn write(
        &self,
        out: &mut dyn Write,
        mut steps: impl FnMut(Purpose) -> Result<Vec<Step>>,
    ) -> Result<Written> {
        let (key, mut statuses) = (self.key.as_str(), Vec::new());
        let earlier = self.signer.find_write(key, || steps(Purpose::Compare).map_err(failure_to_compare));
        if matches!(earlier, Ok(None))
            && let Some(slip) = self.role_keys()?.describe_use(self.key)
        {
            bail!("nothing was sent: {slip}. For a new write, choose another idempotency key");
        }
        let written = earlier.transpose().unwrap_or_else(|| {
            let mut is_first_call = true;
            let build = |_: &_| {
                if std::mem::take(&mut is_first_call) {
                    steps(Purpose::Execute).map_err(WriteError::Caller)
                } else {
                    steps(Purpose::Compare).map_err(failure_to_compare)
                }
            };
            self.signer.write_through(key, build, |signed| self.post(&mut statuses, signed).map(|()| None))
        });
        let written = written.map_err(|error| self.explain(out, &statuses, error))?;
        if written.is_repeat {
            tell(format_args!("already done under the idempotency key {}, and not done again", self.key));
            conclude(out, Outcome::AlreadyDone, &written);
        } else if self.signing.wait == 0 {
            print(out, &statuses);
        } else {
            // The key's record can show the commit although the batch's status could not be read.
            conclude(out, Outcome::Committed, &written);
        }
        Ok(written)
    }

    /// Succeeds only if the key is cancelled, or with `--wait 0` if a node has accepted the cancellation.
    pub(crate) fn cancel(&self, out: &mut dyn Write) -> Result<()> {
        let mut statuses = Vec::new();
        let cancelled = self.signer.cancel_through(self.key.as_str(), |signed| {
            // This explains why a signer cannot act for its role.
            self.signing.signer().map_err(WriteError::Caller)?;
            self.post(&mut statuses, signed).map(|()| None)
        });
        let cancelled = cancelled.map_err(|error| self.explain(out, &statuses, error))?;
        self.check_cancelled_for_roles()?;
        self.warn_of_pending_order();
        if cancelled.is_repeat {
            in_flight::forget_all();
            outcome::settle(Outcome::AlreadyDone, None);
        } else {
            print(out, &statuses);
            if self.signing.wait == 0 {
                tell("the key is not cancelled until the batch is committed");
                return Ok(());
            }
        }
        print(
            out,
            format!("cancelled: no write with the idempotency key {} takes effect\n", self.key).as_bytes(),
        );
        Ok(())
    }

    fn role_keys(&self) -> Result<RoleKeys> {
        RoleKeys::read(&self.node, self.user, self.signer.id(), self.key)
            .map_err(|error| before_lookup(self.key, error))
    }

    /// A cancellation succeeds for any signer, and is then taken as proof that the write was not made.
    fn check_cancelled_for_roles(&self) -> Result<()> {
        let (roles, key) = (self.role_keys()?, self.key);
        if let Some(slip) = roles.describe(key, KeyStatus::Done) {
            in_flight::forget_all();
            outcome::note_refusal(RefusalCode::TooLate);
            outcome::settle(Outcome::Refused, None);
            bail!("too late: {slip}, and that write has taken effect");
        }
        if let Some(role) = roles.role_with(KeyStatus::Unused) {
            warn(
                NoDoubt::TooLate,
                format_args!(
                    "this cancels only writes without --as. If the write was sent for a role, cancel it for that \
                     role, as with --as {role}"
                ),
            );
        }
        Ok(())
    }

    /// A paid call takes either a key or a transfer id, so the two are easily confused. This only warns, because an
    /// application may use one text for both.
    fn warn_of_pending_order(&self) {
        let (owner, id) = (AccountId::of_key(&self.signer.id()).to_string(), self.key.as_str());
        // The key is cancelled even if the list cannot be read.
        let orders: Vec<PendingOrder> =
            self.node.data("/dec/pending", &[("owner", &owner), ("id", id)]).unwrap_or_default();
        if let Some(order) = orders.iter().find(|order| order.id == id) {
            warn(
                NoDoubt::TooLate,
                format_args!(
                    "{id} is also the transfer id of a pending order, which can still pay. To stop that order, use \
                     `dgt dec reject` with --by {}",
                    printable(&order.account)
                ),
            );
        }
    }

    /// `statuses` gets what the command prints if this batch decides the outcome.
    fn post(&self, statuses: &mut Vec<u8>, signed: &SignedWrite) -> Result<(), WriteError<Error>> {
        in_flight::repeat_as_advised(retry_advice(self.key));
        let wait = Duration::from_secs(self.signing.wait);
        submit::send(statuses, &self.node, signed.batch.clone(), &signed.bodies, wait)
            .map_err(WriteError::Caller)
    }

    /// Notes the outcome of a failure, and returns the command's error.
    fn explain(&self, out: &mut dyn Write, statuses: &[u8], error: WriteError<Error>) -> Error {
        let message = error.to_string();
        let (code, first, advice) = match error {
            WriteError::KeyUsed(first) => (
                RefusalCode::KeyUsed,
                Some(first),
                "\nNothing was written. Check that transaction: it may be this request in another form, which a new key would execute twice",
            ),
            WriteError::NotComparable { first, .. } => (
                RefusalCode::NotComparable,
                Some(first),
                "\nNothing was written. Check that transaction before you use another key",
            ),
            WriteError::TooLate(first) => (RefusalCode::TooLate, Some(first), ""),
            WriteError::KeyCancelled => (RefusalCode::KeyCancelled, None, ""),
            other => {
                print(out, statuses);
                return self.explain_attempt(other);
            }
        };
        // The key's record keeps this run's batch from ever being committed.
        in_flight::forget_all();
        outcome::note_refusal(code);
        outcome::settle(Outcome::Refused, None);
        first.iter().for_each(|first| outcome::add("transaction_id", first.transaction));
        anyhow!("{message}{advice}")
    }

    /// The same for a failure of which the key's record is not the cause.
    fn explain_attempt(&self, error: WriteError<Error>) -> Error {
        match error {
            WriteError::Caller(error) => error,
            WriteError::NotSent(error) => error.into(),
            WriteError::InvalidStep { problem: StepProblem::Row { error, .. }, .. } => error.into(),
            WriteError::InvalidStep { problem, .. } => problem.into(),
            WriteError::Rejected { code, reason, .. } => {
                outcome::note_rejection(code);
                anyhow!("the call would be rejected, and was not sent: {}", printable(&reason))
            }
            WriteError::Unknown { .. } => {
                outcome::declare(Outcome::Unknown);
                // The advice on a batch in flight ends with the same line.
                let advice = if in_flight::is_empty() {
                    format!("\n{}", retry_advice(self.key))
                } else {
                    String::new()
                };
                anyhow!("{error}{advice}")
            }
            other => anyhow!("{other}"),
        }
    }
}

/// It does not quote the command, whose arguments may be private values.
fn retry_advice(key: &Label) -> String {
    format!(
        "it is safe to run the same command again, because the idempotency key {key} takes effect only once"
    )
}

/// A read that fails before the key is looked up leaves the outcome unknown, because an earlier run may have used the key.
pub(crate) fn before_lookup(key: &Label, error: Error) -> Error {
    if !error.is::<dgt_client::Error>() {
        return error;
    }
    outcome::note_cause(&error);
    outcome::declare(Outcome::Unknown);
    anyhow!("the outcome is unknown: {error:#}\n{}", retry_advice(key))
}

/// A failed read leaves the outcome unknown. Any other error means that the requests cannot be compared.
fn failure_to_compare(error: Error) -> WriteError<Error> {
    error.downcast().map_or_else(WriteError::Caller, WriteError::NotSent)
}

fn conclude(out: &mut dyn Write, outcome: Outcome, written: &Written) {
    in_flight::forget_all();
    outcome::settle(outcome, written.batch);
    outcome::add("transaction_id", written.transaction);
    written.batch.iter().for_each(|batch| print(out, format!("COMMITTED {batch}\n").as_bytes()));
}

/// That nobody reads the output is no reason to fail a command that has taken effect.
fn print(out: &mut dyn Write, text: &[u8]) {
    let _ = out.write_all(text);
}
