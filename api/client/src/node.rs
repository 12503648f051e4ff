//! One request to one node.

use std::str::FromStr;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};
use std::{fmt, io};

use dgt_api_types::{ErrorKind, Position, READY_HEADER};
use ledger_types::NetworkId;
use ureq::config::RedirectAuthHeaders;
use ureq::http::header::{AUTHORIZATION, RETRY_AFTER, WWW_AUTHENTICATE};
use ureq::http::{self, Method, StatusCode};
use ureq::tls::RootCerts;
use ureq::{AsSendBody, Body};

use crate::client::{Hook, PAUSE};
use crate::clock_check::ClockCheck;
use crate::credentials::Credentials;
use crate::error::{Error, Result, TransportError};
use crate::gathering::Gathering;
use crate::keyed::KnownForWrites;
use crate::known_contracts::KnownContracts;
use crate::lanes::{Lane, Lanes, Turn};
use crate::network_pin::NetworkPin;
use crate::readiness::Readiness;
use crate::request::{Request, Response, TimeLimit};
use crate::shared_reads::SharedReads;
use crate::timing::{Timing, finite};
use crate::transport::watch::{PROBE_EVERY, Progress, Watch};
use crate::transport::ways::Ways;
use crate::transport::{self, Proxies, pinned};
use crate::url::{base, check, has_token, is_own_machine, parsed, without_password};

/// How many redirects a read follows.
const REDIRECTS: u32 = 10;
/// A shorter token is no secret, and may be a part of any word.
const SECRET_BYTES: usize = 16;

/// Takes a node's URL, and returns whether that node is known to be down.
pub(crate) type IsDown = Arc<dyn Fn(&str) -> bool + Send + Sync>;

/// How a client treats each of its nodes. [`Builder`](crate::Builder) describes the fields.
#[derive(Clone)]
pub(crate) struct Rules {
    pub(crate) timeout: Duration,
    /// Whether the timeout is a stall timeout, under which a body earns its time before it is sent.
    pub(crate) pays_in_advance: bool,
    pub(crate) connect_timeout: Option<Duration>,
    pub(crate) silence: Option<Duration>,
    pub(crate) response_bytes: u64,
    pub(crate) follows_redirects: bool,
    pub(crate) uses_proxy: bool,
    pub(crate) verifies_certificate: bool,
    pub(crate) authorities: Option<RootCerts>,
    pub(crate) token: Option<String>,
    pub(crate) credentials: Credentials,
    pub(crate) gathers: bool,
    /// How long a gathered batch waits for other callers.
    pub(crate) linger: Duration,
    pub(crate) connections: usize,
    pub(crate) repeats_stalled_reads: bool,
    pub(crate) on_retry: Option<Hook>,
    pub(crate) network_id: Option<NetworkId>,
    pub(crate) is_down: Option<IsDown>,
}

impl Rules {
    fn time_to_connect(&self) -> Duration {
        self.connect_timeout.unwrap_or(self.timeout)
    }
}

#[derive(Clone)]
pub(crate) struct Node {
    /// Without credentials, which only the agents have.
    pub(crate) url: String,
    pub(crate) is_loopback: bool,
    ways: Ways,
    rules: Rules,
    pub(crate) lanes: Arc<Lanes>,
    pub(crate) readiness: Arc<Readiness>,
    /// When the node's last answer asked to be left alone, and for how long.
    resting: Arc<Mutex<Option<(Instant, Duration)>>>,
    pub(crate) gathering: Option<Arc<Gathering>>,
    pub(crate) shared_reads: Option<Arc<SharedReads>>,
    pub(crate) known_contracts: Arc<KnownContracts>,
    pub(crate) known_for_writes: Arc<KnownForWrites>,
    pub(crate) clock_check: Arc<ClockCheck>,
    pub(crate) network_pin: Option<Arc<NetworkPin>>,
}

/// A response whose body is not read yet.
pub(crate) struct Opened {
    /// The URL to show in messages.
    pub(crate) url: String,
    pub(crate) response: http::Response<Body>,
    limit: u64,
    /// The token that was sent. Errors end up in logs, and a server may quote it.
    token: Option<String>,
    /// The file and line of that token.
    pub(crate) token_place: Option<String>,
    /// Whether the request had left once before, on a connection that gave no answer.
    pub(crate) is_repeated: bool,
    turn: Option<Turn>,
}

