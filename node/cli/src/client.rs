//! A small REST client for commands that talk to a node.

use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr};
use std::time::Duration;

use anyhow::{Context as _, Result, anyhow, bail, ensure};
use clap::Args;
use ledger_types::{Protocol, setting};
use serde_json::Value;
use ureq::http::{Response, StatusCode, Uri};
use ureq::{Agent, Body};

use super::in_flight;
use super::item::bytes_at;
use super::output::shell_word;
use dgt::config::Settings;
use dgt::http;

pub(super) const DEFAULT_URL: &str = "http://127.0.0.1:8108";
/// The request timeout. If a request asks the node to wait, the waiting time is added to this timeout.
pub(super) const PATIENCE: Duration = Duration::from_secs(30);
/// How many redirects a read follows.
const REDIRECTS: u32 = 10;
/// Maximum size of a response body.
const ANSWER_BYTES: u64 = 64 << 20;
/// The error code returned when a state address has no value.
const STATE_NOT_FOUND: u64 = 75;
/// The error code returned when a node is not accepting batches. Older versions of dgt start the error message with
/// generic text, followed by [`REASON`].
const NOT_READY: u64 = 15;
/// The text that precedes the reason in an error message.
const REASON: &str = "Reason: ";

/// The address at which local clients reach a node that listens on `api`. A wildcard address becomes loopback.
pub(super) fn reached(mut api: SocketAddr) -> SocketAddr {
    if api.ip().is_unspecified() {
        api.set_ip(if api.is_ipv6() { Ipv6Addr::LOCALHOST.into() } else { Ipv4Addr::LOCALHOST.into() });
    }
    api
}

/// The URL at which a client on the same machine can reach a node's REST interface.
pub(super) fn rest_url(settings: &Settings) -> String {
    let scheme = if settings.tls_certificate.is_some() { "https" } else { "http" };
    format!("{scheme}://{}", reached(settings.api))
}

/// Appends `path` to `base`. Users may omit the scheme from `base`, or add a trailing slash.
pub(super) fn join_url(base: &str, path: &str) -> String {
    let scheme = if base.contains("://") { "" } else { "http://" };
    format!("{scheme}{}{path}", base.trim_end_matches('/'))
}

/// Arguments of all commands that talk to a node.
#[derive(Clone, Debug, Args)]
pub(super) struct Connection {
    /// URL of the node's REST interface.
    #[arg(long, env = "DGT_API_URL", hide_env_values = true, default_value = DEFAULT_URL, global = true)]
    url: String,
    #[arg(skip)]
    accepts_any_certificate: bool,
}

impl Connection {
    pub(super) fn new(url: String) -> Self {
        Self { url, accepts_any_certificate: false }
    }

    /// A connection for probing the admin port of a node on this machine. The TLS certificate is not verified: it is
    /// rarely valid for the local address, and a probe sends no secrets.
    pub(super) fn local_admin(settings: &Settings) -> Self {
        let scheme = if settings.admin_tls_certificate.is_some() { "https" } else { "http" };
        Self { url: format!("{scheme}://{}", reached(settings.admin)), accepts_any_certificate: true }
    }

    /// Returns ` --url URL`, without any password, for appending to a command that is suggested to the user. Returns an
    /// empty string for the default URL.
    pub(super) fn flag(&self) -> String {
        match self.url("") {
            url if url == DEFAULT_URL => String::new(),
            url => format!(" --url {}", shell_word(&http::without_password(&url))),
        }
    }

    /// Gets the raw state value at a setting's address.
    pub(super) fn setting_value(&self, key: &str) -> Result<Option<Vec<u8>>> {
        let found = self.find(&format!("/state/{}", setting::address(key)), &[])?;
        found.map(|found| bytes_at(&found, "/data")).transpose()
    }

    /// The rules by which the node executes the next block. Under protocol 1, the setting alone may show another number.
    pub(super) fn protocol(&self) -> Result<Protocol> {
        Ok(Protocol::read(self.setting_value(setting::PROTOCOL)?.as_deref())?)
    }

    /// Fetches a JSON document. `path` begins with a slash.
    pub(super) fn get(&self, path: &str, query: &[(&str, &str)]) -> Result<Value> {
        self.ask(path, query)?.document(self)
    }

