//! The thread that posts the member's batches.

use std::time::Duration;

use anyhow::{Context as _, Result};
use dgt_client::StatusCode;
use dgt_client::api::OverBudget;
use ledger_types::{Batch, BatchId};
use tokio::sync::mpsc;

use crate::connection::client::Connection;
use crate::connection::{credentials, network_pin};
use crate::output::printable;
use crate::writing::signing::require_write_protocol;
use dgt::runs::{ChainSource, RemoteNode, SourceFailure};
use dgt::thread;

/// How long a node may take to tell its protocol.
const PROTOCOL_TIMEOUT: Duration = Duration::from_secs(10);

/// A source that takes batches.
struct PostTarget {
    name: String,
    url: String,
    node: RemoteNode,
    /// The node is queried only until it has the protocol that writes need.
    has_write_protocol: bool,
}

impl PostTarget {
    fn of(source: &ChainSource) -> Option<Self> {
        let ChainSource::Node(url) = source else { return None };
        Some(Self {
            name: source.to_string(),
            url: url.clone(),
            node: node_at(url),
            has_write_protocol: false,
        })
    }

    fn check_protocol(&mut self) -> Result<()> {
        if !self.has_write_protocol {
            let client = Connection::new(self.url.clone())
                .client_with(|builder| builder.timeout(PROTOCOL_TIMEOUT).no_redirects())?;
            require_write_protocol(&Connection::of(&client))?;
            self.has_write_protocol = true;
        }
        Ok(())
    }
}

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
        let mut targets: Vec<_> = sources.iter().map(PostTarget::of).collect();
        let (requests, mut queue) = mpsc::channel(1);
        let (answers, results) = mpsc::channel(1);
        let serve = move || {
            while let Some(PostRequest { batch, sources }) = queue.blocking_recv() {
                let result = post(&mut targets, &sources, &batch);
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

/// Tries the `sources` among the targets in order until one accepts or refuses the batch.
fn post(targets: &mut [Option<PostTarget>], sources: &[usize], batch: &Batch) -> PostResult {
    let mut trouble = "no working node is available".to_owned();
    let mut is_too_large = false;
    for index in sources {
        let Some(target) = &mut targets[*index] else { continue };
        // This is no verdict on the rows. They wait in the outbox until the members have voted.
        if let Err(error) = target.check_protocol() {
            trouble = format!("{}: {}", target.name, printable(&format!("{error:#}")));
            continue;
        }
        trouble = match target.node.submit(std::slice::from_ref(batch), None) {
            Ok(()) => return PostResult::Accepted,
            Err(failure) if failure.is_final() => return PostResult::Refused(failure.message),
            Err(SourceFailure { over_budget: Some(refusal), .. }) => return PostResult::OverBudget(refusal),
            Err(failure) => {
                is_too_large |= failure.status == Some(StatusCode::PAYLOAD_TOO_LARGE);
                format!("{}: {}", target.name, failure.message)
            }
        };
    }
    PostResult::Failed { trouble, is_too_large }
}
