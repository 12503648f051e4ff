//! The tests' view of [`dgt_client`]: it returns responses as they are, and asserts what tests expect.

use std::time::Duration;

use dgt_client::api::{BatchState, BatchStatus, Vertex};
use dgt_client::{Error, Request};
use ledger_types::proto::client as proto;
use serde_json::Value;

/// How long a test waits for a batch to be committed or rejected.
const DECISION_SECONDS: u64 = 60;
/// The maximum number of batch ids in one status request.
const IDS_PER_REQUEST: usize = 1_000;

#[derive(Clone, Debug)]
pub struct Client(dgt_client::Client);

/// An HTTP response, successful or not.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Answer {
    pub status: u16,
    pub text: String,
}

impl Answer {
    /// Parses the body as JSON.
    pub fn json(&self) -> Value {
        serde_json::from_str(&self.text).unwrap_or_else(|error| panic!("{error}: {self:?}"))
    }
}

/// The status of a batch.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Outcome {
    Committed,
    Invalid {
        /// The id of the first invalid transaction.
        transaction: String,
        message: String,
    },
    Pending,
    Unknown,
}

/// The newest block of a node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct HeadBlock {
    pub id: String,
    pub height: u64,
    pub state_root: String,
}

impl HeadBlock {
    /// The words of the command that rolls a node back to this block, whatever that undoes.
    pub fn rollback(&self) -> String {
        format!("{} --undo-safeguards", self.plain_rollback())
    }

    /// The same without consent, as messages recommend it.
    pub fn plain_rollback(&self) -> String {
        format!("rollback --to-height {} --to-block {}", self.height, self.id)
    }
}

impl Client {
    /// Creates a client. `url` is the node's base URL, without a path.
    pub fn new(url: &str) -> Self {
        Self::patient(url, Duration::from_secs(2 * DECISION_SECONDS))
    }

    /// A client that does not check the node's certificate: the library takes the authorities from the
    /// environment, which the tests of a process share.
    pub fn insecure(url: &str, token: Option<&str>) -> Self {
        let builder = dgt_client::Client::builder(url).timeout(Duration::from_secs(2 * DECISION_SECONDS));
        let builder = token.into_iter().fold(builder, dgt_client::Builder::token);
        Self(
            builder
                .no_proxy()
                .without_position()
                .danger_accept_any_certificate()
                .build()
                .expect("a valid URL")
                .lenient(),
        )
    }

    fn patient(url: &str, patience: Duration) -> Self {
        Self(
            dgt_client::Client::builder(url)
                .timeout(patience)
                .without_position()
                .build()
                .expect("a valid URL")
                .lenient(),
        )
    }

    /// Creates a client for the same node with a different timeout.
    #[must_use]
    pub fn within(&self, patience: Duration) -> Self {
        Self::patient(self.url(), patience)
    }

    pub fn url(&self) -> &str {
        self.0.url()
    }

    /// # Errors
    /// If there is no response.
    pub fn try_get(&self, path: &str) -> Result<Answer, Error> {
        self.send(&Request::get(path))
    }

    /// Posts the batches in a single request.
    ///
    /// # Errors
    /// If there is no response.
    pub fn try_submit(&self, batches: &[proto::Batch]) -> Result<Answer, Error> {
        self.send(&Request::batches(batches))
    }

    fn send(&self, request: &Request) -> Result<Answer, Error> {
        let response = self.0.send(request)?;
        Ok(Answer {
            status: response.status.as_u16(),
            text: String::from_utf8_lossy(&response.body).into_owned(),
        })
    }

    /// Requests the statuses of batches and returns them in order. The node delays its response for up to
    /// `wait_seconds` while any of the batches is pending.
    ///
    /// # Errors
    /// If there is no response.
    pub fn try_outcomes(&self, ids: &[String], wait_seconds: u64) -> Result<Vec<Outcome>, Error> {
        let mut outcomes = Vec::with_capacity(ids.len());
        for ids in ids.chunks(IDS_PER_REQUEST) {
            let statuses = self.0.statuses(ids, Duration::from_secs(wait_seconds)).inspect_err(|error| {
                assert!(matches!(error, Error::NoAnswer { .. } | Error::BrokenAnswer { .. }), "{error}");
            })?;
            assert!(
                statuses.iter().map(|status| status.id.to_string()).eq(ids.iter().cloned()),
                "{statuses:?}"
            );
            outcomes.extend(statuses.into_iter().map(outcome));
        }
        Ok(outcomes)
    }

