//! Keeps several batches in flight, and tracks each until it is committed.
//!
//! Batches may commit in any order, so two batches must never write the same row.

use std::collections::VecDeque;
use std::time::{Duration, Instant};

use anyhow::Result;
use dgt_client::Pipeline;
use import::StagedRows;
use ledger_types::Address;
use txfamilies::container::{Condition, Definition, Groups, Payload, Verb};

use super::writer::ContainerWriter;
use crate::in_flight;
use crate::submit::HELD;

/// The maximum number of batches in flight. This is enough to fill three blocks, so that the network never waits for
/// the client, and still leaves room in the pool for other clients.
const WINDOW: usize = 30;
/// When a `Put` is retried, it omits rows that will expire within this time, so that it is not rejected again.
const EXPIRY_MARGIN_MS: u64 = 5_000;
/// If a batch keeps the command waiting this long, it asks the node for the cause.
const SLOW: Duration = Duration::from_secs(2);

pub(super) struct BatchPipeline<'a> {
    writer: &'a ContainerWriter,
    /// The container that the rows are written to.
    target: Option<&'a Definition>,
    batches: Pipeline,
    /// The payload of each batch in flight, oldest first. Its rows are whole.
    pending: VecDeque<Payload>,
    /// The id of the last batch that was posted.
    newest: String,
    pub(super) committed_rows: u64,
    /// If there are any, a put takes effect only if its rows still have the versions with which they were merged.
    pub(super) merged: Option<&'a StagedRows>,
    /// The rows of the puts for which that did not hold.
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
            newest: String::new(),
            committed_rows: 0,
            merged: None,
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
        while self.pending.len() >= WINDOW {
            self.settle_oldest()?;
        }
        let sealed = match (self.target.filter(|it| it.options.private.is_some()), &payload.verb) {
            (Some(definition), Verb::Put(rows)) => Some(self.writer.put(definition, rows.clone())?),
            _ => None,
        };
        let (sent, bodies) = sealed.as_ref().map_or((payload, &[][..]), |it| (&it.payload, &it.bodies));
        let batch = self.writer.sign((sent, &Groups::new()), self.condition(&payload.verb)?.as_ref())?;
        in_flight::add([batch.header_signature.clone()].into_iter(), self.writer.nodes.client.clone())?;
        let posted = self.batches.push_private(&batch, bodies);
        let forget = |error: &_| in_flight::remove_unless_open([&batch.header_signature], error);
        posted.inspect_err(forget).map_err(in_flight::last_failure)?;
        self.pending.push_back(payload.clone());
        self.newest = batch.header_signature;
        Ok(())
    }

    fn condition(&self, verb: &Verb) -> Result<Option<Condition>> {
        let (Some(merged), Some(definition), Verb::Put(rows)) = (self.merged, self.target, verb) else {
            return Ok(None);
        };
        let keys = rows.iter().map(|row| definition.schema.key_of(row));
        let rows =
            keys.map(|key| merged.version(&definition.row_address(&key)).map(|version| (key, version)));
        let (name, was) = (definition.name.clone(), Some(definition.digest()));
        Ok(Some(Condition { name, was, rows: rows.collect::<Result<_, _>>()? }))
    }

    /// Waits for all batches in flight. After each batch, calls `report` with the number of rows committed so far.
    pub(super) fn drain(&mut self, mut report: impl FnMut(u64)) -> Result<()> {
        while !self.pending.is_empty() {
            self.settle_oldest()?;
            report(self.committed_rows);
        }
        Ok(())
    }

    /// Whether the last batch has yet to leave its node.
    fn waits_for_links(&self) -> bool {
        let client = self.writer.nodes.client.retrying_for(Duration::ZERO);
        let statuses = client.statuses(&[&self.newest], Duration::ZERO).unwrap_or_default();
        statuses.iter().flat_map(|status| &status.reason).any(|reason| reason.contains(HELD))
    }

    fn settle_oldest(&mut self) -> Result<()> {
        let began = Instant::now();
        let Some(((batch, outcome), Payload { verb, .. })) =
            self.batches.settle().zip(self.pending.pop_front())
        else {
            return Ok(());
        };
        if outcome.is_ok() && began.elapsed() >= SLOW && self.waits_for_links() {
            in_flight::note_backlog();
        }
        if let Ok(_) | Err(dgt_client::Error::Rejected { .. }) = outcome {
            in_flight::remove(&batch.header_signature);
        }
        match outcome {
            Ok(_) => match &verb {
                Verb::Put(rows) => self.committed_rows += rows.len() as u64,
                Verb::Sweep(rows) => self.committed_rows += rows.len() as u64,
                _ => {}
            },
            // To a condition, too, an expired row is absent.
            Err(error @ dgt_client::Error::Rejected { .. }) => {
                match (self.without_expired_rows(&verb), self.target, verb) {
                    (Some(rest), ..) => self.push(&rest)?,
                    (None, Some(definition), Verb::Put(rows)) if error.is_conflict() => {
                        self.overtaken.extend(
                            rows.iter().map(|row| definition.row_address(&definition.schema.key_of(row))),
                        );
                    }
                    _ => return Err(error.into()),
                }
            }
            Err(error) => return Err(in_flight::last_failure(error).into()),
        }
        Ok(())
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
