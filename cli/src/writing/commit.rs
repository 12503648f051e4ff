//! Commits a batch that has no transfer id and no idempotency key, such as a vote.

use std::io::Write;
use std::time::Duration;

use anyhow::{Error, Result};
use dgt_client::api::{BatchStatus, RejectionCode, time_ahead_ms};
use dgt_client::{Bytes, Client};
use ledger_types::proto::client as proto;

use crate::ask::tell;
use crate::connection::client::Connection;
use crate::outcome;
use crate::output::printable;
use crate::reading::node_status::time_ahead;
use dgt::clock::wall_ms;

/// The reason why a batch was rejected.
#[derive(Debug, thiserror::Error)]
#[error("rejected: {reason}")]
pub(crate) struct BatchRejected {
    pub(crate) code: RejectionCode,
    pub(crate) reason: String,
}

impl BatchRejected {
    pub(crate) fn of(status: &BatchStatus) -> Option<Self> {
        let code = status.rejected_for()?;
        // A contract or a processor may have written it.
        Some(Self { code, reason: printable(dgt_client::rejection_in(status).unwrap_or_default()) })
    }

    pub(crate) fn code_of(error: &Error) -> Option<RejectionCode> {
        error.downcast_ref::<Self>().map(|rejected| rejected.code)
    }
}

/// Whether a command has waited for its batch.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Sent {
    Committed,
    /// A node has accepted the batch, and `--wait 0` was given.
    Pending,
}

/// The client through which a command with this `--wait` writes.
pub(crate) fn writing_client(connection: &Connection, wait: Duration) -> Result<Client> {
    let client = connection.client()?;
    Ok(if wait.is_zero() { client.without_verdicts() } else { client })
}

/// Commits a batch with the bodies of its private rows. Without a `wait`, it prints the id of the pending batch instead.
///
/// # Errors
/// [`BatchRejected`], or the client's error.
pub(crate) fn commit(
    out: &mut dyn Write,
    connection: &Connection,
    batch: &proto::Batch,
    bodies: &[Bytes],
    wait: Duration,
) -> Result<Sent> {
    let node = Connection::of(&writing_client(connection, wait)?);
    let verdict = node.ask(|client| match client.verdict(batch, bodies, wait) {
        Err(dgt_client::Error::Undecided { cause: None, .. }) if wait.is_zero() => Ok(None),
        verdict => verdict.map(Some),
    })?;
    let Some(status) = verdict else {
        writeln!(out, "PENDING {}", batch.header_signature)?;
        return Ok(Sent::Pending);
    };
    let Some(rejected) = BatchRejected::of(&status) else { return Ok(Sent::Committed) };
    explain_expiry(connection, rejected.code);
    Err(rejected.into())
}

/// For a write through a wallet or with an idempotency key, whose outcome the client has reported as unknown. If that
/// is only because the command has not waited, this prints the ids of the pending batches and returns true.
pub(crate) fn print_if_pending(out: &mut dyn Write, wait: Duration) -> Result<bool> {
    if !wait.is_zero() || !outcome::is_all_accepted() {
        return Ok(false);
    }
    for batch in outcome::batch_log().batches() {
        writeln!(out, "PENDING {}", batch.id)?;
    }
    Ok(true)
}

/// A rejection blames the signer's clock, also if that is right and the chain is ahead.
pub(crate) fn explain_expiry(connection: &Connection, code: RejectionCode) {
    if code == RejectionCode::Expired
        && let Ok(now_ms) = connection.now_ms()
        && let Some(ahead_ms) = time_ahead_ms(wall_ms(), now_ms)
    {
        tell(format_args!(
            "note: {}. Calculate the deadline from the newest block's time instead",
            time_ahead(ahead_ms)
        ));
    }
}
