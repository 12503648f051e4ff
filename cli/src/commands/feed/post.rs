//! The thread that posts the member's batches.

use anyhow::{Context as _, Result};
use dgt_client::StatusCode;
use dgt_client::api::OverBudget;
use ledger_types::{Batch, BatchId};
use tokio::sync::mpsc;

use crate::connection::{credentials, network_pin};
use dgt::runs::{ChainSource, RemoteNode, SourceFailure};
use dgt::thread;

struct PostRequest {
    batch: Batch,
    sources: Vec<usize>,
}

pub(super) enum PostResult {
    Accepted,
    /// A node found the batch invalid or too large.
    Refused(String),
    /// The member is over its budget or suspended, as any other node would report too.
    OverBudget(Box<OverBudget>),
    /// No node has said that it takes the batch, or that it never will.
    Failed {
        trouble: String,
        /// Whether a gateway has objected to its size. That is no verdict, but a smaller batch may pass.
        is_too_large: bool,
    },
}

/// A handle to the posting thread, which works on one request at a time.
pub(super) struct Poster {
    requests: mpsc::Sender<PostRequest>,
    results: mpsc::Receiver<(BatchId, PostResult)>,
    is_busy: bool,
}

impl Poster {
    pub(super) fn start(sources: &[ChainSource]) -> Result<Self> {
        let nodes = Vec::from_iter(sources.iter().map(|source| match source {
            ChainSource::Node(url) => Some((source.to_string(), node_at(url))),
            ChainSource::Folder(_) => None,
        }));
        let (requests, mut queue) = mpsc::channel(1);
        let (answers, results) = mpsc::channel(1);
        let serve = move || {
            while let Some(PostRequest { batch, sources }) = queue.blocking_recv() {
                let result = post(sources.iter().flat_map(|index| &nodes[*index]), &batch);
                // Sending fails if the feed has reconnected in the meantime. The feed then posts the rows again.
                let _ = answers.blocking_send((batch.id, result));
            }
        };
        thread::detach("post", serve).context("starting a thread")?;
        Ok(Self { requests, results, is_busy: false })
    }

    pub(super) fn is_busy(&self) -> bool {
        self.is_busy
    }

    pub(super) fn post(&mut self, batch: Batch, sources: Vec<usize>) {
        self.is_busy |= self.requests.try_send(PostRequest { batch, sources }).is_ok();
    }

    pub(super) async fn result(&mut self) -> Result<(BatchId, PostResult)> {
        let result = self.results.recv().await.context("the thread that posts batches panicked")?;
        self.is_busy = false;
        Ok(result)
    }
}

/// Blocks are verified against the network file, but a post is not: a fork that shares the newest block would accept it.
fn node_at(url: &str) -> RemoteNode {
    match network_pin::pinned() {
        Some(id) => RemoteNode::of_network(url, &credentials::all(), id),
        None => RemoteNode::new(url, &credentials::all()),
    }
}

/// Tries the nodes in order until one accepts or refuses the batch.
fn post<'a>(nodes: impl Iterator<Item = &'a (String, RemoteNode)>, batch: &Batch) -> PostResult {
    let mut trouble = "no working node is available".to_owned();
    let mut is_too_large = false;
    for (name, node) in nodes {
        trouble = match node.submit(std::slice::from_ref(batch), None) {
            Ok(()) => return PostResult::Accepted,
            Err(failure) if failure.is_final() => return PostResult::Refused(failure.message),
            Err(SourceFailure { over_budget: Some(refusal), .. }) => return PostResult::OverBudget(refusal),
            Err(failure) => {
                is_too_large |= failure.status == Some(StatusCode::PAYLOAD_TOO_LARGE);
                format!("{name}: {}", failure.message)
            }
        };
    }
    PostResult::Failed { trouble, is_too_large }
}
