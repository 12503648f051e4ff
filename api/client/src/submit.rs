//! Posts batches and waits for their outcome.
//!
//! A batch commits only once, no matter how often it is posted, so after a failure the same signed batches are simply
//! posted again.

use std::collections::VecDeque;
use std::fmt::Display;
use std::slice;
use std::time::{Duration, Instant};

use bytes::Bytes;
use dgt_api_types::{BatchState, BatchStatus, Data};
use ledger_types::BatchId;
use ledger_types::proto::client::Batch;
use serde::de::DeserializeOwned;
use ureq::http::StatusCode;

use crate::client::Client;
use crate::error::{Error, Result};
use crate::request::{Request, TimeLimit};

/// How long one node is asked to wait for a decision before the next one is asked.
const POLL: Duration = Duration::from_secs(5);

impl Client {
    /// Posts a batch and waits until it is committed. While nodes fail or lose the batch, it is posted again. After
    /// `patience`, the current round of the nodes is finished, in which each may wait 5 s.
    ///
    /// # Errors
    /// [`Error::Undecided`] if the batch may still be committed. After any other error, such as [`Error::Rejected`],
    /// this call has had no effect.
    pub fn commit(&self, batch: &Batch, patience: Duration) -> Result<BatchId> {
        self.commit_with(batch, &[], patience)
    }

    pub(crate) fn commit_with(&self, batch: &Batch, bodies: &[Bytes], patience: Duration) -> Result<BatchId> {
        let start = Instant::now();
        let posted = self.retrying_for(patience).post_one(batch, bodies)?;
        self.retrying_for(patience.saturating_sub(start.elapsed())).settle(&posted, &VecDeque::new())
    }

    /// Posts batches in one request. Success means only that a node has them in its memory.
    ///
    /// # Errors
    /// [`Error::Undecided`], with the first batch, if a node may have accepted them all the same.
    pub fn submit(&self, batches: &[Batch]) -> Result<()> {
        self.post(batches, &Request::batches(batches)).map(drop)
    }

    fn post_one(&self, batch: &Batch, bodies: &[Bytes]) -> Result<Posted> {
        let request = Request::with_bodies(slice::from_ref(batch), bodies);
        self.post(slice::from_ref(batch), &request).map(|url| Posted { batch: batch.clone(), request, url })
    }

    /// Returns the URL of the node that has accepted the batches.
    fn post(&self, batches: &[Batch], request: &Request) -> Result<String> {
        let mut is_open = false;
        let posted = self.on_any(|node| {
            node.deliver(request).inspect_err(|error| is_open |= error.may_have_arrived())?;
            Ok(node.url().to_owned())
        });
        posted.map_err(|error| match batches.first() {
            Some(batch) if is_open => undecided(batch, Some(error)),
            _ => error,
        })
    }

    /// Sends a [`Request::batches`] once, to the node in use. Only 202 counts as success.
    pub fn deliver(&self, request: &Request) -> Result<()> {
        let opened = self.node().open(request, None)?;
        if opened.response.status() != StatusCode::ACCEPTED {
            return Err(opened.refuse("202 Accepted"));
        }
        // The body has only a link. Reading it lets the connection be used again.
        let _ = opened.read();
        Ok(())
    }

    /// The statuses of up to 1,000 batches, in order. If any is pending, the node delays its response for up to `wait`.
    pub fn statuses(&self, ids: &[impl Display], wait: Duration) -> Result<Vec<BatchStatus>> {
        self.statuses_as(ids, wait)
    }

    /// Like [`Client::statuses`], but parses each status as a `T`.
    pub fn statuses_as<T: DeserializeOwned>(&self, ids: &[impl Display], wait: Duration) -> Result<Vec<T>> {
        let path = format!("/batch_statuses?wait={}", wait.as_secs());
        let mut request = Request::post(&path, &ids.iter().map(ToString::to_string).collect());
        request.time = TimeLimit::After(wait);
        match self.call::<Data<Vec<T>>>(&request)?.data {
            statuses if statuses.len() == ids.len() => Ok(statuses),
            _ => Err(self.unexpected(&path, "expected one status per batch in the response")),
        }
    }

    /// Keeps several batches in flight. Each step gives up after `patience`.
    pub fn pipeline(&self, patience: Duration) -> Pipeline {
        Pipeline { client: self.retrying_for(patience), pending: VecDeque::new() }
    }

    /// Waits for a batch that was posted. `others` are in flight, too.
    fn settle(&self, posted: &Posted, others: &VecDeque<Posted>) -> Result<BatchId> {
        let batch = &posted.batch;
        let id = &batch.header_signature;
        let mut takers = vec![posted.url.clone()];
        let settled = self.on_any(|node| {
            let ask = || node.statuses(slice::from_ref(id), POLL).map(|mut statuses| statuses.remove(0));
            let mut status = ask()?;
            // A node that has not seen this post may report the rejection of an earlier one.
            if status.status == BatchState::Invalid && !takers.iter().any(|url| url == node.url()) {
                node.deliver(&posted.request)?;
                takers.push(node.url().to_owned());
                status = ask()?;
            }
            match status.status {
                BatchState::Committed => return Ok(status.id),
                BatchState::Invalid => {
                    let mut reasons = status.invalid_transactions.into_iter().map(|it| it.message);
                    let reason =
                        reasons.find(|it| !it.is_empty()).unwrap_or_else(|| "no reason given".to_owned());
                    return Err(Error::Rejected { batch: id.clone(), reason });
                }
                BatchState::Pending => {}
                // The node has lost its pool, or the client has failed over to another node.
                BatchState::Unknown => {
                    std::iter::once(posted).chain(others).try_for_each(|it| node.deliver(&it.request))?;
                }
            }
            Err(undecided(batch, None))
        });
        settled.map_err(|error| match error {
            Error::Rejected { .. } | Error::Undecided { .. } => error,
            error => undecided(batch, Some(error)),
        })
    }
}

/// A batch, and the node that has accepted it.
#[derive(Debug)]
struct Posted {
    batch: Batch,
    request: Request,
    url: String,
}

fn undecided(batch: &Batch, cause: Option<Error>) -> Error {
    Error::Undecided { batch: batch.header_signature.clone(), cause: cause.map(Box::new) }
}

/// Batches in flight, each of which is tracked as by [`Client::commit`]. They may commit in any order.
#[derive(Debug)]
pub struct Pipeline {
    client: Client,
    /// Oldest first.
    pending: VecDeque<Posted>,
}

impl Pipeline {
    /// Posts a batch. If that fails, the batch is not tracked.
    pub fn push(&mut self, batch: &Batch) -> Result<()> {
        self.push_private(batch, &[])
    }

    /// Like [`Pipeline::push`], with the bodies of the batch's private rows.
    pub fn push_private(&mut self, batch: &Batch, bodies: &[Bytes]) -> Result<()> {
        self.pending.push_back(self.client.post_one(batch, bodies)?);
        Ok(())
    }

    /// The number of batches that are posted and not settled.
    pub fn in_flight(&self) -> usize {
        self.pending.len()
    }

    /// Waits for the oldest batch, and returns it with its outcome. Returns `None` if no batch is in flight.
    pub fn settle(&mut self) -> Option<(Batch, Result<BatchId>)> {
        let posted = self.pending.pop_front()?;
        let outcome = self.client.settle(&posted, &self.pending);
        Some((posted.batch, outcome))
    }
}
