//! A REST client for one node. The client supports hundreds of concurrent requests.

use std::sync::Arc;

use anyhow::{Context as _, Result, bail};
use bytes::Bytes;
use dgt_client::api::{BatchStatus, Data, Paging};
use http_body_util::{BodyExt as _, Full};
use hyper::header::CONTENT_TYPE;
use hyper::{Method, Request, StatusCode, Uri};
use hyper_util::client::legacy::Client;
use hyper_util::client::legacy::connect::HttpConnector;
use hyper_util::rt::TokioExecutor;
use ledger_types::{BatchId, BlockId, TransactionId};
use serde::Deserialize;
use serde::de::DeserializeOwned;
use tokio::sync::Semaphore;

/// The maximum number of concurrent requests that post batches. Each needs its own connection, and a node limits the
/// number of connections.
const POSTS: usize = 192;
/// How long a node may delay a status response while batches are pending.
const WAIT_SECONDS: u32 = 10;
/// The maximum number of blocks in one response.
const BLOCKS_PER_PAGE: u32 = 200;

pub(super) struct Node {
    base: String,
    batches: Uri,
    statuses: Uri,
    client: Client<HttpConnector, Full<Bytes>>,
    posts: Semaphore,
}

/// The node's response to a posted batch.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Posted {
    Accepted,
    /// Refused for now; try again.
    Busy,
}

/// The parts of a block that are needed to count its transactions.
#[derive(Debug, Deserialize)]
pub(super) struct Block {
    #[serde(rename = "header_signature")]
    pub(super) id: BlockId,
    pub(super) header: BlockHeader,
    pub(super) batches: Vec<Batch>,
}

#[derive(Debug, Deserialize)]
pub(super) struct BlockHeader {
    pub(super) previous_block_id: String,
}

#[derive(Debug, Deserialize)]
pub(super) struct Batch {
    pub(super) header: BatchHeader,
}

#[derive(Debug, Deserialize)]
pub(super) struct BatchHeader {
    pub(super) transaction_ids: Vec<TransactionId>,
}

/// A page of consecutive blocks, newest first.
#[derive(Debug, Deserialize)]
pub(super) struct Blocks {
    #[serde(rename = "data")]
    pub(super) blocks: Vec<Block>,
    paging: Paging,
}

impl Blocks {
    /// The position of the next page.
    pub(super) fn next_position(self) -> Option<String> {
        self.paging.next_position
    }
}

impl Node {
    /// Creates a client. `url` is the node's base URL, without a path.
    ///
    /// # Errors
    /// If the URL is invalid or does not begin with `http://`.
    pub(super) fn new(url: &str) -> Result<Arc<Self>> {
        let base = url.trim_end_matches('/').to_owned();
        if !base.starts_with("http://") {
            bail!("{url}: the URL must begin with http://");
        }
        let uri = |path: &str| format!("{base}{path}").parse().with_context(|| url.to_owned());
        let mut connector = HttpConnector::new();
        connector.set_nodelay(true);
        Ok(Arc::new(Self {
            batches: uri("/batches")?,
            statuses: uri(&format!("/batch_statuses?wait={WAIT_SECONDS}"))?,
            client: Client::builder(TokioExecutor::new()).build(connector),
            posts: Semaphore::new(POSTS),
            base,
        }))
    }

    /// Posts an encoded list of batches.
    ///
    /// # Errors
    /// If the node does not respond, or returns a status that a valid batch should never cause.
    pub(super) async fn post(&self, list: Bytes) -> Result<Posted> {
        let _turn = self.posts.acquire().await?;
        let request = Request::post(&self.batches).header(CONTENT_TYPE, "application/octet-stream");
        match self.send(request.body(Full::new(list))?).await? {
            (StatusCode::ACCEPTED, _) => Ok(Posted::Accepted),
            (StatusCode::TOO_MANY_REQUESTS | StatusCode::SERVICE_UNAVAILABLE, _) => Ok(Posted::Busy),
            (status, body) => bail!("{}: {status}: {}", self.batches, String::from_utf8_lossy(&body)),
        }
    }

    /// Requests the status of batches. The node responds once none of them is pending, or after [`WAIT_SECONDS`].
    ///
    /// # Errors
    /// If the node does not respond, or if the response does not list the requested batches.
    pub(super) async fn statuses(&self, ids: &[BatchId]) -> Result<Vec<BatchStatus>> {
        let request = Request::post(&self.statuses).header(CONTENT_TYPE, "application/json");
        let request = request.body(Full::new(serde_json::to_vec(ids)?.into()))?;
        let statuses = self.json::<Data<Vec<BatchStatus>>>(request).await?.data;
        if !statuses.iter().map(|status| &status.id).eq(ids) {
            bail!("{}: the response does not list the requested batches", self.statuses);
        }
        Ok(statuses)
    }

    /// The id of the newest block.
    pub(super) async fn head(&self) -> Result<BlockId> {
        #[derive(Deserialize)]
        struct Listed {
            head: BlockId,
        }
        // No state exists at this address, so the response lists no entries but still reports the head.
        let nothing = format!("/state?limit=1&address={}", "f".repeat(70));
        Ok(self.get::<Listed>(&nothing).await?.head)
    }

    /// Fetches one page of blocks, newest first, from the chain whose head is `head`. The page begins at `start`, or at
    /// `head` if `start` is `None`.
    pub(super) async fn blocks(&self, head: &BlockId, start: Option<&str>) -> Result<Blocks> {
        let start = start.map(|start| format!("&start={start}")).unwrap_or_default();
        self.get(&format!("/blocks?head={head}&limit={BLOCKS_PER_PAGE}{start}")).await
    }

    async fn get<T: DeserializeOwned>(&self, path: &str) -> Result<T> {
        let request = Request::builder().method(Method::GET).uri(format!("{}{path}", self.base));
        self.json(request.body(Full::default())?).await
    }

    async fn json<T: DeserializeOwned>(&self, request: Request<Full<Bytes>>) -> Result<T> {
        let uri = request.uri().clone();
        match self.send(request).await? {
            (StatusCode::OK, body) => serde_json::from_slice(&body).with_context(|| uri.to_string()),
            (status, body) => bail!("{uri}: {status}: {}", String::from_utf8_lossy(&body)),
        }
    }

    async fn send(&self, request: Request<Full<Bytes>>) -> Result<(StatusCode, Bytes)> {
        let answer = self.client.request(request).await.with_context(|| self.base.clone())?;
        let status = answer.status();
        let body = answer.into_body().collect().await.with_context(|| self.base.clone())?;
        Ok((status, body.to_bytes()))
    }
}