/// One sending of a request.
#[derive(Clone, Copy)]
struct Attempt<'a> {
    request: &'a Request,
    /// The URL to show in messages.
    url: &'a str,
    /// The node's URL to which the request is sent.
    destination: &'a str,
    added: &'a [(&'a str, &'a str)],
    token: Option<&'a str>,
    silence: Option<Duration>,
    timing: &'a Timing,
    began: Instant,
    needs_new_connection: bool,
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
        let url = without_password(&whole);
        let has_token = has_token(&whole);
        if rules.token.is_some() || has_token {
            check_confidential(&url)?;
        }
        if rules.token.is_some() || url != whole {
            rules.credentials = Credentials::default();
        }
        let mut config = transport::config(&whole).timeout_connect(finite(Some(rules.time_to_connect())));
        if has_token {
            config = config.redirect_auth_headers(RedirectAuthHeaders::Never);
        }
        if let Some(authorities) = &rules.authorities {
            config = config.tls_config(transport::tls().root_certs(authorities.clone()).build());
        }
        if !rules.verifies_certificate {
            config = config.tls_config(transport::tls().disable_verification(true).build());
        }
        let proxies = if rules.uses_proxy { Proxies::of_environment() } else { Proxies::default() };
        let ways = Ways::new(&url, config.build(), proxies, pins.filter(|_| url.starts_with("https:")));
        let lanes = Arc::new(Lanes::new(rules.connections));
        let gathering = rules.gathers.then(|| Arc::new(Gathering::new(Arc::clone(&lanes), rules.linger)));
        Ok(Self {
            is_loopback: is_own_machine(&url),
            url,
            ways,
            network_pin: rules.network_id.map(|id| Arc::new(NetworkPin::new(id))),
            rules,
            lanes,
            readiness: Arc::default(),
            resting: Arc::default(),
            shared_reads: gathering.is_some().then(Arc::default),
            gathering,
            known_contracts: Arc::default(),
            known_for_writes: Arc::default(),
            clock_check: Arc::default(),
        })
    }

    /// What is left of the node's last `Retry-After`.
    pub(crate) fn rest(&self) -> Duration {
        let resting = *self.resting.lock().unwrap_or_else(PoisonError::into_inner);
        resting.map_or(Duration::ZERO, |(since, pause)| pause.saturating_sub(since.elapsed()))
    }

    /// Disregards the node's last `Retry-After`, which all threads would otherwise obey.
    pub(crate) fn end_rest(&self) {
        *self.resting.lock().unwrap_or_else(PoisonError::into_inner) = None;
    }

    /// Makes a request, and once more if its answer stalls and the rules ask for that.
    pub(crate) fn unless_stalled<T>(&self, request: &Request, exchange: impl Fn() -> Result<T>) -> Result<T> {
        let first = exchange();
        match &first {
            Err(error @ Error::BrokenAnswer { cause, .. })
                if cause.is_silence() && self.rules.repeats_stalled_reads && request.is_read() =>
            {
                self.report_silence(error);
                exchange()
            }
            _ => first,
        }
    }

    /// Says that a connection has gone silent, and that the client goes on with another.
    pub(crate) fn report_silence(&self, error: &Error) {
        match &self.rules.on_retry {
            Some(hook) => hook(error),
            None => {
                tracing::warn!(target: "dgt::http", %error, "a connection has gone silent; making a new one");
            }
        }
    }

    /// Whether the node answers at all. The request that wants to know has a turn, so this needs none.
    fn is_alive(&self) -> bool {
        let probe = Request::get("/healthz").timeout(Some(PROBE_EVERY));
        self.open_in(None, &probe, &[], None).and_then(Opened::read).is_ok()
    }

    /// Makes the node name its network, which [`Self::open_in`] checks.
    fn probe_network(&self) -> Result<()> {
        let response = self.open_in(None, &Request::get("/healthz"), &[], None).and_then(Opened::read)?;
        if response.status.is_success() { Ok(()) } else { Err(response.into_error()) }
    }

    /// Sends a request with `added` parameters when it is its turn, and reads the response's head. `silence` applies
    /// unless the rules have a limit.
    pub(crate) fn open(
        &self,
        request: &Request,
        added: &[(&str, &str)],
        silence: Option<Duration>,
    ) -> Result<Opened> {
        if let Some(is_down) = &self.rules.is_down
            && is_down(&self.url)
        {
            let cause = io::Error::new(io::ErrorKind::TimedOut, "the node has not answered its health check");
            return Err(Error::NoAnswer {
                url: format!("{}{}", self.url, request.path),
                cause: TransportError::unsent(cause),
            });
        }
        if self.network_pin.as_ref().is_some_and(|pin| pin.needs_probe_before(request)) {
            self.probe_network().map_err(Error::before_sending)?;
        }
        // A stream would never give its place back.
        if matches!(request.time, TimeLimit::Exactly(None)) {
            return self.open_in(None, request, added, silence);
        }
        let patience = Timing::of(request, &self.rules).patience.unwrap_or(self.rules.timeout);
        let turn = self.lanes.enter(Lane::of(request), patience).ok_or_else(|| {
            let cause =
                io::Error::new(io::ErrorKind::TimedOut, "all connections are waiting for earlier responses");
            Error::NoAnswer {
                url: format!("{}{}", self.url, request.path),
                cause: TransportError::unsent(cause),
            }
        })?;
        self.open_in(Some(turn), request, added, silence)
    }

    fn open_in(
        &self,
        turn: Option<Turn>,
        request: &Request,
        added: &[(&str, &str)],
        silence: Option<Duration>,
    ) -> Result<Opened> {
        let url = format!("{}{}", self.url, request.path);
        let search = self.rules.credentials.search(&self.url)?;
        let mut destination = self.url.as_str();
        if let Some(found) = &search.found {
            check_confidential(&found.url)?;
            destination = found.url.as_str();
        }
        let token = search.found.as_ref().map(|found| &*found.token).or(self.rules.token.as_deref());
        let timing = Timing::of(request, &self.rules);
        let first = Attempt {
            request,
            url: &url,
            destination,
            added,
            token,
            silence: self.rules.silence.or(silence),
            timing: &timing,
            began: turn.as_ref().map_or_else(Instant::now, |turn| turn.began),
            needs_new_connection: timing.kept.is_none(),
        };
        let (response, is_repeated) = match self.send(first) {
            (Err(failure), Progress::Unheard) if !timing.is_over(first.began) => {
                (self.repeat(first, failure)?, true)
            }
            (response, _) => (response?, false),
        };
        turn.iter().for_each(Turn::note_answer);
        if let Some(problem) = transport::redirection(&response) {
            return Err(Error::Unexpected { url, problem });
        }
        let (limit, token) = (self.rules.response_bytes, token.map(str::to_owned));
        let token_place = search.found.as_ref().map(|found| found.place.clone());
        let opened = Opened { url, response, limit, token, token_place, is_repeated, turn };
        self.network_pin.iter().try_for_each(|pin| pin.check(&self.url, &opened))?;
        self.readiness.note(&opened);
        let pause =
            opened.header(RETRY_AFTER.as_str()).map(|seconds| (Instant::now(), Duration::from_secs(seconds)));
        *self.resting.lock().unwrap_or_else(PoisonError::into_inner) = pause;
        match opened.asks_for_login().then(|| self.rules.credentials.advice(&self.url, search)).flatten() {
            Some(advice) => Err(opened.refuse_login(&advice)),
            None => Ok(opened),
        }
    }

    /// Sends a request again on a new connection, because a kept one was closed or has stayed silent.
    fn repeat(&self, first: Attempt<'_>, failure: Error) -> Result<http::Response<Body>> {
        let second = Attempt { needs_new_connection: true, ..first };
        if matches!(&failure, Error::NoAnswer { cause, .. } if cause.is_silence()) {
            self.report_silence(&failure);
            if matches!(first.request.time, TimeLimit::WhileAlive) {
                return self.repeat_query(second);
            }
        }
        let (response, _) = self.send(second);
        let is_accepted = response.as_ref().is_ok_and(|response| response.status() == StatusCode::ACCEPTED);
        // A refusal of the second copy says nothing about the first.
        if first.request.is_submission() && !is_accepted { Err(failure) } else { response }
    }

    /// A query may only have been slow. It then needs all of its time again, and its first copy may still have the
    /// node's last place for queries. A caller's retry would begin on a kept connection, and be given up once more.
    fn repeat_query(&self, attempt: Attempt<'_>) -> Result<http::Response<Body>> {
        let abandoned = Instant::now();
        loop {
            let response = self.send(Attempt { began: Instant::now(), ..attempt }).0?;
            let is_busy =
                matches!(response.status(), StatusCode::TOO_MANY_REQUESTS | StatusCode::SERVICE_UNAVAILABLE);
            if !is_busy || abandoned.elapsed() >= attempt.timing.kept.unwrap_or_default() {
                return Ok(response);
            }
            std::thread::sleep(PAUSE);
        }
    }

    fn send(&self, attempt: Attempt<'_>) -> (Result<http::Response<Body>>, Progress) {
        let Attempt { request, timing, .. } = attempt;
        let probed = matches!(request.time, TimeLimit::WhileAlive).then(|| self.clone());
        let watch = Watch {
            pace: timing.pace(attempt.began),
            kept_limit: timing.kept,
            needs_new: attempt.needs_new_connection,
            probe: probed.map(|node| Arc::new(move || node.is_alive()) as _),
            stopper: request.stopper.clone(),
        };
        let (response, progress) = watch.over(|| match request.method {
            Method::GET => self.run(attempt, ()),
            _ => self.run(attempt, &request.body),
        });
        let failure = |error| {
            let url = attempt.url.to_owned();
            match error {
                ureq::Error::Other(obstacle) => Error::Proxy { url, problem: obstacle.to_string() },
                ureq::Error::Http(error) => Error::InvalidRequest { url, problem: error.to_string() },
                _ if progress == Progress::Unsent => {
                    Error::NoAnswer { url, cause: TransportError::unsent(error) }
                }
                _ => Error::NoAnswer { url, cause: TransportError::new(error) },
            }
        };
        (response.map_err(failure), progress)
    }

    fn run(&self, attempt: Attempt<'_>, body: impl AsSendBody) -> Result<http::Response<Body>, ureq::Error> {
        let Attempt { request, destination, added, token, silence, timing, began, .. } = attempt;
        let mut head = http::Request::builder()
            .method(&request.method)
            .uri(destination.to_owned() + &request.target(added));
        for (name, value) in &request.headers {
            head = head.header(*name, value);
        }
        if let Some(token) = token {
            head = head.header(AUTHORIZATION, format!("Bearer {token}"));
        }
        if let Some(pin) = &self.network_pin {
            head = head.header(Position::NETWORK_HEADER, pin.id.to_string());
        }
        let is_read = request.method == Method::GET;
        let agent =
            self.ways.choose(&self.url, self.rules.timeout.min(timing.whole.unwrap_or(Duration::MAX)));
        // To ureq, zero is no limit.
        let left = |limit: Duration| limit.saturating_sub(began.elapsed()).max(Duration::from_millis(1));
        let connect = self.rules.time_to_connect().min(timing.patience.map_or(Duration::MAX, left));
        let step = finite(self.rules.silence.or(timing.pace(began).map(|pace| pace.patience)));
        // Probes end with the answer's head, and its body must not stall for ever either.
        let silence = silence.or(matches!(request.time, TimeLimit::WhileAlive).then_some(self.rules.timeout));
        let mut configured = agent
            .configure_request(head.body(body)?)
            .timeout_global(timing.whole.map(left))
            .timeout_resolve(step)
            .timeout_connect(finite(Some(connect)))
            .timeout_per_write(step)
            .timeout_per_read(finite(silence))
            .max_redirects(if is_read && self.rules.follows_redirects { REDIRECTS } else { 0 });
        if token.is_some() {
            // The same host may redirect to another port.
            configured = configured.redirect_auth_headers(RedirectAuthHeaders::Never);
        }
        agent.run(configured.build()).inspect_err(|_| self.ways.forget())
    }
}

