//! Posts any number of signed batches in their order, in requests that nodes and proxies accept.

use std::slice;
use std::time::{Duration, Instant};

use dgt_api_types::{BatchState, BatchStatus, ErrorCause, OverBudget, WaitingCode};
use ledger_types::limits::BATCHES_PER_LIST;
use ledger_types::proto::client::Batch;
use prost::Message as _;

use crate::batch_log::Delivery;
use crate::client::Client;
use crate::error::{Error, Result};
use crate::submit::{BACKLOG_PATIENCE, IDS_PER_REQUEST, Posted, is_decided};

/// The least time for which a request waits for the batches before it.
const ORDER_PATIENCE: Duration = Duration::from_secs(30);
/// How long one step retries a request that a node has refused for the time being.
const STEP_PATIENCE: Duration = Duration::from_secs(5);

/// A list of batches on its way to the ledger. Call [`advance`](Self::advance) until it is [done](ListStep::Done).
///
/// A batch commits only once, so after an error it is safe to submit the whole list again.
#[derive(Debug)]
#[must_use = "nothing is posted before `advance`"]
pub struct ListSubmission<'a> {
    client: Client,
    batches: &'a [Batch],
    wait: Duration,
    request_bytes: usize,
    is_at_budget_pace: bool,
    accepted: usize,
    posts: Vec<Posted>,
    /// Whether the last request has had its time to get ahead of the next one.
    has_awaited_order: bool,
    /// When a node first refused the next request.
    refused_since: Option<Instant>,
    /// Without a `wait`, the statuses from before the first post.
    earlier: Option<Vec<BatchStatus>>,
}

/// What one call of [`ListSubmission::advance`] has achieved.
#[derive(Debug)]
pub enum ListStep {
    /// A request was accepted, or is to be tried again.
    Continued,
    /// The member's budget delays the next request.
    OverBudget(OverBudget),
    /// Batches are still undecided after this time. If the caller goes on, later ones may be committed before them.
    Unordered(Duration),
    /// The statuses of all batches, in order.
    Done(Vec<BatchStatus>),
}

impl Client {
    /// Prepares to post batches in their order, and then to `wait` for their verdicts. Each request is retried for `wait`
    /// too, and for at least 5 minutes during a node's [backlog](Error::is_backlog).
    ///
    /// With a `wait` of zero, each batch is reported as pending, unless it was committed before.
    pub fn submit_list<'a>(&self, batches: &'a [Batch], wait: Duration) -> ListSubmission<'a> {
        ListSubmission {
            client: self.clone(),
            batches,
            wait,
            request_bytes: ListSubmission::REQUEST_BYTES,
            is_at_budget_pace: false,
            accepted: 0,
            posts: Vec::new(),
            has_awaited_order: false,
            refused_since: None,
            earlier: None,
        }
    }
}

