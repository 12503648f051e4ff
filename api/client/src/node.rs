//! One request to one node.

use std::fmt;
use std::str::FromStr;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

use dgt_api_types::ErrorKind;
use dgt_api_types::transfer::time_for;
use ureq::config::RedirectAuthHeaders;
use ureq::http::header::{AUTHORIZATION, RETRY_AFTER, WWW_AUTHENTICATE};
use ureq::http::{self, Method};
use ureq::{AsSendBody, Body};

use crate::credentials::Credentials;
use crate::error::{Error, Result, TransportError};
use crate::gathering::Gathering;
use crate::known_contracts::KnownContracts;
use crate::request::{Request, Response, TimeLimit};
use crate::transport::paced::{self, Pace};
use crate::transport::ways::Ways;
use crate::transport::{self, Proxies, pinned};
use crate::url::{base, check, has_token, is_own_machine, parsed, without_password};

/// How many redirects a read follows.
const REDIRECTS: u32 = 10;
/// A shorter token is no secret, and may be a part of any word.
const SECRET_BYTES: usize = 16;
/// Longer time limits count as none. ureq adds them to the current time, and would panic on `Duration::MAX`.
const LONGEST: Duration = Duration::from_secs(u32::MAX as u64);

fn finite(limit: Option<Duration>) -> Option<Duration> {
    limit.filter(|limit| *limit < LONGEST)
}

/// How a client treats each of its nodes. [`Builder`](crate::Builder) describes the fields.
#[derive(Clone)]
pub(crate) struct Rules {
    pub(crate) timeout: Duration,
    /// Whether the timeout is a stall timeout.
    pub(crate) is_paced: bool,
    pub(crate) connect_timeout: Option<Duration>,
    pub(crate) silence: Option<Duration>,
    pub(crate) response_bytes: u64,
    pub(crate) follows_redirects: bool,
    pub(crate) uses_proxy: bool,
    pub(crate) verifies_certificate: bool,
    pub(crate) token: Option<String>,
    pub(crate) credentials: Credentials,
    pub(crate) gathers: bool,
}

impl Rules {
    /// The limit on the whole request, and the one that its answer extends.
    fn time_of(&self, request: &Request) -> (Option<Duration>, Option<Pace>) {
        let (wait, most) = match request.time {
            TimeLimit::After(wait) => (wait, None),
            TimeLimit::AtMost(most) => (Duration::ZERO, Some(most)),
            TimeLimit::WhileAlive => return ((!self.is_paced).then_some(self.timeout), None),
            TimeLimit::Exactly(limit) => return (limit, None),
        };
        let time = self.timeout.saturating_add(wait);
        if !self.is_paced {
            return (most.or(Some(time)), None);
        }
        // The body earns its time in advance. Buffers take it at once, and a replica answers only after passing it on.
        let time = time.saturating_add(time_for(request.body.len() as u64));
        let pace =
            finite(Some(time)).map(|time| Pace { deadline: Instant::now() + time, patience: self.timeout });
        (most.or(Some(time.saturating_add(time_for(self.response_bytes)))), pace)
    }
}

#[derive(Clone)]
pub(crate) struct Node {
    /// Without credentials, which only the agents have.
    pub(crate) url: String,
    ways: Ways,
    rules: Rules,
    /// When the node's last answer asked to be left alone, and for how long.
    resting: Arc<Mutex<Option<(Instant, Duration)>>>,
    pub(crate) gathering: Option<Arc<Gathering>>,
    pub(crate) known_contracts: Arc<KnownContracts>,
}

/// A response whose body is not read yet.
pub(crate) struct Opened {
    /// The URL to show in messages.
    pub(crate) url: String,
    pub(crate) response: http::Response<Body>,
    limit: u64,
    /// The token that was sent. Errors end up in logs, and a server may quote it.
    token: Option<String>,
}

