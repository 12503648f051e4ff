//! A request to any route, and its response. The typed methods of [`Client`](crate::Client) are built on these.

use std::collections::BTreeMap;
use std::fmt::{self, Display};
use std::ops::Range;
use std::time::Duration;

use bytes::Bytes;
use dgt_api_types::{BODIES_FIELD, ErrorAnswer, ErrorDetail};
use ledger_types::proto::client::{Batch, BatchList};
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, PercentEncode, utf8_percent_encode};
use prost::Message as _;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};
use txfamilies::container::{Identifier, Payload, Verb};
use ureq::http::{Method, StatusCode};

use crate::error::{Error, Refusal, Result};
use crate::sql_parameter::SqlParameter;
use crate::stopper::Stopper;

/// All but the characters that RFC 3986 calls unreserved.
const RESERVED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'.').remove(b'_').remove(b'~');
/// The routes that take a POST and may get it twice: they only read, or take batches, each of which commits only once.
const IDEMPOTENT_POSTS: [&str; 9] = [
    "/batches",
    "/batch_statuses",
    "/dec/payers",
    "/private/batches",
    "/private/bodies",
    "/private/reports",
    "/query",
    "/receipts",
    "/simulate",
];
/// The codes that a node may have. Gateways whose errors have the same fields use the HTTP status, or longer numbers.
const NODE_CODES: Range<u16> = 10..400;

/// A request for [`Client::call`](crate::Client::call) or [`Client::send`](crate::Client::send).
#[derive(Clone)]
#[must_use]
pub struct Request {
    pub(crate) method: Method,
    /// What messages show of the request.
    pub(crate) path: String,
    pub(crate) query: BTreeMap<String, String>,
    pub(crate) headers: Vec<(&'static str, String)>,
    pub(crate) body: Vec<u8>,
    pub(crate) time: TimeLimit,
    /// The containers whose private values are in the body.
    pub(crate) containers: Vec<Identifier>,
    pub(crate) stopper: Option<Stopper>,
}

/// Leaves out the body, which may have private values.
impl fmt::Debug for Request {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {}", self.method, self.target(&[]))
    }
}

/// How long a request may take.
#[derive(Clone, Copy, Debug)]
pub(crate) enum TimeLimit {
    /// The client's timeout, after the node has waited this long.
    After(Duration),
    /// The client's timeout, and this limit on the whole request.
    AtMost(Duration),
    Exactly(Option<Duration>),
    /// For as long as the node answers probes, unless the client has an explicit timeout.
    WhileAlive,
}

impl Request {
    /// `path` is sent as it is, after a slash if it lacks one.
    pub fn new(method: Method, path: impl Into<String>) -> Self {
        let time = TimeLimit::After(Duration::ZERO);
        Self {
            method,
            path: format!("/{}", path.into().trim_start_matches('/')),
            query: BTreeMap::new(),
            headers: Vec::new(),
            body: Vec::new(),
            time,
            containers: Vec::new(),
            stopper: None,
        }
    }

    /// A GET request.
    pub fn get(path: impl Into<String>) -> Self {
        Self::new(Method::GET, path)
    }

    /// A POST request with a JSON body.
    pub fn post(path: impl Into<String>, document: &Value) -> Self {
        Self::new(Method::POST, path).header("content-type", "application/json").body(document.to_string())
    }

    /// A request to `POST /batches`, for [`Client::deliver`](crate::Client::deliver).
    pub fn batches(batches: &[Batch]) -> Self {
        let list = BatchList { batches: batches.to_vec(), ..BatchList::default() };
        Self::new(Method::POST, "/batches")
            .header("content-type", "application/octet-stream")
            .body(list.encode_to_vec())
    }

    /// Like [`Request::batches`], with the bodies of their private rows if there are any.
    pub fn with_bodies(batches: &[Batch], bodies: &[Bytes]) -> Self {
        let mut request = Self::batches(batches);
        if !bodies.is_empty() {
            "/private/batches".clone_into(&mut request.path);
            prost::encoding::bytes::encode_repeated(BODIES_FIELD, bodies, &mut request.body);
            let payloads =
                batches.iter().flat_map(|batch| &batch.transactions).map(|it| Payload::decode(&it.payload));
            request.containers =
                payloads.flatten().filter(|it| matches!(it.verb, Verb::Put(_))).map(|it| it.name).collect();
            request.containers.dedup();
        }
        request
    }

    /// Sets a query parameter. It is percent-encoded when it is sent.
    pub fn query(mut self, name: &str, value: impl Display) -> Self {
        self.query.insert(name.to_owned(), value.to_string());
        self
    }

    /// Adds a header.
    pub fn header(mut self, name: &'static str, value: impl Display) -> Self {
        self.headers.push((name, value.to_string()));
        self
    }

