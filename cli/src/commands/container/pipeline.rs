//! Keeps several batches in flight, and tracks each until it is committed.
//!
//! Batches may commit in any order, so two batches must never write the same row.

use std::collections::VecDeque;
use std::time::{Duration, Instant};

use anyhow::Result;
use dgt_client::api::RejectionCode;
use dgt_client::{Bytes, Error, Pipeline};
use import::StagedRows;
use ledger_types::proto::client as proto;
use ledger_types::{Address, Hash};
use txfamilies::container::{Condition, Definition, Groups, Payload, Row, Verb};

use super::writer::{ContainerWriter, VALID_MS};
use crate::connection::slowdown;
use crate::writing::commit::BatchRejected;

/// The maximum number of batches in flight. This is enough to fill three blocks, so that the network never waits for
/// the client, and still leaves room in the pool for other clients.
const WINDOW: usize = 30;
/// When a `Put` is retried, it omits rows that will expire within this time, so that it is not rejected again.
const EXPIRY_MARGIN_MS: u64 = 5_000;
/// If a batch keeps the command waiting this long, it asks the node for the cause.
const SLOW: Duration = Duration::from_secs(2);
/// A batch that has waited this long for its member's budget is signed again, before it expires.
const RENEW_AFTER: Duration = Duration::from_millis(VALID_MS / 2);

pub(super) struct BatchPipeline<'a> {
    writer: &'a ContainerWriter,
    /// The container that the rows are written to.
    target: Option<&'a Definition>,
    batches: Pipeline,
    /// The payload of each batch in flight, oldest first. Its rows are whole.
    pending: VecDeque<Payload>,
    pub(super) committed_rows: u64,
    /// Is called with `committed_rows` after each committed batch.
    pub(super) on_commit: &'a dyn Fn(u64),
    /// With this, a put takes effect only if its rows still have the versions against which they were checked.
    pub(super) checked: Option<&'a StagedRows>,
    /// With this, a put takes effect only if the container's definition still has this digest.
    pub(super) digest: Option<Hash>,
    /// The rows of the puts for which either did not hold.
    pub(super) overtaken: Vec<Address>,
}

impl<'a> BatchPipeline<'a> {
    pub(super) fn new(writer: &'a ContainerWriter, target: Option<&'a Definition>) -> Self {
        let batches = writer.nodes.client.pipeline(writer.nodes.patience);
        Self {
            writer,
            target,
            batches,
            pending: VecDeque::new(),
            committed_rows: 0,
            on_commit: &|_| (),
            checked: None,
            digest: None,
            overtaken: Vec::new(),
        }
    }

    pub(super) fn commit_one(writer: &'a ContainerWriter, payload: &Payload) -> Result<()> {
        let mut pipeline = Self::new(writer, None);
        pipeline.push(payload)?;
        pipeline.drain(|_| ())
    }

    /// Signs and submits a payload. If `WINDOW` batches are already pending, first waits for the oldest one.
    pub(super) fn push(&mut self, payload: &Payload) -> Result<()> {
        // At a budget's pace, a full window would keep the progress far behind.
        let window = if slowdown::is_paced() { 1 } else { WINDOW };
        while self.pending.len() >= window {
            self.settle_oldest()?;
        }
        match self.post(payload) {
            Ok(()) => {}
            // Admitted batches commit whatever the budget is, so the command can still report them exactly.
            Err(error) if error.downcast_ref().and_then(Error::over_budget).is_some() => {
                return self.drain(|_| ()).and(Err(error));
            }
            Err(error) => return Err(error),
        }
        self.pending.push_back(payload.clone());
        Ok(())
    }

    /// Waiting for a budget has no time limit, unless the user has given `--wait`.
    fn post(&mut self, payload: &Payload) -> Result<()> {
        let ((mut batch, mut bodies), mut signed) = (self.sign(payload)?, Instant::now());
        let (mut may_have_arrived, first_try) = (false, Instant::now());
        loop {
            let began = Instant::now();
            let Err(error) = self.batches.push_private(&batch, &bodies) else { return Ok(()) };
            may_have_arrived |= matches!(error, Error::Undecided { .. });
            let error = last_failure(error);
            if slowdown::is_wait_given() && first_try.elapsed() >= self.writer.wait {
                return Err(error.into());
            }
            match error.over_budget() {
                Some(refusal) if refusal.wait_ms.is_some() => slowdown::remind(refusal),
                // The last failure may be that of a fallback that is down.
                None if error.is_temporary() && slowdown::was_paced_within(began.elapsed()) => {}
                _ => return Err(error.into()),
            }
            if !may_have_arrived && signed.elapsed() >= RENEW_AFTER {
                ((batch, bodies), signed) = (self.sign(&self.writer.renewed(payload))?, Instant::now());
            }
        }
    }