impl Node {
    pub(crate) fn new(given: &str, mut rules: Rules) -> Result<Self> {
        let mut whole = base(given.trim());
        check(&whole).map_err(Error::InvalidUrl)?;
        let pins = rules.credentials.pins.clone();
        let known =
            pins.as_deref().zip(parsed(&whole)).map(|(pins, url)| pinned::certificates_at(pins, &url));
        if known.is_some_and(|certificates| !certificates.is_empty()) {
            // The port is on this machine, and accepts nothing else.
            whole = whole.strip_prefix("http://").map(|rest| format!("https://{rest}")).unwrap_or(whole);
            rules.uses_proxy = false;
        }
        let (url, gathering) = (without_password(&whole), rules.gathers.then(Arc::default));
        let has_token = has_token(&whole);
        if rules.token.is_some() || has_token {
            check_confidential(&url)?;
        }
        if rules.token.is_some() || url != whole {
            rules.credentials = Credentials::default();
        }
        let mut config =
            transport::config(&whole).timeout_connect(finite(rules.connect_timeout.or(Some(rules.timeout))));
        if has_token {
            config = config.redirect_auth_headers(RedirectAuthHeaders::Never);
        }
        if !rules.verifies_certificate {
            config = config.tls_config(transport::tls().disable_verification(true).build());
        }
        let proxies = if rules.uses_proxy { Proxies::of_environment() } else { Proxies::default() };
        let ways = Ways::new(&url, config.build(), proxies, pins.filter(|_| url.starts_with("https:")));
        Ok(Self { url, ways, rules, resting: Arc::default(), gathering, known_contracts: Arc::default() })
    }

    /// What is left of the node's last `Retry-After`.
    pub(crate) fn rest(&self) -> Duration {
        let resting = *self.resting.lock().unwrap_or_else(PoisonError::into_inner);
        resting.map_or(Duration::ZERO, |(since, pause)| pause.saturating_sub(since.elapsed()))
    }

    /// Whether the node answers at all.
    fn is_alive(&self) -> bool {
        let probe = Request::get("/healthz").timeout(Some(paced::PROBE_EVERY));
        self.open(&probe, &[], None).and_then(Opened::read).is_ok()
    }

    /// Sends a request with `added` parameters, and reads the response's head. `silence` applies unless the rules have a
    /// limit.
    pub(crate) fn open(
        &self,
        request: &Request,
        added: &[(&str, &str)],
        silence: Option<Duration>,
    ) -> Result<Opened> {
        let url = format!("{}{}", self.url, request.path);
        let silence = self.rules.silence.or(silence);
        let search = self.rules.credentials.search(&self.url)?;
        if search.found.is_some() {
            check_confidential(&self.url)?;
        }
        let token = search.found.as_ref().map(|found| &*found.token).or(self.rules.token.as_deref());
        let response = match request.method {
            Method::GET => self.run((request, added), (), token, silence),
            _ => self.run((request, added), &request.body, token, silence),
        };
        let response = match response {
            Ok(response) => response,
            Err(ureq::Error::Other(obstacle)) => {
                return Err(Error::Proxy { url, problem: obstacle.to_string() });
            }
            Err(ureq::Error::Http(error)) => {
                return Err(Error::InvalidRequest { url, problem: error.to_string() });
            }
            Err(error) => return Err(Error::NoAnswer { url, cause: TransportError::new(error) }),
        };
        if let Some(problem) = transport::redirection(&response) {
            return Err(Error::Unexpected { url, problem });
        }
        let opened =
            Opened { url, response, limit: self.rules.response_bytes, token: token.map(str::to_owned) };
        let pause =
            opened.header(RETRY_AFTER.as_str()).map(|seconds| (Instant::now(), Duration::from_secs(seconds)));
        *self.resting.lock().unwrap_or_else(PoisonError::into_inner) = pause;
        match opened.asks_for_login().then(|| self.rules.credentials.advice(&self.url, search)).flatten() {
            Some(advice) => Err(opened.refuse_login(&advice)),
            None => Ok(opened),
        }
    }