    /// Sets the body.
    pub fn body(self, body: impl Into<Vec<u8>>) -> Self {
        Self { body: body.into(), ..self }
    }

    /// Replaces the client's timeout. With `None`, only connecting has a time limit, and a node that has vanished is
    /// noticed after 45 s.
    pub fn timeout(self, limit: Option<Duration>) -> Self {
        Self { time: TimeLimit::Exactly(limit), ..self }
    }

    /// A query that runs for as long as its node lets it.
    pub fn sql(sql: &str, parameters: &[Value]) -> Self {
        Self {
            time: TimeLimit::WhileAlive,
            ..Self::post("/query", &json!({"sql": sql, "parameters": parameters}))
        }
    }

    /// Like [`Request::sql`], with types. They go into the URL, where a node that knows no types ignores them.
    pub fn typed_sql(sql: &str, parameters: &[SqlParameter]) -> Self {
        let (values, types): (Vec<_>, Vec<_>) = parameters.iter().map(SqlParameter::encoded).unzip();
        let request = Self::sql(sql, &values);
        if types.iter().all(|name| name.is_empty()) {
            request
        } else {
            request.query("types", types.join(","))
        }
    }

    pub(crate) fn is_submission(&self) -> bool {
        self.method == Method::POST && self.route().ends_with("/batches")
    }

    /// Whether a node may get it twice.
    pub(crate) fn is_idempotent(&self) -> bool {
        let route = self.route();
        let is_safe_post =
            IDEMPOTENT_POSTS.contains(&route) || route.ends_with("/run-plan") || route.ends_with("/verdict");
        self.method == Method::GET || self.method == Method::POST && is_safe_post
    }

    pub(crate) fn is_read(&self) -> bool {
        self.is_idempotent() && !self.is_submission()
    }

    /// How long it asks the node to hold the answer back.
    pub(crate) fn asked_wait(&self) -> Duration {
        self.longest_of(&["wait", "verdict", "fresh"])
    }

    pub(crate) fn is_long_poll(&self) -> bool {
        !self.longest_of(&["wait"]).is_zero()
    }

    /// These parameters are in seconds.
    fn longest_of(&self, parameters: &[&str]) -> Duration {
        let in_path = self.path.split(['?', '&']).skip(1).filter_map(|pair| pair.split_once('='));
        let added = self.query.iter().map(|(name, value)| (name.as_str(), value.as_str()));
        let waits = in_path.chain(added).filter(|(name, _)| parameters.contains(name));
        Duration::from_secs(waits.filter_map(|(_, seconds)| seconds.parse().ok()).max().unwrap_or(0))
    }

    pub(crate) fn route(&self) -> &str {
        self.path.split_once('?').map_or(&self.path, |(route, _)| route)
    }

    /// The request's own parameters come before `added` ones of the same name, and so count.
    pub(crate) fn target(&self, added: &[(&str, &str)]) -> String {
        let own = self.query.iter().map(|(name, value)| (name.as_str(), value.as_str()));
        own.chain(added.iter().copied()).fold(self.path.clone(), |target, (name, value)| {
            let separator = if target.contains('?') { '&' } else { '?' };
            format!("{target}{separator}{}={}", encoded(name), encoded(value))
        })
    }
}

pub(crate) fn encoded(text: &str) -> PercentEncode<'_> {
    utf8_percent_encode(text, RESERVED)
}

/// An HTTP response, successful or not.
#[derive(Clone, Debug)]
pub struct Response {
    /// The URL to show in messages, without any password.
    pub url: String,
    pub status: StatusCode,
    pub body: Vec<u8>,
}

impl Response {
    /// Parses the body of a successful response. Otherwise fails with the node's error.
    pub fn json<T: DeserializeOwned>(self) -> Result<T> {
        if !self.status.is_success() {
            return Err(self.into_error());
        }
        serde_json::from_slice(&self.body).map_err(|error| {
            let is_json = serde_json::from_slice::<serde::de::IgnoredAny>(&self.body).is_ok();
            let problem = match is_json {
                true => format!("unexpected response: {error}"),
                false => "the response is not JSON".to_owned(),
            };
            Error::Unexpected { url: self.url, problem }
        })
    }

    /// The error for a response whose status is not a success.
    pub fn into_error(self) -> Error {
        let Self { url, status, body } = self;
        match serde_json::from_slice(&body) {
            Ok(ErrorAnswer { error: ErrorDetail { cause, code, message, over_budget, title } })
                if NODE_CODES.contains(&code) && code != status.as_u16() =>
            {
                Error::Refused(Refusal { status, code, title, message, cause, over_budget })
            }
            _ => Error::Http { url, status, text: String::from_utf8_lossy(&body).trim().to_owned() },
        }
    }
}
