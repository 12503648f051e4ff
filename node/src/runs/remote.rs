//! Reads from a source node, and posts to it. It does not trust any of the node's responses.

use std::io::Read as _;
use std::time::Duration;

use anyhow::{Result, anyhow, bail, ensure};
use api::ForwardMark;
use dgt_client::api::{Data, Position};
use dgt_client::{Builder, Client, Credentials, Error, Request, StatusCode};
use ledger_types::{Batch, NetworkId};
use serde_json::Value;

use super::format::EncodedRun;
use super::verify::Cursor;
use crate::outdated::Outdated;

const CONNECT: Duration = Duration::from_secs(3);
/// How long to wait for a source that has stopped responding, or that only trickles.
const STALL: Duration = Duration::from_secs(10);
/// How long to wait for the version of a source that has just answered.
const VERSION_PATIENCE: Duration = Duration::from_secs(2);
/// Size limit of an answer other than a run.
const ANSWER_BYTES: u64 = 1 << 20;
/// How much of a source's error is kept.
const MESSAGE_CHARS: usize = 4096;

/// A client for one source, or why its URL cannot be used.
#[derive(Clone)]
pub struct RemoteNode(Result<Client, String>);

pub(super) struct RunAnswer {
    pub(super) run: Option<EncodedRun>,
    /// The source's newest block.
    pub(super) head: Option<Cursor>,
    /// How far the source is behind the network, or `None` if the source does not know.
    pub(super) behind: Option<Duration>,
}

/// The block at this height is at or below the source's base.
#[derive(Debug, thiserror::Error)]
#[error(
    "the source no longer has block {0}. Add an archive or a node with a longer history as a source. A node can \
     instead skip the old blocks with `dgt snapshot install --replace`"
)]
pub(super) struct BlockGone(u64);

/// The source does not let this reader in, which waiting will not change.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub(super) struct LockedOut(String);

/// Why a source did not do what was asked.
pub struct SourceFailure {
    /// The HTTP status, if it responded with an error.
    pub status: Option<StatusCode>,
    /// Has no control characters.
    pub message: String,
    /// Whether the status is the source's own, and not that of a gateway in front of it.
    is_own: bool,
    /// Whether the source may have taken the batches all the same.
    pub(crate) may_have_arrived: bool,
    pub(crate) cause: Option<dgt_client::api::ErrorCause>,
    /// The details, if the source has refused batches because of a budget.
    pub over_budget: Option<Box<dgt_client::api::OverBudget>>,
}

impl RemoteNode {
    pub fn new(url: &str, credentials: &Credentials) -> Self {
        Self::with_limit(url, credentials, ANSWER_BYTES)
    }

    /// For requests whose answers, of up to `answer_bytes`, are read into memory.
    pub(crate) fn with_limit(url: &str, credentials: &Credentials, answer_bytes: u64) -> Self {
        let builder = builder(url, credentials).without_position().response_bytes(answer_bytes);
        Self(builder.build().map_err(|error| error.to_string()))
    }

    /// Requests the run that starts at `height`. The source waits up to `wait` for that block. `limit` is for the
    /// whole request.
    pub(super) fn run(&self, height: u64, wait: Duration, limit: Option<Duration>) -> Result<RunAnswer> {
        let answer = match self.ask(|client| client.run(height, wait, limit.unwrap_or(Duration::MAX))) {
            Err(SourceFailure { status: Some(StatusCode::NOT_FOUND), .. }) => {
                bail!("the source has no /runs route: it is an older dgt, or not a node's REST interface")
            }
            Err(SourceFailure { status: Some(StatusCode::GONE), .. }) => bail!(BlockGone(height)),
            Err(SourceFailure {
                status: Some(StatusCode::UNAUTHORIZED | StatusCode::FORBIDDEN),
                message,
                ..
            }) => {
                bail!(LockedOut(message))
            }
            answer => answer.map_err(|failure| anyhow!(failure.message))?,
        };
        let run = answer.body.map(|mut body| {
            let run = EncodedRun::read(&mut body)?;
            ensure!(body.read(&mut [0])? == 0, "invalid run: unexpected trailing bytes");
            Ok(run)
        });
        let head = answer.head.map(|(height, block)| Cursor { height, block });
        Ok(RunAnswer { run: run.transpose()?, head, behind: answer.behind })
    }

