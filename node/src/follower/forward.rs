//! Forwards batches from clients to a source node, which verifies and admits them.

use std::sync::Arc;

use api::{BatchIntake, IntakeError, StatusSource as _, Submission};
use ledger::reader::IdPrefix;
use ledger_types::proto::client::BatchList;
use ledger_types::{Batch, BatchId};
use prost::Message as _;
use tokio::sync::{Semaphore, oneshot};
use ureq::http::StatusCode;

use super::pending::ForwardedBatches;
use super::status::FollowerStatus;
use crate::reason::reason;
use crate::runs::{ChainSource, RemoteNode, error_message};
use crate::thread;

/// Maximum number of submissions forwarded concurrently. Further submissions wait.
const CONCURRENT: usize = 16;

/// A source that is a node rather than a folder.
#[derive(Clone)]
struct ForwardTarget {
    /// This target's index among all sources.
    index: usize,
    name: String,
    node: RemoteNode,
}

pub(super) struct Forwarder {
    targets: Vec<ForwardTarget>,
    slots: Arc<Semaphore>,
    pending: Arc<ForwardedBatches>,
    status: Arc<FollowerStatus>,
}

impl Forwarder {
    pub(super) fn new(
        sources: &[ChainSource],
        pending: Arc<ForwardedBatches>,
        status: Arc<FollowerStatus>,
    ) -> Self {
        let targets = sources.iter().enumerate().filter_map(|(index, source)| match source {
            ChainSource::Node(url) => {
                Some(ForwardTarget { index, name: source.to_string(), node: RemoteNode::new(url) })
            }
            ChainSource::Folder(_) => None,
        });
        Self { targets: targets.collect(), slots: Arc::new(Semaphore::new(CONCURRENT)), pending, status }
    }

    async fn forward(&self, batches: Vec<Batch>) -> Result<(), IntakeError> {
        if self.targets.is_empty() {
            return Err(IntakeError::ReadOnly(
                "this replica follows a folder, so it cannot forward batches".to_owned(),
            ));
        }
        if let Some(reason) = self.status.not_ready() {
            return Err(IntakeError::NotReady(reason));
        }
        let slot = self.slots.clone().acquire_owned().await.map_err(failed)?;
        let since_height = self.pending.begin().ok_or(IntakeError::QueueFull)?;
        // A client's signature is valid in any network, so another network could execute these batches. Forward them
        // only to sources that are known to be on this chain.
        let targets: Vec<_> =
            self.targets.iter().filter(|it| self.status.is_working(it.index)).cloned().collect();
        let ids: Vec<BatchId> = batches.iter().map(|batch| batch.id).collect();
        let (answer, answered) = oneshot::channel();
        // Use a detached thread instead of one of tokio's blocking threads, which would delay a shutdown.
        let posting = thread::detach("forward", move || {
            let _slot = slot;
            // Fails only if the client is no longer waiting.
            let _ = answer.send(post(&targets, &batches));
        });
        posting.map_err(failed)?;
        answered.await.map_err(failed)??;
        ids.into_iter().try_for_each(|id| self.pending.add(id, since_height)).map_err(failed)
    }
}

impl BatchIntake for Forwarder {
    fn submit(&self, batches: Vec<Batch>) -> Submission<'_> {
        Box::pin(self.forward(batches))
    }

    fn pending_with(&self, prefix: &IdPrefix) -> Vec<BatchId> {
        self.pending.ids_with(prefix)
    }

    fn is_pending(&self, id: &BatchId) -> bool {
        self.pending.contains(id)
    }

    fn missing_dependency(&self, _: &BatchId) -> Option<String> {
        None
    }
}

fn failed(error: impl std::fmt::Display) -> IntakeError {
    IntakeError::NotReady(format!("this replica cannot forward batches: {error}"))
}

/// Tries the targets in order until one accepts the batches or refuses them as invalid.
fn post(targets: &[ForwardTarget], batches: &[Batch]) -> Result<(), IntakeError> {
    let list = BatchList { batches: batches.iter().map(Batch::to_proto).collect(), ..BatchList::default() };
    let list = list.encode_to_vec();
    let mut refusal = failed("none of its sources works; `dgt status` says why");
    for ForwardTarget { name, node, .. } in targets {
        refusal = match node.submit(&list).map(|response| (response.status(), error_message(response))) {
            Ok((StatusCode::ACCEPTED, _)) => return Ok(()),
            Ok((StatusCode::BAD_REQUEST | StatusCode::PAYLOAD_TOO_LARGE, message)) => {
                let reason = message.split_once("Reason: ").map_or(&*message, |(_, reason)| reason);
                return Err(IntakeError::InvalidList(reason.to_owned()));
            }
            Ok((StatusCode::TOO_MANY_REQUESTS, _)) => IntakeError::QueueFull,
            Ok((_, message)) => failed(format!("{name}: {message}")),
            Err(error) => failed(format!("{name}: {}", reason(&error))),
        };
    }
    Err(refusal)
}
