//! An HTTP client that reads from a source node. It does not trust any of the node's responses.

use std::io::Read as _;
use std::str::FromStr;
use std::time::Duration;

use anyhow::{Context as _, Result, bail, ensure};
use api::{ForwardMark, run_headers};
use serde_json::Value;
use ureq::http::{Response, StatusCode};
use ureq::{Agent, Body};

use super::format::EncodedRun;
use super::verify::Cursor;
use crate::http;

const CONNECT: Duration = Duration::from_secs(3);
/// How long to wait for a source that has stopped responding.
const SILENCE: Duration = Duration::from_secs(10);
/// How long a whole request may take: enough for a run of 16 MiB at 1 Mbit/s.
const REQUEST: Duration = Duration::from_secs(150);
/// Size limit of an error response.
const ERROR_BYTES: u64 = 4096;

#[derive(Clone)]
pub struct RemoteNode {
    url: String,
    agent: Agent,
}

pub(super) struct RunAnswer {
    pub(super) run: Option<EncodedRun>,
    /// The source's newest block.
    pub(super) head: Option<Cursor>,
    /// How far the source is behind the network, or `None` if the source does not know.
    pub(super) behind: Option<Duration>,
}

impl RemoteNode {
    pub fn new(url: &str) -> Self {
        let config = http::config(url)
            .timeout_resolve(Some(SILENCE))
            .timeout_connect(Some(CONNECT))
            .timeout_per_read(Some(SILENCE))
            .timeout_per_write(Some(SILENCE))
            .timeout_global(Some(REQUEST));
        Self { url: http::without_password(url), agent: config.build().into() }
    }

    /// Requests the run that starts at `height`. The source waits up to `wait` for that block. If `limit` is set, it
    /// replaces the default timeout for the whole request.
    pub(super) fn run(&self, height: u64, wait: Duration, limit: Option<Duration>) -> Result<RunAnswer> {
        let url = format!("{}/runs/{height}?wait={}", self.url, wait.as_secs());
        let mut response = self
            .agent
            .get(url)
            .config()
            .timeout_global(limit.or(Some(REQUEST)))
            .build()
            .call()
            .context("no answer")?;
        let run = match response.status() {
            StatusCode::OK => {
                let mut body = response.body_mut().as_reader();
                let run = EncodedRun::read(&mut body)?;
                ensure!(body.read(&mut [0])? == 0, "invalid run: unexpected trailing bytes");
                Some(run)
            }
            StatusCode::NO_CONTENT => None,
            StatusCode::NOT_FOUND => {
                bail!("it has no /runs: it is an older dgt, or not a node's REST interface")
            }
            _ => bail!(error_message(response)),
        };
        let head = header(&response, run_headers::HEIGHT).zip(header(&response, run_headers::HEAD));
        let behind = header(&response, run_headers::BEHIND_MS).map(Duration::from_millis);
        Ok(RunAnswer { run, head: head.map(|(height, block)| Cursor { height, block }), behind })
    }

    /// Posts an encoded `BatchList`. A list that this node only passes on has a `mark`.
    pub fn submit(&self, list: &[u8], mark: Option<ForwardMark>) -> Result<Response<Body>> {
        let mut request = self.agent.post(format!("{}/batches", self.url));
        if let Some(mark) = mark {
            request = request.header(ForwardMark::HEADER, mark.to_string());
        }
        request.content_type("application/octet-stream").send(list).context("no answer")
    }
}

fn header<T: FromStr>(response: &Response<Body>, name: &str) -> Option<T> {
    response.headers().get(name)?.to_str().ok()?.parse().ok()
}

/// Returns the message in an error response, without control characters. Falls back to the HTTP status.
pub fn error_message(mut response: Response<Body>) -> String {
    let body = response.body_mut().with_config().limit(ERROR_BYTES).read_to_vec().unwrap_or_default();
    let document: Value = serde_json::from_slice(&body).unwrap_or_default();
    match document["error"]["message"].as_str() {
        Some(message) => message.replace(char::is_control, " "),
        None => {
            http::redirection(&response).unwrap_or_else(|| format!("it responded with {}", response.status()))
        }
    }
}
