//! The thread that posts the member's batches.

use std::time::Duration;

use anyhow::{Context as _, Result, anyhow};
use dgt_client::api::OverBudget;
use dgt_client::{Client, Error, StatusCode};
use ledger_types::{Batch, BatchId, NetworkId};
use tokio::sync::mpsc;

use crate::connection::client::Connection;
use crate::connection::credentials;
use crate::output::printable;
use crate::writing::signing::require_write_protocol;
use dgt::runs::{ChainSource, SourceFailure};
use dgt::thread;

const CONNECT_TIMEOUT: Duration = Duration::from_secs(3);
/// How long to wait for a node that has stopped responding.
const STALL_TIMEOUT: Duration = Duration::from_secs(10);
/// Size limit of a node's response.
const RESPONSE_BYTES: u64 = 1 << 20;

/// A source that takes batches.
struct PostTarget {
    name: String,
    /// The error explains why the source's URL cannot be used.
    client: Result<Client, Error>,
}

impl PostTarget {
    fn of(source: &ChainSource, network: NetworkId) -> Option<Self> {
        let ChainSource::Node(url) = source else { return None };
        // A `Connection`'s own client would log each batch, for as long as the feed runs.
        let builder = Client::builder(url)
            .credentials(credentials::all())
            // Blocks are verified against the network file, but a post is not: a fork would accept it too.
            .network_id(network)
            .no_redirects()
            .connect_timeout(CONNECT_TIMEOUT)
            .stall_timeout(STALL_TIMEOUT)
            .response_bytes(RESPONSE_BYTES)
            .without_position();
        Some(Self { name: source.to_string(), client: builder.build().map(|client| client.lenient()) })
    }

    /// Fails until the node has the protocol that writes need.
    fn writing_client(&self) -> Result<&Client> {
        let client = self.client.as_ref().map_err(|error| anyhow!("{error}"))?;
        require_write_protocol(&Connection::of(client))?;
        Ok(client)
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
    pub(super) fn start(sources: &[ChainSource], network: NetworkId) -> Result<Self> {
        let targets: Vec<_> = sources.iter().map(|source| PostTarget::of(source, network)).collect();
        let (requests, mut queue) = mpsc::channel(1);
        let (answers, results) = mpsc::channel(1);
        let serve = move || {
            while let Some(PostRequest { batch, sources }) = queue.blocking_recv() {
                let result = post(&targets, &sources, &batch);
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

/// Tries the `sources` among the targets in order until one accepts or refuses the batch.
fn post(targets: &[Option<PostTarget>], sources: &[usize], batch: &Batch) -> PostResult {
    let mut trouble = "no working node is available".to_owned();
    let mut is_too_large = false;
    for index in sources {
        let Some(target) = &targets[*index] else { continue };
        let client = match target.writing_client() {
            Ok(client) => client,
            // This is no verdict on the rows. They wait in the outbox until the members have voted.
            Err(error) => {
                trouble = format!("{}: {}", target.name, printable(&format!("{error:#}")));
                continue;
            }
        };
        trouble = match client.submit(&[batch.to_proto()]).map_err(last_failure) {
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

/// It does not matter whether the batch may have arrived, because the outbox posts the same transactions again.
fn last_failure(error: Error) -> SourceFailure {
    match error {
        Error::Undecided { cause: Some(cause), .. } => SourceFailure::of(*cause),
        error => SourceFailure::of(error),
    }
}