    /// The newest block that the source says it lacks, or 0.
    pub(super) fn base(&self) -> Result<u64> {
        let status = self.ask(Client::status).map_err(|failure| anyhow!(failure.message))?;
        Ok(status.node.base.map_or(0, |base| base.0))
    }

    /// Fails only if the source states an outdated version. A gateway in front of it may pass on nothing but runs.
    pub(super) fn check_version(&self) -> Result<(), Outdated> {
        let request = Request::get("/status").timeout(Some(VERSION_PATIENCE));
        // An outdated source's status may lack fields that `Status` requires.
        let Ok(status) = self.ask(|client| client.call::<Data<Value>>(&request)) else { return Ok(()) };
        match status.data["node"]["version"].as_str().and_then(Outdated::of) {
            Some(outdated) => Err(outdated),
            None => Ok(()),
        }
    }

    /// Passes on batches that a node of `network` has received. A source of another network refuses them.
    pub(crate) fn forward(
        &self,
        batches: &[Batch],
        mark: ForwardMark,
        network: NetworkId,
    ) -> Result<(), SourceFailure> {
        let batches: Vec<_> = batches.iter().map(Batch::to_proto).collect();
        let request = Request::batches(&batches)
            .header(ForwardMark::HEADER, mark)
            .header(Position::NETWORK_HEADER, network);
        self.ask(|client| client.deliver(&request))
    }

    pub(crate) fn ask<T>(
        &self,
        request: impl FnOnce(&Client) -> Result<T, Error>,
    ) -> Result<T, SourceFailure> {
        let client = self.0.as_ref().map_err(|why| SourceFailure {
            status: None,
            message: why.clone(),
            is_own: false,
            may_have_arrived: false,
            cause: None,
            over_budget: None,
        })?;
        request(client).map_err(SourceFailure::of)
    }
}

fn builder(url: &str, credentials: &Credentials) -> Builder {
    // A source must not be able to direct a node to other hosts.
    Client::builder(url)
        .credentials(credentials.clone())
        .no_redirects()
        .connect_timeout(CONNECT)
        .stall_timeout(STALL)
}

impl SourceFailure {
    /// Leaves out the URL, because messages name the source themselves.
    pub fn of(error: Error) -> Self {
        let (status, is_own) = (error.status(), matches!(error, Error::Refused(_)));
        let (may_have_arrived, cause) = (error.may_have_arrived(), error.refusal_cause());
        let over_budget = error.over_budget().cloned().map(Box::new);
        let message = match error {
            Error::Refused(refusal) => refusal.message,
            Error::Http { status, .. } => format!("the source returned {status}"),
            Error::NoAnswer { cause, .. } => format!("no answer: {cause}"),
            Error::Proxy { problem, .. } => format!("no answer: {problem}"),
            Error::Unexpected { problem, .. } => problem,
            error => error.to_string(),
        };
        let message = message.replace(char::is_control, " ").chars().take(MESSAGE_CHARS).collect();
        Self { status, message, is_own, may_have_arrived, cause, over_budget }
    }

    /// Whether the source found the batches invalid or too large, as any other would.
    pub fn is_final(&self) -> bool {
        self.is_own && matches!(self.status, Some(StatusCode::BAD_REQUEST | StatusCode::PAYLOAD_TOO_LARGE))
    }

    pub(crate) fn is_too_large_for_gateway(&self) -> bool {
        !self.is_own && self.status == Some(StatusCode::PAYLOAD_TOO_LARGE)
    }

    /// Whether the source itself has no room for the batches now.
    pub(crate) fn is_full(&self) -> bool {
        self.is_own && self.status == Some(StatusCode::TOO_MANY_REQUESTS)
    }
}