    /// Fetches a state value. Returns `None` if the address has no value.
    pub(super) fn find(&self, path: &str, query: &[(&str, &str)]) -> Result<Option<Value>> {
        let answer = self.ask(path, query)?;
        match answer.error()["code"].as_u64() {
            Some(STATE_NOT_FOUND) => Ok(None),
            _ => answer.document(self).map(Some),
        }
    }

    /// Fetches a JSON document for a health check. Uses `patience` as the timeout, and bypasses any proxy.
    pub(super) fn probe(&self, path: &str, patience: Duration) -> Result<Value> {
        let mut config =
            http::direct_config(&self.url("")).timeout_global(Some(patience)).max_redirects(REDIRECTS);
        if self.accepts_any_certificate {
            config = config.tls_config(http::tls().disable_verification(true).build());
        }
        let agent: Agent = config.build().into();
        Answer::fetch(&self.url, path, |url| agent.get(url).call())?.document(self)
    }

    /// Gets the statuses of batches. If any is pending, the node delays its response for up to `wait`.
    pub(super) fn statuses(&self, ids: &[String], wait: Duration) -> Result<Vec<Value>> {
        let path = format!("/batch_statuses?wait={}", wait.as_secs());
        let body = serde_json::to_string(ids)?;
        let post =
            |url: &str| self.agent(PATIENCE + wait).post(url).content_type("application/json").send(&body);
        let answer = Answer::fetch(&self.url, &path, post)?;
        let url = answer.url.clone();
        let statuses = match answer.document(self)?["data"].take() {
            Value::Array(statuses) if statuses.len() == ids.len() => statuses,
            _ => bail!("{url}: expected one status per batch in the response"),
        };
        for (id, status) in ids.iter().zip(&statuses) {
            if status["status"] == "COMMITTED" || status["status"] == "INVALID" {
                in_flight::remove(id);
            }
        }
        Ok(statuses)
    }

    /// Posts a SQL query. There is no response timeout, because the node limits how long a query runs.
    pub(super) fn query(&self, request: &Value) -> Result<Value> {
        let agent: Agent = http::config(&self.url("")).timeout_connect(Some(PATIENCE)).build().into();
        let post = |url: &str| agent.post(url).content_type("application/json").send(request.to_string());
        Answer::fetch(&self.url, "/query", post)?.document(self)
    }

    /// Posts an encoded `BatchList`.
    pub(super) fn submit(&self, list: &[u8]) -> Result<()> {
        let post =
            |url: &str| self.agent(PATIENCE).post(url).content_type("application/octet-stream").send(list);
        let answer = Answer::fetch(&self.url, "/batches", post)?;
        let Answer { url, status, .. } = &answer;
        ensure!(
            *status == StatusCode::ACCEPTED || !status.is_success(),
            "{url}: the answer was {status} instead of 202 Accepted; is this a node's REST interface?"
        );
        answer.document(self).map(drop)
    }

    fn ask(&self, path: &str, query: &[(&str, &str)]) -> Result<Answer> {
        let agent: Agent = http::config(&self.url(""))
            .timeout_global(Some(PATIENCE))
            .max_redirects(REDIRECTS)
            .build()
            .into();
        Answer::fetch(&self.url, path, |url| agent.get(url).query_pairs(query.iter().copied()).call())
    }

    fn agent(&self, patience: Duration) -> Agent {
        http::config(&self.url("")).timeout_global(Some(patience)).build().into()
    }

    fn url(&self, path: &str) -> String {
        join_url(&self.url, path)
    }

    /// Builds the error for a 404 response that has no JSON error body. Such a response means that the URL does not
    /// point to a node's REST interface.
    fn misled(&self, url: &str) -> anyhow::Error {
        let base = http::without_password(&self.url(""));
        if base.parse::<Uri>().is_ok_and(|base| !["", "/"].contains(&base.path())) {
            return anyhow!("{url}: not found; --url must end with the port, as in http://127.0.0.1:8108");
        }
        // Only the admin port has this route.
        match self.ask("/log", &[]) {
            Ok(log) if log.status.is_success() || log.status == StatusCode::UNAUTHORIZED => {
                anyhow!("{base} is a node's admin port; --url needs its REST interface (setting api.address)")
            }
            _ => anyhow!("{url}: not found; is this a node's REST interface?"),
        }
    }
}

