//! Keeps several batches in flight, and tracks each until it is committed.
//!
//! A batch commits only once, no matter how often it is posted, so after a failure the same signed batches are simply
//! posted again. Batches may commit in any order, so two batches must never write the same row.

use std::collections::VecDeque;
use std::time::Duration;

use anyhow::{Error, Result, bail};
use ledger_types::proto::client as proto;
use txfamilies::container::{Definition, Payload, Verb};

use super::failover::StillPending;
use super::writer::ContainerWriter;
use crate::client::Connection;
use crate::submit::{self, BatchRejected};

/// The maximum number of batches in flight. This is enough to fill three blocks, so that the network never waits for
/// the client, and still leaves room in the pool for other clients.
const WINDOW: usize = 30;
const POLL: Duration = Duration::from_secs(5);
/// When a `Put` is retried, it omits rows that will expire within this time, so that it is not rejected again.
const EXPIRY_MARGIN_MS: u64 = 5_000;

pub(super) struct BatchPipeline<'a> {
    writer: &'a ContainerWriter,
    /// The container that the rows are written to.
    target: Option<&'a Definition>,
    /// The batches in flight, oldest first, each with its row count.
    pending: VecDeque<(proto::Batch, usize)>,
    pub(super) committed_rows: u64,
}

impl<'a> BatchPipeline<'a> {
    pub(super) fn new(writer: &'a ContainerWriter, target: Option<&'a Definition>) -> Self {
        Self { writer, target, pending: VecDeque::new(), committed_rows: 0 }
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
        let rows = match &payload.verb {
            Verb::Put(rows) => rows.len(),
            Verb::Sweep(rows) => rows.len(),
            _ => 0,
        };
        let batch = self.writer.sign(payload)?;
        self.writer.nodes.retry(|node| submit::submit(node, vec![batch.clone()]))?;
        self.pending.push_back((batch, rows));
        Ok(())
    }

    /// Waits for all batches in flight. After each batch, calls `report` with the number of rows committed so far.
    pub(super) fn drain(&mut self, mut report: impl FnMut(u64)) -> Result<()> {
        while !self.pending.is_empty() {
            self.settle_oldest()?;
            report(self.committed_rows);
        }
        Ok(())
    }

    fn settle_oldest(&mut self) -> Result<()> {
        let Some((batch, rows)) = self.pending.pop_front() else { return Ok(()) };
        match self.writer.nodes.retry(|node| self.poll(node, &batch)) {
            Ok(()) => self.committed_rows += rows as u64,
            Err(error) if error.is::<BatchRejected>() => {
                self.push(&self.without_expired_rows(&batch)?.ok_or(error)?)?;
            }
            Err(error) => return Err(error),
        }
        Ok(())
    }

    fn poll(&self, node: &Connection, batch: &proto::Batch) -> Result<()> {
        let id = &batch.header_signature;
        let status = &node.statuses(std::slice::from_ref(id), POLL)?[0];
        match status["status"].as_str() {
            Some("COMMITTED") => return Ok(()),
            Some("INVALID") => bail!(BatchRejected(submit::reason(status).to_owned())),
            Some("PENDING") => {}
            // The node does not know the batch: the node has lost its pool, or the client has failed over to another
            // node. Resubmit all batches in flight.
            _ => {
                let mut all = std::iter::once(batch).chain(self.pending.iter().map(|(batch, _)| batch));
                all.try_for_each(|batch| submit::submit(node, vec![batch.clone()]))?;
            }
        }
        bail!(StillPending(id.clone()))
    }

    /// Rebuilds a rejected `Put` without the rows that have expired or are about to expire, since one expired row
    /// causes the whole `Put` to be rejected. Returns `None` if there is no row to remove.
    fn without_expired_rows(&self, batch: &proto::Batch) -> Result<Option<Payload>> {
        let payload = Payload::decode(&batch.transactions[0].payload).map_err(Error::msg)?;
        let (Some(definition), Verb::Put(mut rows)) = (self.target, payload.verb) else { return Ok(None) };
        let count = rows.len();
        let soon_ms = self.writer.now_ms().saturating_add(EXPIRY_MARGIN_MS);
        rows.retain(|row| !definition.has_expired(row, soon_ms));
        Ok((rows.len() < count).then(|| self.writer.payload_for(definition, Verb::Put(rows))))
    }
}
