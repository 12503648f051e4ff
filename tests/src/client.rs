//! A blocking client for the REST interface.

use std::time::Duration;

use ledger_types::proto::client as proto;
use prost::Message as _;
use serde_json::Value;

/// How long a test waits for a batch to be committed or rejected.
const DECISION_SECONDS: u64 = 60;
/// The maximum number of batch ids in one status request.
const IDS_PER_REQUEST: usize = 1_000;

#[derive(Clone, Debug)]
pub struct Client {
    url: String,
    agent: ureq::Agent,
}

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

impl Client {
    /// Creates a client. `url` is the node's base URL, without a path.
    pub fn new(url: &str) -> Self {
        Self::patient(url, Duration::from_secs(2 * DECISION_SECONDS))
    }

    fn patient(url: &str, patience: Duration) -> Self {
        let config =
            ureq::Agent::config_builder().http_status_as_error(false).timeout_global(Some(patience)).build();
        Self { url: url.to_owned(), agent: config.into() }
    }

    /// Creates a client for the same node with a different timeout.
    #[must_use]
    pub fn within(&self, patience: Duration) -> Self {
        Self::patient(&self.url, patience)
    }

    pub fn url(&self) -> &str {
        &self.url
    }

    /// # Errors
    /// If there is no response.
    pub fn try_get(&self, path: &str) -> Result<Answer, ureq::Error> {
        read(self.agent.get(format!("{}{path}", self.url)).call()?)
    }

    /// Posts the batches in a single request.
    ///
    /// # Errors
    /// If there is no response.
    pub fn try_submit(&self, batches: &[proto::Batch]) -> Result<Answer, ureq::Error> {
        let list = proto::BatchList { batches: batches.to_vec(), ..proto::BatchList::default() };
        let request = self.agent.post(format!("{}/batches", self.url));
        read(request.header("Content-Type", "application/octet-stream").send(&list.encode_to_vec()[..])?)
    }

    /// Requests the statuses of batches and returns them in order. The node delays its response for up to
    /// `wait_seconds` while any of the batches is pending.
    ///
    /// # Errors
    /// If there is no response.
    pub fn try_outcomes(&self, ids: &[String], wait_seconds: u64) -> Result<Vec<Outcome>, ureq::Error> {
        let mut outcomes = Vec::with_capacity(ids.len());
        for ids in ids.chunks(IDS_PER_REQUEST) {
            let request = self.agent.post(format!("{}/batch_statuses?wait={wait_seconds}", self.url));
            let body = serde_json::json!(ids).to_string();
            let answer = read(request.header("Content-Type", "application/json").send(&body)?)?;
            assert_eq!(answer.status, 200, "{answer:?}");
            let answer = answer.json();
            let statuses = answer["data"].as_array().expect("data should be a list of statuses");
            assert!(statuses.iter().map(|status| &status["id"]).eq(ids.iter()), "{answer}");
            outcomes.extend(statuses.iter().map(outcome));
        }
        Ok(outcomes)
    }

    /// Sends a GET request, asserts status 200 and returns the JSON body.
    pub fn get(&self, path: &str) -> Value {
        let answer = self.try_get(path).unwrap_or_else(|error| panic!("{path}: {error}"));
        assert_eq!(answer.status, 200, "{path}: {answer:?}");
        answer.json()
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

    pub fn head(&self) -> HeadBlock {
        let blocks = self.get("/blocks?limit=1");
        let text = |value: &Value| value.as_str().unwrap_or_else(|| panic!("{blocks}")).to_owned();
        let block = &blocks["data"][0];
        HeadBlock {
            id: text(&block["header_signature"]),
            height: text(&block["header"]["block_num"]).parse().expect("a height"),
            state_root: text(&block["header"]["state_root_hash"]),
        }
    }
}

fn read(mut response: ureq::http::Response<ureq::Body>) -> Result<Answer, ureq::Error> {
    let status = response.status().as_u16();
    let text = response.body_mut().with_config().limit(64 << 20).read_to_string()?;
    Ok(Answer { status, text })
}

fn outcome(status: &Value) -> Outcome {
    let first = &status["invalid_transactions"][0];
    let text = |value: &Value| value.as_str().unwrap_or_default().to_owned();
    match status["status"].as_str() {
        Some("COMMITTED") => Outcome::Committed,
        Some("PENDING") => Outcome::Pending,
        Some("UNKNOWN") => Outcome::Unknown,
        Some("INVALID") => {
            Outcome::Invalid { transaction: text(&first["id"]), message: text(&first["message"]) }
        }
        _ => panic!("unknown status: {status}"),
    }
}