/// An HTTP response, successful or not.
pub(super) struct Answer {
    /// The URL to show in messages, without any password.
    pub(super) url: String,
    pub(super) status: StatusCode,
    text: String,
    pub(super) json: Option<Value>,
}

impl Answer {
    /// Requests `path` from the node at `base`. `send` gets the whole URL.
    pub(super) fn fetch(
        base: &str,
        path: &str,
        send: impl FnOnce(&str) -> Result<Response<Body>, ureq::Error>,
    ) -> Result<Self> {
        // The part that is wrong may be a password, so the URL is not shown.
        http::check_credentials(base).map_err(|reason| anyhow!("invalid URL of a node: {reason}"))?;
        let url = join_url(&http::without_password(base), path);
        let response = send(&url);
        if let Err(ureq::Error::Other(obstacle)) = &response {
            bail!("{url}: {obstacle}");
        }
        let is_not_http = matches!(response, Err(ureq::Error::Protocol(_)));
        let mut response = response.with_context(|| match url.starts_with("https:") {
            false if is_not_http => {
                format!("no answer from {url} (is this the node's REST port, and does it need https?)")
            }
            true => format!("no answer from {url} (is the node running, and is its certificate trusted?)"),
            false => format!("no answer from {url} (is the node running?)"),
        })?;
        if let Some(redirection) = http::redirection(&response) {
            bail!("{url}: {redirection}");
        }
        let status = response.status();
        let body = response.body_mut().with_config().limit(ANSWER_BYTES).read_to_string();
        let text = body.with_context(|| format!("reading the response from {url}"))?;
        let json = serde_json::from_str(&text).ok();
        Ok(Self { url, status, text, json })
    }

    /// The `error` field of the response, or null.
    fn error(&self) -> &Value {
        self.json.as_ref().map_or(&Value::Null, |json| &json["error"])
    }

    /// Returns the JSON body of a successful response. Otherwise fails with the node's error message.
    fn document(self, asked: &Connection) -> Result<Value> {
        if self.status.is_success() {
            return self.json.with_context(|| format!("{}: the response is not JSON", self.url));
        }
        let Self { url, status, .. } = &self;
        let error = self.error();
        let message = match (error["title"].as_str(), error["message"].as_str()) {
            (Some(title), Some(message)) => explain(error["code"].as_u64(), title, message),
            _ if *status == StatusCode::NOT_FOUND => return Err(asked.misled(url)),
            _ => format!("{url}: {status}: {}", self.text.trim()),
        };
        Err(ErrorAnswer { status: *status, message }.into())
    }
}

#[derive(Debug, thiserror::Error)]
#[error("{message}")]
pub(super) struct ErrorAnswer {
    pub(super) status: StatusCode,
    message: String,
}

/// Formats a node's error for display. If the message contains [`REASON`], returns only the text after it.
fn explain(code: Option<u64>, title: &str, message: &str) -> String {
    match message.split_once(REASON) {
        Some((_, reason)) => reason.to_owned(),
        None if code == Some(NOT_READY) => message.to_owned(),
        None => format!("{title}: {message}"),
    }
}

#[cfg(test)]
mod tests {
    use super::{explain, reached};

    #[test]
    fn a_node_that_listens_everywhere_is_reached_over_loopback() {
        let reached = |listens: &str| listens.parse().map(reached).map(|api| api.to_string());
        assert_eq!(reached("0.0.0.0:8108").as_deref(), Ok("127.0.0.1:8108"));
        assert_eq!(reached("[::]:1").as_deref(), Ok("[::1]:1"));
        assert_eq!(reached("192.0.2.1:8109").as_deref(), Ok("192.0.2.1:8109"));
    }

    #[test]
    fn an_error_with_a_reason_shows_only_the_reason() {
        let old = "The validator has no genesis block, and is not yet ready to be queried. Try your request again later. \
                   Reason: the disk is full";
        for message in [old, "the disk is full"] {
            assert_eq!(explain(Some(15), "Validator Not Ready", message), "the disk is full");
        }
        assert_eq!(explain(Some(70), "Block Not Found", "There is none."), "Block Not Found: There is none.");
    }
}