fn check_confidential(url: &str) -> Result<()> {
    match url.starts_with("https:") || is_own_machine(url) {
        true => Ok(()),
        false => Err(Error::ExposedToken { url: url.to_owned() }),
    }
}

/// Adds the token's file and line to a node's refusal. Any other body stays as it is.
fn add_token_place(body: &mut Vec<u8>, place: &str) {
    let Ok(mut refusal) = serde_json::from_slice::<serde_json::Value>(body) else { return };
    if let Some(serde_json::Value::String(message)) = refusal.pointer_mut("/error/message") {
        *message = format!("{message}; the token came from {place}");
        *body = refusal.to_string().into_bytes();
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

    pub(crate) fn is_from_unready_node(&self) -> bool {
        self.header(READY_HEADER) == Some(false)
    }

    /// Reads the body. An error keeps its status even if its body cannot be read.
    pub(crate) fn read(self) -> Result<Response> {
        let Self { url, mut response, limit, token, token_place, turn, .. } = self;
        let status = response.status();
        let mut body = response.body_mut().with_config().limit(limit).read_to_vec();
        if status == StatusCode::FORBIDDEN
            && let (Ok(body), Some(place)) = (&mut body, token_place)
        {
            add_token_place(body, &place);
        }
        if let Some(turn) = turn.filter(|_| body.is_ok()) {
            turn.note_answer();
        }
        match body {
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
        self.response.status() == StatusCode::UNAUTHORIZED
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
            let problem = format!(
                "the response status was {status} instead of {expected}; is this a node's REST interface?"
            );
            return Error::Unexpected { url: self.url, problem };
        }
        self.read().map_or_else(|error| error, Response::into_error)
    }
}
