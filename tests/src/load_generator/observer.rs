//! Waits until one node reports batches as committed or rejected. Many batches can share one status request.
//!
//! Each request includes all batches added since the previous request, and the node responds once none of them is
//! pending. Under light load each batch has its own request; under heavy load one request covers the batches of a
//! block. A decision may therefore be observed late but never early, so the measured latencies are upper bounds.

use std::sync::Arc;
use std::time::Duration;

use anyhow::{Result, anyhow};
use dgt_client::api::BatchState;
use ledger_types::BatchId;
use tokio::sync::{Semaphore, mpsc, oneshot};
use tokio::time::{Instant, sleep};

use super::node::Node;

/// The number of concurrent requests.
const QUESTIONS: usize = 16;
/// The number of batch ids per status request, which is the maximum that a node allows.
const IDS_PER_QUESTION: usize = 1_000;
/// The pause before polling again for batches that the node does not know yet.
const UNKNOWN_PAUSE: Duration = Duration::from_millis(2);

/// A node's decision on a batch.
#[derive(Clone, Debug)]
pub(super) struct Decision {
    /// When the response arrived.
    pub(super) at: Instant,
    /// The rejection reason, if any.
    pub(super) rejection: Option<String>,
}

/// A batch that is awaiting a decision. Errors are passed as text, because one error may go to many receivers and
/// `anyhow::Error` cannot be cloned.
struct Awaited {
    id: BatchId,
    reply: oneshot::Sender<Result<Decision, String>>,
}

/// A handle to the task that observes one node.
#[derive(Clone)]
pub(super) struct Observer(mpsc::UnboundedSender<Awaited>);

impl Observer {
    pub(super) fn start(node: Arc<Node>) -> Self {
        let (sender, awaited) = mpsc::unbounded_channel();
        tokio::spawn(observe(node, awaited));
        Self(sender)
    }

    /// Starts watching a batch. Returns a handle for awaiting the node's decision.
    pub(super) fn ask(&self, id: BatchId) -> Answer {
        let (reply, answer) = oneshot::channel();
        // If the observer has ended, this drops `reply`, and the receiver gets an error.
        let _ = self.0.send(Awaited { id, reply });
        Answer(answer)
    }
}

/// A handle for awaiting a batch's decision, which may still be pending.
pub(super) struct Answer(oneshot::Receiver<Result<Decision, String>>);

impl Answer {
    /// # Errors
    /// If the node does not respond.
    pub(super) async fn wait(self) -> Result<Decision> {
        self.0.await?.map_err(|error| anyhow!(error))
    }
}

async fn observe(node: Arc<Node>, mut awaited: mpsc::UnboundedReceiver<Awaited>) {
    let questions = Arc::new(Semaphore::new(QUESTIONS));
    loop {
        let turn =
            Arc::clone(&questions).acquire_owned().await.expect("invariant: the semaphore is never closed");
        let mut group = Vec::new();
        if awaited.recv_many(&mut group, IDS_PER_QUESTION).await == 0 {
            return;
        }
        let node = Arc::clone(&node);
        tokio::spawn(async move {
            ask_until_decided(&node, group).await;
            drop(turn);
        });
    }
}

/// Polls the node until every batch in the group is either decided or no longer awaited.
async fn ask_until_decided(node: &Node, mut group: Vec<Awaited>) {
    while !group.is_empty() {
        let ids: Vec<BatchId> = group.iter().map(|awaited| awaited.id).collect();
        let statuses = match node.statuses(&ids).await {
            Ok(statuses) => statuses,
            Err(error) => {
                let text = format!("{error:#}");
                group.into_iter().for_each(|awaited| _ = awaited.reply.send(Err(text.clone())));
                return;
            }
        };
        let at = Instant::now();
        let mut is_any_unknown = false;
        let mut open = Vec::new();
        for (awaited, status) in group.into_iter().zip(statuses) {
            let rejection = match status.status {
                BatchState::Committed => None,
                BatchState::Invalid => Some(
                    status.invalid_transactions.first().map_or_else(String::new, |it| it.message.clone()),
                ),
                BatchState::Pending | BatchState::Unknown => {
                    is_any_unknown |= status.status == BatchState::Unknown;
                    open.push(awaited);
                    continue;
                }
            };
            let _ = awaited.reply.send(Ok(Decision { at, rejection }));
        }
        open.retain(|awaited| !awaited.reply.is_closed());
        group = open;
        if is_any_unknown {
            sleep(UNKNOWN_PAUSE).await;
        }
    }
}