    /// The batch, and the bodies of its private rows.
    fn sign(&self, payload: &Payload) -> Result<(proto::Batch, Vec<Bytes>)> {
        let sealed = match (self.target.filter(|it| it.options.private.is_some()), &payload.verb) {
            (Some(definition), Verb::Put(rows)) => Some(self.writer.put(definition, rows.clone())?),
            _ => None,
        };
        let sent = sealed.as_ref().map_or(payload, |sealed| &sealed.payload);
        let batch = self.writer.sign((sent, &Groups::new()), self.condition(&payload.verb)?.as_ref())?;
        Ok((batch, sealed.map(|sealed| sealed.bodies).unwrap_or_default()))
    }

    fn condition(&self, verb: &Verb) -> Result<Option<Condition>> {
        let (Some(definition), Verb::Put(rows)) = (self.target, verb) else { return Ok(None) };
        let mut versions = Vec::new();
        if let Some(checked) = self.checked {
            for key in rows.iter().map(|row| definition.schema.key_of(row)) {
                let version = checked.version(&definition.row_address(&key))?;
                versions.push((key, version));
            }
        }
        if versions.is_empty() && self.digest.is_none() {
            return Ok(None);
        }
        Ok(Some(Condition { name: definition.name.clone(), was: self.digest, rows: versions }))
    }

    /// Waits for all batches in flight. After each batch, calls `report` with the number of rows committed so far.
    pub(super) fn drain(&mut self, mut report: impl FnMut(u64)) -> Result<()> {
        while !self.pending.is_empty() {
            self.settle_oldest()?;
            report(self.committed_rows);
        }
        Ok(())
    }

    /// Keeps rows for another check, instead of sending them.
    pub(super) fn put_off(&mut self, definition: &Definition, rows: &[Row]) {
        self.overtaken.extend(rows.iter().map(|row| definition.row_address(&definition.schema.key_of(row))));
    }

    fn settle_oldest(&mut self) -> Result<()> {
        let began = Instant::now();
        let Some(((_, verdict), Payload { verb, .. })) =
            self.batches.next_verdict().zip(self.pending.pop_front())
        else {
            return Ok(());
        };
        let status = verdict.map_err(last_failure)?;
        let Some(rejected) = BatchRejected::of(&status) else {
            if began.elapsed() >= SLOW && self.batches.waits_for_links() {
                slowdown::note_backlog();
            }
            match &verb {
                Verb::Put(rows) => self.committed_rows += rows.len() as u64,
                Verb::Sweep(rows) => self.committed_rows += rows.len() as u64,
                _ => {}
            }
            (self.on_commit)(self.committed_rows);
            return Ok(());
        };
        // To a condition, too, an expired row is absent.
        match (self.without_expired_rows(&verb), self.target, verb) {
            (Some(rest), ..) => self.push(&rest),
            (None, Some(definition), Verb::Put(rows)) if rejected.code == RejectionCode::Conflict => {
                self.put_off(definition, &rows);
                Ok(())
            }
            (None, Some(definition), Verb::Put(rows)) => Err(with_key(rejected, definition, &rows).into()),
            _ => Err(rejected.into()),
        }
    }

    /// Rebuilds a rejected `Put` without the rows that have expired or are about to expire, since one expired row
    /// causes the whole `Put` to be rejected. Returns `None` if there is no row to remove.
    fn without_expired_rows(&self, verb: &Verb) -> Option<Payload> {
        let (Some(definition), Verb::Put(mut rows)) = (self.target, verb.clone()) else { return None };
        let count = rows.len();
        let soon_ms = self.writer.now_ms().saturating_add(EXPIRY_MARGIN_MS);
        rows.retain(|row| !definition.has_expired(row, soon_ms));
        (rows.len() < count).then(|| self.writer.payload_for(definition, Verb::Put(rows)))
    }
}

/// Names only what went wrong, because the command ends with advice on the batches that may still be committed.
fn last_failure(error: Error) -> Error {
    match error {
        Error::Undecided { cause: Some(cause), .. } => *cause,
        error => error,
    }
}

/// A rejection counts the rows of its batch, which the user has never seen, so this adds the row's key.
fn with_key(rejected: BatchRejected, definition: &Definition, rows: &[Row]) -> BatchRejected {
    let digits = rejected.reason.strip_prefix("row ").and_then(|rest| rest.split([' ', ':', ',']).next());
    let Some(row) = digits.and_then(|it| rows.get(it.parse::<usize>().ok()?.checked_sub(1)?)) else {
        return rejected;
    };
    let key = definition.schema.key_columns().zip(definition.schema.key_of(row));
    let texts = Vec::from_iter(key.map(|(column, value)| column.kind.to_text(&value).unwrap_or_default()));
    BatchRejected {
        reason: format!("{} (that row of the batch has the key {texts:?})", rejected.reason),
        ..rejected
    }
}