    /// Sends a GET request, asserts status 200 and returns the JSON body.
    pub fn get(&self, path: &str) -> Value {
        let answer = self.try_get(path).unwrap_or_else(|error| panic!("{path}: {error}"));
        assert_eq!(answer.status, 200, "{path}: {answer:?}");
        answer.json()
    }

    /// What `/status` says about the node itself.
    pub fn status(&self) -> Value {
        self.get("/status")["data"]["node"].take()
    }

    pub fn metrics(&self) -> String {
        self.try_get("/metrics").unwrap().text
    }

    /// The value of a metric. `name` includes its labels.
    pub fn metric(&self, name: &str) -> f64 {
        let text = self.metrics();
        let value = text.lines().find_map(|line| line.strip_prefix(name)?.strip_prefix(' '));
        value.unwrap_or_else(|| panic!("no {name} in {text}")).parse().unwrap()
    }

    /// Posts batches and asserts that they are accepted.
    pub fn submit(&self, batches: &[proto::Batch]) {
        let answer = self.try_submit(batches).unwrap_or_else(|error| panic!("/batches: {error}"));
        assert_eq!(answer.status, 202, "{answer:?}");
    }

    /// Waits until a batch is committed or rejected.
    pub fn outcome(&self, id: &str) -> Outcome {
        let outcomes = self.try_outcomes(&[id.to_owned()], DECISION_SECONDS);
        outcomes.unwrap_or_else(|error| panic!("/batch_statuses: {error}")).remove(0)
    }

    /// Posts a batch and waits until it is committed or rejected.
    pub fn decide(&self, batch: &proto::Batch) -> Outcome {
        self.submit(std::slice::from_ref(batch));
        self.outcome(&batch.header_signature)
    }

    /// Posts a batch and asserts that it is committed.
    pub fn commit(&self, batch: &proto::Batch) {
        assert_eq!(self.decide(batch), Outcome::Committed);
    }

    /// Posts a batch, asserts that it is rejected, and returns the message.
    #[track_caller]
    pub fn rejection(&self, batch: &proto::Batch) -> String {
        match self.decide(batch) {
            Outcome::Invalid { message, .. } => message,
            other => panic!("{other:?}"),
        }
    }

    /// The value at an address, as text.
    pub fn value(&self, address: ledger_types::Address) -> Option<String> {
        let value = self.0.state(&address).unwrap_or_else(|error| panic!("{address}: {error}"));
        value.map(|bytes| String::from_utf8_lossy(&bytes).into_owned())
    }

    pub fn head(&self) -> HeadBlock {
        let Some(newest) = self.0.blocks().at_most(1).next() else {
            // A node that has just installed a snapshot has only the header.
            let Vertex { id, block_num, state_root_hash, .. } = self.0.head().expect("reading /dag");
            return HeadBlock {
                id: id.to_string(),
                height: block_num.0,
                state_root: state_root_hash.to_string(),
            };
        };
        let block = newest.unwrap_or_else(|error| panic!("/blocks: {error}"));
        HeadBlock {
            id: block.header_signature.to_string(),
            height: block.header.block_num.0,
            state_root: block.header.state_root_hash.to_string(),
        }
    }
}

fn outcome(status: BatchStatus) -> Outcome {
    match status.status {
        BatchState::Committed => Outcome::Committed,
        BatchState::Pending => Outcome::Pending,
        BatchState::Unknown => Outcome::Unknown,
        BatchState::Invalid => {
            let first = status.invalid_transactions.into_iter().next().expect("an invalid transaction");
            Outcome::Invalid { transaction: first.id.to_string(), message: first.message }
        }
    }
}
