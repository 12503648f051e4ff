//! Sends the outbox to the ledger, one batch at a time, so that its submissions arrive in order.
//!
//! One invalid submission makes its whole batch fail. The next batches then end before it, until it is sent alone and
//! gets a verdict of its own.
//!
//! That takes a few blocks, and leaves up to three rejections on the ledger. Declared dependencies would also keep the
//! order, but one rejected transaction would then hold up all later ones.

use std::time::{Duration, Instant};

use anyhow::Result;
use ledger_types::block::RejectionReason;
use ledger_types::{BatchId, NetworkId};
use mirror::{Mirror, OutboxBatch, RunRows};

use super::post::{PostResult, Poster};
use dgt::home::signing_key::SigningKey;
use dgt::runs::ChainSource;

/// How long a batch may stay undecided before its rows are posted again. A node can lose a batch that it has accepted.
const PATIENCE: Duration = Duration::from_secs(5);
/// The maximum number of submissions in a batch. The mirror waits while they are read and signed.
const SUBMISSIONS: usize = 256;
/// After a failure, each batch may have this many times more submissions than the one before.
const GROWTH: usize = 16;

pub(super) struct Publisher {
    pub(super) poster: Poster,
    /// The batch whose verdict is awaited, and when it was posted.
    sent: Option<(OutboxBatch, Instant)>,
    /// How many submissions the next batch may have.
    limit: usize,
    /// After a budget's refusal, nothing is posted before this time.
    resume_at: Instant,
}

impl Publisher {
    pub(super) fn start(sources: &[ChainSource], network: NetworkId) -> Result<Self> {
        Ok(Self {
            poster: Poster::start(sources, network)?,
            sent: None,
            limit: SUBMISSIONS,
            resume_at: Instant::now(),
        })
    }

    /// Posts the next batch to one of `sources`, unless the last one is still on its way.
    pub(super) async fn publish(
        &mut self,
        mirror: &mut Mirror,
        key: &SigningKey,
        sources: &[usize],
    ) -> Result<()> {
        let is_awaited = self.sent.as_ref().is_some_and(|(_, at)| at.elapsed() < PATIENCE);
        if self.poster.is_busy() || is_awaited || Instant::now() < self.resume_at {
            return Ok(());
        }
        self.sent = mirror.outbox().next(key, self.limit).await?.map(|next| (next, Instant::now()));
        if let Some((next, _)) = &self.sent {
            self.poster.post(next.batch.clone(), sources.to_vec());
        }
        self.limit = (self.limit * GROWTH).min(SUBMISSIONS);
        Ok(())
    }

    /// Takes note of a node's answer. Returns whether a smaller batch should follow at once.
    pub(super) async fn answered(
        &mut self,
        mirror: &mut Mirror,
        batch: BatchId,
        result: &PostResult,
    ) -> Result<bool> {
        if let PostResult::OverBudget(refusal) = result {
            self.resume_at = Instant::now() + Duration::from_secs(refusal.retry_after());
        }
        let is_over = !matches!(result, PostResult::Accepted);
        let Some((sent, _)) = self.sent.take_if(|(sent, _)| is_over && sent.batch.id == batch) else {
            return Ok(false);
        };
        match (result, &sent.submissions[..]) {
            (PostResult::Refused(reason), [alone]) => {
                self.limit = 1;
                mirror.outbox().refuse(alone, reason).await?;
                Ok(false)
            }
            (PostResult::Refused(_) | PostResult::Failed { is_too_large: true, .. }, [_, _, ..]) => {
                self.limit = 1;
                Ok(true)
            }
            _ => Ok(false),
        }
    }

    /// Takes note of runs that the mirror has stored. Returns whether they decide the awaited batch.
    pub(super) async fn mirrored(&mut self, mirror: &mut Mirror, runs: &[RunRows]) -> Result<bool> {
        let Some((sent, _)) = &self.sent else { return Ok(false) };
        let Some(decision) = runs.iter().find_map(|run| run.decision_on(sent.batch.id)) else {
            return Ok(false);
        };
        if let Some(rejection) = &decision.rejection {
            let position = sent.position_of(rejection.transaction).unwrap_or(0);
            self.limit = position.max(1);
            // If the mirror has missed the commit of this submission, sending it alone may never bring a verdict.
            if rejection.reason == RejectionReason::DuplicateTransaction {
                mirror.outbox().refuse(&sent.submissions[position], &rejection.message).await?;
            }
        }
        self.sent = None;
        Ok(true)
    }
}