    fn run(
        &self,
        (request, added): (&Request, &[(&str, &str)]),
        body: impl AsSendBody,
        token: Option<&str>,
        silence: Option<Duration>,
    ) -> Result<http::Response<Body>, ureq::Error> {
        let mut head =
            http::Request::builder().method(&request.method).uri(self.url.clone() + &request.target(added));
        for (name, value) in &request.headers {
            head = head.header(*name, value);
        }
        if let Some(token) = token {
            head = head.header(AUTHORIZATION, format!("Bearer {token}"));
        }
        let is_read = request.method == Method::GET;
        let (time, pace) = self.rules.time_of(request);
        let began = Instant::now();
        let agent = self.ways.choose(&self.url, self.rules.timeout.min(time.unwrap_or(Duration::MAX)));
        let time = time.map(|time| time.saturating_sub(began.elapsed()).max(time / 2));
        let step = finite(self.rules.silence.or(pace.map(|pace| pace.patience)));
        let probed = matches!(request.time, TimeLimit::WhileAlive).then(|| self.clone());
        paced::set(pace, probed.map(|node| Arc::new(move || node.is_alive()) as _));
        let mut configured = agent
            .configure_request(head.body(body)?)
            .timeout_global(finite(time))
            .timeout_resolve(step)
            .timeout_per_write(step)
            .timeout_per_read(finite(silence))
            .max_redirects(if is_read && self.rules.follows_redirects { REDIRECTS } else { 0 });
        if token.is_some() {
            // The same host may redirect to another port.
            configured = configured.redirect_auth_headers(RedirectAuthHeaders::Never);
        }
        let response = agent.run(configured.build()).inspect_err(|_| self.ways.forget());
        // The probe holds the agent, which must not outlive its client.
        paced::set(pace, None);
        response
    }
}

fn check_confidential(url: &str) -> Result<()> {
    match url.starts_with("https:") || is_own_machine(url) {
        true => Ok(()),
        false => Err(Error::ExposedToken { url: url.to_owned() }),
    }
}

impl fmt::Debug for Node {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.url)
    }
}

impl Opened {
    pub(crate) fn header<T: FromStr>(&self, name: &str) -> Option<T> {
        self.response.headers().get(name)?.to_str().ok()?.parse().ok()
    }

    /// Reads the body. An error keeps its status even if its body cannot be read.
    pub(crate) fn read(self) -> Result<Response> {
        let Self { url, mut response, limit, token } = self;
        let status = response.status();
        match response.body_mut().with_config().limit(limit).read_to_vec() {
            Err(error) if status.is_success() => {
                Err(Error::BrokenAnswer { url, cause: TransportError::new(error) })
            }
            body => match (body.unwrap_or_default(), token) {
                (body, Some(token)) if !status.is_success() && token.len() >= SECRET_BYTES => Ok(Response {
                    url,
                    status,
                    body: String::from_utf8_lossy(&body).replace(&token, "***").into(),
                }),
                (body, _) => Ok(Response { url, status, body }),
            },
        }
    }

    fn asks_for_login(&self) -> bool {
        let challenge = self.header::<String>(WWW_AUTHENTICATE.as_str());
        self.response.status() == http::StatusCode::UNAUTHORIZED
            && challenge.is_some_and(|it| it.contains(r#"realm="dgt""#))
    }

    /// The node's refusal, with what only the client knows: where its tokens are.
    fn refuse_login(self, advice: &str) -> Error {
        let mut error = self.read().map_or_else(|error| error, Response::into_error);
        if let Error::Refused(refusal) = &mut error
            && refusal.code == ErrorKind::LoginRequired.code()
        {
            refusal.message += &format!("; {advice}");
        }
        error
    }

    /// The error for a response that has another status than `expected`.
    pub(crate) fn refuse(self, expected: &str) -> Error {
        let status = self.response.status();
        if status.is_success() {
            let problem =
                format!("the answer was {status} instead of {expected}; is this a node's REST interface?");
            return Error::Unexpected { url: self.url, problem };
        }
        self.read().map_or_else(|error| error, Response::into_error)
    }
}