impl ListSubmission<'_> {
    /// The default for the total size of the batches in one request. It is below a node's default limit on bodies.
    pub const REQUEST_BYTES: usize = 8 << 20;

    /// Limits the total size of the batches in one request. A larger batch is posted alone.
    pub fn request_bytes(self, limit: usize) -> Self {
        Self { request_bytes: limit, ..self }
    }

    /// Waits for the member's budget without a time limit, and for the disks' reserve as long as for a backlog. A
    /// suspension is still an error, because only a vote ends it.
    pub fn at_budget_pace(self) -> Self {
        Self { is_at_budget_pace: true, ..self }
    }

    /// How many of the first batches a node has accepted.
    pub fn accepted(&self) -> usize {
        self.accepted
    }

    /// Posts the next request, or waits for the verdicts after the last one.
    ///
    /// # Errors
    /// [`Error::Undecided`] if a node may have taken the request, or has not reported on the accepted batches.
    pub fn advance(&mut self) -> Result<ListStep> {
        if self.wait.is_zero() && self.earlier.is_none() {
            // If the lookup fails, the post reports the same problem.
            self.earlier = Some(self.read_statuses().unwrap_or_default());
        }
        if self.accepted == self.batches.len() {
            return self.verdicts().map(ListStep::Done);
        }
        if !self.has_awaited_order {
            let patience = self.wait.max(ORDER_PATIENCE);
            let is_ordered = self.await_order(patience)?;
            self.has_awaited_order = true;
            if !is_ordered {
                return Ok(ListStep::Unordered(patience));
            }
        }
        self.post_next()
    }

    fn read_statuses(&self) -> Result<Vec<BatchStatus>> {
        let mut statuses = Vec::new();
        for some in self.batches.chunks(IDS_PER_REQUEST) {
            let ids: Vec<&String> = some.iter().map(|batch| &batch.header_signature).collect();
            statuses.extend(self.client.statuses(&ids, Duration::ZERO)?);
        }
        Ok(statuses)
    }

    /// Waits until the next request cannot overtake the last one: a node keeps the order only within one request.
    /// Batches that wait for a dependency do not count, since the next request may bring it. Unsent ones do: they
    /// need only time.
    fn await_order(&mut self, patience: Duration) -> Result<bool> {
        let Some(last) = self.posts.last_mut() else { return Ok(true) };
        let is_ahead = |status: &BatchStatus| match status.waits_for() {
            None | Some(WaitingCode::Unsent) => is_decided(status),
            Some(_) => true,
        };
        Ok(self.client.wait_for(slice::from_mut(last), patience, is_ahead)?.iter().all(is_ahead))
    }

    fn post_next(&mut self) -> Result<ListStep> {
        let batches = self.batches;
        let request = next_request(&batches[self.accepted..], self.request_bytes);
        let patience = if self.refused_since.is_some() { STEP_PATIENCE } else { self.wait };
        let start = Instant::now();
        let error = match self.client.retrying_for(patience).post(request.to_vec(), &[]) {
            Ok(posted) => {
                self.posts.push(posted);
                self.accepted += request.len();
                (self.has_awaited_order, self.refused_since) = (false, None);
                return Ok(ListStep::Continued);
            }
            Err(error) => error,
        };
        let cause = match &error {
            Error::Undecided { cause: Some(cause), .. } => cause.as_ref(),
            other => other,
        };
        // A proxy may allow less than a node.
        if cause.is_too_large() && request.len() > 1 && self.request_bytes > 0 {
            self.request_bytes = request.iter().map(Batch::encoded_len).sum::<usize>() / 2;
            return Ok(ListStep::Continued);
        }
        if self.is_at_budget_pace
            && let Some(refusal) = cause.over_budget()
            && refusal.wait_ms.is_some()
        {
            self.refused_since = Some(Instant::now());
            return Ok(ListStep::OverBudget(refusal.clone()));
        }
        let awaits_disks = self.is_at_budget_pace && cause.refusal_cause() == Some(ErrorCause::DiskReserve);
        let refused_for = self.refused_since.get_or_insert(start).elapsed();
        if (cause.is_backlog() || awaits_disks) && refused_for < BACKLOG_PATIENCE {
            return Ok(ListStep::Continued);
        }
        Err(error)
    }

    fn verdicts(&mut self) -> Result<Vec<BatchStatus>> {
        let Some(earlier) = &self.earlier else {
            return self.client.wait_for(&mut self.posts, self.wait, is_decided);
        };
        let mut statuses = Vec::new();
        for (position, batch) in self.batches.iter().enumerate() {
            match earlier.get(position) {
                Some(status) if status.status == BatchState::Committed => {
                    if let Some(log) = &self.client.batch_log {
                        log.note(batch, Delivery::Committed, self.client.url());
                    }
                    statuses.push(status.clone());
                }
                _ => statuses.push(self.pending(batch)?),
            }
        }
        Ok(statuses)
    }

    fn pending(&self, batch: &Batch) -> Result<BatchStatus> {
        let Ok(id) = batch.header_signature.parse() else {
            return Err(self
                .client
                .unexpected("/batches", "the node has accepted a batch with an invalid id"));
        };
        Ok(BatchStatus {
            block_num: None,
            is_final: false,
            id,
            invalid_transactions: Vec::new(),
            reason: None,
            receipts: None,
            rejection_code: None,
            status: BatchState::Pending,
            waiting_code: None,
        })
    }
}

/// The first batches, as many as fit into one request, and at least one.
fn next_request(batches: &[Batch], most_bytes: usize) -> &[Batch] {
    let mut bytes = 0;
    let fitting = batches.iter().take(BATCHES_PER_LIST).take_while(|batch| {
        bytes += batch.encoded_len();
        bytes <= most_bytes
    });
    &batches[..fitting.count().max(1)]
}

#[cfg(test)]
mod tests {
    use super::{BATCHES_PER_LIST, Batch, ListSubmission, next_request};

    const REQUEST_BYTES: usize = ListSubmission::REQUEST_BYTES;

    fn batch(bytes: usize) -> Batch {
        Batch { header: vec![0; bytes].into(), ..Batch::default() }
    }

    #[test]
    fn requests_respect_the_count_and_size_limits() {
        let sizes = |batches: Vec<Batch>| {
            let mut sizes = Vec::new();
            while let rest @ [_, ..] = &batches[sizes.iter().sum::<usize>()..] {
                sizes.push(next_request(rest, REQUEST_BYTES).len());
            }
            sizes
        };
        assert_eq!(sizes(vec![batch(1); 2 * BATCHES_PER_LIST + 1]), [BATCHES_PER_LIST, BATCHES_PER_LIST, 1]);
        assert_eq!(sizes(vec![batch(REQUEST_BYTES / 2); 3]), [1, 1, 1]);
        assert_eq!(sizes(vec![batch(REQUEST_BYTES / 3); 3]), [2, 1]);
        assert_eq!(sizes(vec![batch(2 * REQUEST_BYTES), batch(1)]), [1, 1]);
    }
}
