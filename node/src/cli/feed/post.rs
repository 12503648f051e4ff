//! The thread that posts the member's batches.

use anyhow::{Context as _, Result};
use ledger_types::Batch;
use ledger_types::proto::client::BatchList;
use mirror::PostedBatch;
use prost::Message as _;
use tokio::sync::mpsc;
use ureq::http::StatusCode;

use crate::reason::reason;
use crate::runs::{ChainSource, RemoteNode, error_message};
use crate::thread;

struct PostRequest {
    batches: Vec<Batch>,
    sources: Vec<usize>,
}

pub(super) struct PostResult {
    pub(super) posted: Vec<PostedBatch>,
    /// Why the remaining batches were not posted.
    pub(super) trouble: Option<String>,
}

/// A handle to the posting thread, which works on one request at a time so that batches are posted in order.
pub(super) struct Poster {
    requests: mpsc::Sender<PostRequest>,
    results: mpsc::Receiver<PostResult>,
    is_busy: bool,
}

impl Poster {
    pub(super) fn start(sources: &[ChainSource]) -> Result<Self> {
        let nodes = Vec::from_iter(sources.iter().map(|source| match source {
            ChainSource::Node(url) => Some((source.to_string(), RemoteNode::new(url))),
            ChainSource::Folder(_) => None,
        }));
        let (requests, mut queue) = mpsc::channel(1);
        let (answers, results) = mpsc::channel(1);
        let serve = move || {
            while let Some(PostRequest { batches, sources }) = queue.blocking_recv() {
                // Sending fails if the feed has reconnected in the meantime. The feed then posts the batches again.
                let _ = answers
                    .blocking_send(post_all(sources.iter().flat_map(|index| &nodes[*index]), &batches));
            }
        };
        thread::detach("post", serve).context("starting a thread")?;
        Ok(Self { requests, results, is_busy: false })
    }

    pub(super) fn is_busy(&self) -> bool {
        self.is_busy
    }

    pub(super) fn post(&mut self, batches: Vec<Batch>, sources: Vec<usize>) {
        self.is_busy |=
            !batches.is_empty() && self.requests.try_send(PostRequest { batches, sources }).is_ok();
    }

    pub(super) async fn result(&mut self) -> Result<PostResult> {
        let result = self.results.recv().await.context("the thread that posts batches panicked")?;
        self.is_busy = false;
        Ok(result)
    }
}

/// Posts the batches in order. If a node fails, the remaining batches go to the next node.
fn post_all<'a>(nodes: impl Iterator<Item = &'a (String, RemoteNode)>, batches: &[Batch]) -> PostResult {
    let mut posted = Vec::new();
    let mut trouble = "no working node is available".to_owned();
    for (name, node) in nodes {
        match batches[posted.len()..].iter().try_for_each(|batch| post(node, batch).map(|it| posted.push(it)))
        {
            Ok(()) => return PostResult { posted, trouble: None },
            Err(message) => trouble = format!("{name}: {message}"),
        }
    }
    PostResult { posted, trouble: Some(trouble) }
}

/// Posts one batch. Each batch needs its own request, because one invalid batch makes a node refuse the whole list.
fn post(node: &RemoteNode, batch: &Batch) -> Result<PostedBatch, String> {
    let list = BatchList { batches: vec![batch.to_proto()], ..BatchList::default() };
    let response = node.submit(&list.encode_to_vec(), None).map_err(|error| reason(&error))?;
    let refusal = match (response.status(), error_message(response)) {
        (StatusCode::ACCEPTED, _) => None,
        (StatusCode::BAD_REQUEST | StatusCode::PAYLOAD_TOO_LARGE, message) => Some(message),
        (_, message) => return Err(message),
    };
    Ok(PostedBatch { id: batch.id, refusal })
}
