//! The client, its options, and failover between nodes.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};
use std::time::{Duration, Instant};

use dgt_api_types::{ErrorCause, ErrorKind};
use ledger_types::{BatchId, BlockId, NetworkId};
use serde::de::DeserializeOwned;
use ureq::http::StatusCode;
use ureq::tls::{PemItem, parse_pem};

use crate::batch_log::BatchLog;
use crate::credentials::Credentials;
use crate::error::{Error, Result};
use crate::gathering::LINGER;
use crate::lanes::DEFAULT_CONNECTIONS;
use crate::node::{Node, Rules};
use crate::request::{Request, Response};
use crate::session::Session;

/// How long to wait before the next retry after all nodes have failed.
pub(crate) const PAUSE: Duration = Duration::from_millis(250);
/// A node's `Retry-After` is obeyed up to this long even if the client's patience ends sooner.
const SHORT_PAUSE: Duration = Duration::from_secs(1);

pub(crate) type Hook = Arc<dyn Fn(&Error) + Send + Sync>;

/// A blocking client for one or more nodes of a network.
///
/// It uses one node at a time, and goes on to the next when a request fails [temporarily](Error::is_temporary), or
/// when that node says that it is not ready and another one is. Clones are cheap, share their connections and their
/// [position](Self::position), and may be used by many threads.
#[derive(Clone)]
pub struct Client {
    /// Never empty.
    pub(crate) nodes: Arc<[Node]>,
    pub(crate) current: Arc<AtomicUsize>,
    answered: Arc<AtomicUsize>,
    pub(crate) patience: Duration,
    pub(crate) on_retry: Option<Hook>,
    pub(crate) head: Option<BlockId>,
    after: Option<BatchId>,
    needs_complete: bool,
    pub(crate) is_strict: bool,
    pub(crate) is_fresh: bool,
    shares_reads: bool,
    seeks_holder: bool,
    /// `None` if the client keeps no position.
    pub(crate) session: Option<Session>,
    /// The number of nodes that the client was built with.
    pub(crate) all_nodes: usize,
    /// The network is known to run this protocol or a later one. It is 0 at first, and after a rollback.
    pub(crate) known_protocol: Arc<AtomicU64>,
    pub(crate) batch_log: Option<BatchLog>,
    pub(crate) awaits_verdicts: bool,
    pub(crate) waits_for_budgets: bool,
}

/// The options of a [`Client`].
#[must_use]
pub struct Builder {
    urls: Vec<String>,
    rules: Rules,
    /// By URL.
    tokens: BTreeMap<String, String>,
    session: Option<Session>,
    batch_log: Option<BatchLog>,
}

impl Client {
    /// A client for the node at `url`, such as `http://127.0.0.1:8108`. It connects with the first request.
    ///
    /// The URL may have `USER:PASSWORD@` for a proxy with Basic authentication. HTTPS trusts the system's certificates,
    /// or those in `SSL_CERT_FILE` and `SSL_CERT_DIR`. Other machines are reached through the environment's proxy.
    pub fn new(url: &str) -> Result<Self> {
        Self::builder(url).build()
    }

    /// Like [`Client::new`], with more nodes or other options.
    pub fn builder(url: &str) -> Builder {
        let rules = Rules {
            timeout: Duration::from_secs(30),
            pays_in_advance: true,
            connect_timeout: None,
            silence: None,
            response_bytes: 64 << 20,
            follows_redirects: true,
            uses_proxy: true,
            verifies_certificate: true,
            authorities: None,
            token: None,
            credentials: Credentials::default(),
            gathers: false,
            linger: LINGER,
            connections: DEFAULT_CONNECTIONS,
            repeats_stalled_reads: false,
            on_retry: None,
            network_id: None,
            is_down: None,
        };
        Builder {
            urls: vec![url.to_owned()],
            rules,
            tokens: BTreeMap::new(),
            session: Some(Session::default()),
            batch_log: None,
        }
    }

    /// A client that keeps trying its nodes in turn for this long. By default, a request tries each node once.
    #[must_use]
    pub fn retrying_for(&self, patience: Duration) -> Self {
        Self { patience, ..self.clone() }
    }

    /// For `dgt --wait 0`. A write ends with [`Error::Undecided`], or an unknown outcome, as soon as a node has accepted it.
    #[doc(hidden)]
    #[must_use]
    pub fn without_verdicts(&self) -> Self {
        Self { awaits_verdicts: false, ..self.clone() }
    }

    /// For the gateway, which decides itself which writes may wait. A refusal for a budget, or for a share of the disks,
    /// ends a post at once, and does not delay the requests of other threads.
    #[doc(hidden)]
    #[must_use]
    pub fn without_budget_waits(&self) -> Self {
        Self { waits_for_budgets: false, ..self.clone() }
    }

    /// A client that reads lists and state as of this block, instead of the newest one. What a node has only for the
    /// newest block, such as [`Client::query`], fails for any other. Names and the topology are always today's.
    #[must_use]
    pub fn as_of(&self, block: BlockId) -> Self {
        Self { head: Some(block), ..self.clone() }
    }

    /// A client whose reads see every block that was final when they began, or fail. The network needs protocol 5.
    #[must_use]
    pub fn fresh(&self) -> Self {
        Self { is_fresh: true, ..self.clone() }
    }

    /// A client whose reads see this batch: a node that has not committed it yet waits for it, for up to 10 s. A batch
    /// that the client has seen committed does not need this, because the client's [position](Self::position) covers it.
    #[must_use]
    pub fn after(&self, batch: BatchId) -> Self {
        Self { after: Some(batch), ..self.clone() }
    }

    /// A client whose reads of private columns fail with [`Error::Incomplete`] if values are missing or invalid.
    /// That is the default, unless the client is [lenient](Self::lenient).
    #[must_use]
    pub fn complete(&self) -> Self {
        Self { needs_complete: true, ..self.clone() }
    }

    /// A client that fails instead of giving a result that lacks something. It is [complete](Self::complete), and a list
    /// that the node cannot follow to its beginning fails with [`Error::Truncated`]. It also fails if it cannot finish a
    /// check. That is the default.
    #[must_use]
    pub fn strict(&self) -> Self {
        Self { is_strict: true, ..self.complete() }
    }

    /// The opposite of [`Self::strict`]: a client that accepts a stale or incomplete result.
    #[must_use]
    pub fn lenient(&self) -> Self {
        Self { is_strict: false, needs_complete: false, ..self.clone() }
    }

    /// The URL of the node in use, without any password.
    pub fn url(&self) -> &str {
        &self.node().url
    }

    /// The URL of the node that last served a request, or else of the first one. After a failure, the node in use is
    /// only the next one to try.
    pub fn last_working_url(&self) -> &str {
        &self.nodes[self.answered.load(Ordering::Relaxed)].url
    }

    /// Sends a request to any route, with failover, and parses the JSON response.
    pub fn call<T: DeserializeOwned>(&self, request: &Request) -> Result<T> {
        let attempt = |client: &Self| client.send(request)?.json();
        if request.is_read() { self.on_any(attempt) } else { self.retry(|error| Some(error), attempt) }
    }

    /// Sends a request to the node in use, without failover. Any HTTP status counts as a response.
    pub fn send(&self, request: &Request) -> Result<Response> {
        let node = self.node();
        let ask = || node.unless_stalled(request, || self.exchange(request)).map(|(response, _)| response);
        match node.shared_reads.as_ref().filter(|_| self.shares_reads) {
            Some(reads) => reads.read(&node.url, &(request.target(&[]), self.is_fresh), ask),
            None => ask(),
        }
    }

    /// Failover for several requests that must go to the same node. `attempt` gets a client for a single node, and is
    /// repeated if it fails with an error in which `cause` finds an [`Error`] that another node may not have.
    pub fn retry<T, E>(
        &self,
        cause: impl Fn(&E) -> Option<&Error>,
        attempt: impl FnMut(&Self) -> Result<T, E>,
    ) -> Result<T, E> {
        let (result, served_by) = self.try_in_turn(cause, attempt);
        if let Some(at) = served_by {
            self.leave_if_unready(at);
        }
        result
    }

    /// Also returns the node whose result that is, unless the client has given up.
    pub(crate) fn try_in_turn<T, E>(
        &self,
        cause: impl Fn(&E) -> Option<&Error>,
        mut attempt: impl FnMut(&Self) -> Result<T, E>,
    ) -> (Result<T, E>, Option<usize>) {
        let start = Instant::now();
        let first = self.current.load(Ordering::Relaxed);
        let mut on_retry = self.on_retry.as_deref();
        let mut at = first;
        // A node that can never serve the request must not hide why the others have failed.
        let (mut unsuitable, mut other_failure) = (BTreeSet::new(), None);
        loop {
            let result = attempt(&self.only(at));
            if let Ok(_) | Err(Some(Error::Undecided { cause: None, .. })) = result.as_ref().map_err(&cause) {
                self.answered.store(at, Ordering::Relaxed);
            }
            let Err(error) = result else { return (result, Some(at)) };
            let Some(cause) = cause(&error).filter(|cause| self.moves_on(cause)) else {
                return (Err(error), Some(at));
            };
            let is_unsuitable = self.is_unsuitable(cause);
            unsuitable.extend(is_unsuitable.then_some(at));
            at = self.leave(at);
            if at == first && start.elapsed() >= self.patience || unsuitable.len() == self.nodes.len() {
                return (Err(other_failure.filter(|_| is_unsuitable).unwrap_or(error)), None);
            }
            let first_hook = on_retry.take_if(|_| !matches!(cause, Error::Undecided { .. }));
            if let Some(hook) =
                first_hook.or(self.on_retry.as_deref().filter(|_| cause.over_budget().is_some()))
            {
                hook(cause);
            }
            if at == first {
                let left = self.patience.saturating_sub(start.elapsed()).max(SHORT_PAUSE);
                let rest = self.nodes.iter().map(Node::rest).min().unwrap_or_default();
                std::thread::sleep(rest.clamp(PAUSE, left));
                let mut order = (first..self.nodes.len()).chain(0..first);
                let Some(rested) = order.find(|at| self.nodes[*at].rest().is_zero()) else {
                    return (Err(error), None);
                };
                at = rested;
                self.current.store(at, Ordering::Relaxed);
            }
            if !is_unsuitable {
                other_failure = Some(error);
            }
        }
    }

    /// Whether another node may serve the request, although waiting for this one does not help.
    fn is_unsuitable(&self, error: &Error) -> bool {
        matches!(error, Error::OtherNetwork { .. } | Error::NoVerdict { .. })
            || self.seeks_holder && error.is(ErrorKind::NotHolder)
            || !self.waits_for_budgets && error.refusal_cause() == Some(ErrorCause::DiskReserve)
    }

    fn moves_on(&self, error: &Error) -> bool {
        if let Some(refusal) = error.over_budget() {
            // Only a vote ends a suspension, and all nodes know of it.
            return self.waits_for_budgets && refusal.wait_ms.is_some();
        }
        error.is_temporary()
            || error.status() == Some(StatusCode::INTERNAL_SERVER_ERROR)
            || error.is(ErrorKind::PositionForeign) && self.position().is_some()
            || self.is_unsuitable(error)
    }

    /// A client for one of the nodes, which tries it once.
    pub(crate) fn only(&self, at: usize) -> Self {
        Self {
            nodes: Arc::from([self.nodes[at].clone()]),
            current: Arc::default(),
            answered: Arc::default(),
            patience: Duration::ZERO,
            on_retry: None,
            session: self.session.clone(),
            known_protocol: self.known_protocol.clone(),
            batch_log: self.batch_log.clone(),
            ..*self
        }
    }

    /// A client for the reads that belong to a write.
    pub(crate) fn at_newest(&self) -> Self {
        Self { is_fresh: false, head: None, ..self.clone() }
    }

    /// Like [`Self::at_newest`], but a fresh client stays fresh.
    pub(crate) fn unpinned(&self) -> Self {
        Self { head: None, ..self.clone() }
    }

    /// A client for the GET requests that each write must make first. If it gathers, threads share them.
    pub(crate) fn sharing_reads(&self) -> Self {
        Self { shares_reads: true, ..self.clone() }
    }

    /// A client that goes on to the next node if one does not hold the private values of a request.
    pub(crate) fn seeking_holder(self) -> Self {
        Self { seeks_holder: true, ..self }
    }

    /// A GET request with the parameters of [`Client::as_of`] and [`Client::after`].
    pub(crate) fn reading(&self, path: impl Into<String>) -> Request {
        self.pinned(Request::get(path))
    }

    /// The same for any request.
    pub(crate) fn pinned(&self, request: Request) -> Request {
        self.waiting(self.head.iter().fold(request, |request, head| request.query("head", head)))
    }

    /// Adds the parameter of [`Client::after`].
    pub(crate) fn waiting(&self, request: Request) -> Request {
        self.after.iter().fold(request, |request, batch| request.query("after", batch))
    }

    pub(crate) fn check_complete(&self, unreadable_rows: u64) -> Result<()> {
        match self.needs_complete && unreadable_rows > 0 {
            true => Err(Error::Incomplete { unreadable_rows }),
            false => Ok(()),
        }
    }

    pub(crate) fn unexpected(&self, path: &str, problem: &str) -> Error {
        Error::Unexpected { url: format!("{}{path}", self.url()), problem: problem.to_owned() }
    }

    pub(crate) fn node(&self) -> &Node {
        &self.nodes[self.current.load(Ordering::Relaxed)]
    }

    pub(crate) fn node_count(&self) -> usize {
        self.nodes.len()
    }

    /// Goes on from the node in use to the next one.
    pub(crate) fn fail_over(&self) {
        self.leave(self.current.load(Ordering::Relaxed));
    }

    fn leave(&self, failed: usize) -> usize {
        let next = (failed + 1) % self.nodes.len();
        self.current.store(next, Ordering::Relaxed);
        next
    }
}

impl fmt::Debug for Client {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Client").field(&self.nodes).finish()
    }
}

impl Builder {
    /// Adds a node to use when those before it fail. It must belong to the same network: once the client has had an
    /// answer, a node of another refuses its requests.
    pub fn fallback(mut self, url: &str) -> Self {
        self.urls.push(url.to_owned());
        self
    }

    /// Pins the network's id, which `dgt genesis id` prints. Without it, the client signs only if all its nodes are on
    /// loopback, for the id that they report. Reads need no id.
    ///
    /// The client then signs only for this id, and skips any node that reports another. If all do, each request fails
    /// with [`Error::OtherNetwork`]. That includes the time after a rollback, which gives a network a new id.
    pub fn network_id(mut self, id: NetworkId) -> Self {
        self.rules.network_id = Some(id);
        self
    }

    /// Calls `hook` when an operation has failed for the first time and is tried again, and when a connection has
    /// gone silent and is replaced. Without a hook, the latter is logged through `tracing`. The hook also gets each
    /// [budget's refusal](Error::over_budget) that is retried, because the wait in it changes.
    pub fn on_retry(mut self, hook: impl Fn(&Error) + Send + Sync + 'static) -> Self {
        self.rules.on_retry = Some(Arc::new(hook));
        self
    }

    /// Limits a request, not counting the time that it asks the node to wait. Each 32 KiB that have moved add a second,
    /// up to `limit` from then. So a slow transfer goes on, and a silent node ends it after `limit`.
    pub fn timeout(mut self, limit: Duration) -> Self {
        (self.rules.timeout, self.rules.pays_in_advance) = (limit, false);
        self
    }

    /// Like [`timeout`](Self::timeout), but the request's bytes add their time in advance, and a query may take as
    /// long as its node allows. The default is 30 s.
    pub fn stall_timeout(mut self, limit: Duration) -> Self {
        (self.rules.timeout, self.rules.pays_in_advance) = (limit, true);
        self
    }

    /// Limits connecting. The default is the timeout.
    pub fn connect_timeout(mut self, limit: Duration) -> Self {
        self.rules.connect_timeout = Some(limit);
        self
    }

    /// Limits each read, write and name lookup, also while the node was asked to wait.
    pub fn silence_timeout(mut self, limit: Duration) -> Self {
        self.rules.silence = Some(limit);
        self
    }

    /// Limits the requests that are under way at each node. Reads, posts and waits for statuses each have a few places
    /// of their own, at least one, and share the rest. Further requests wait for their turn. Subscriptions do not count.
    /// The default is 448.
    pub fn connections(mut self, limit: usize) -> Self {
        self.rules.connections = limit;
        self
    }

    /// Limits the size of a response that is read into memory. The default is 64 MiB.
    pub fn response_bytes(mut self, limit: u64) -> Self {
        self.rules.response_bytes = limit;
        self
    }

    /// Sends this token to all of the client's nodes: a client's, a JWT, or an operator's for an admin port. Other
    /// machines then need HTTPS.
    pub fn token(mut self, token: &str) -> Self {
        self.rules.token = Some(token.trim().to_owned());
        self
    }

    /// Sends this token only to the node that was given as `url`, in place of any other.
    pub fn token_for(mut self, url: &str, token: &str) -> Self {
        self.tokens.insert(url.to_owned(), token.trim().to_owned());
        self
    }

    /// Sends each node the token that these files have for it, unless there is a [`token`](Self::token) or the node's
    /// URL has a password.
    pub fn credentials(mut self, files: Credentials) -> Self {
        self.rules.credentials = files;
        self
    }

    /// Lets the batches that threads [`commit`](Client::commit) at the same time share a request, which costs the node
    /// far less. Each has its own verdict. A batch waits up to 15 ms for the others, or 250 ms at a busy node, and up
    /// to 2 s for their verdicts. Threads also share the reads that precede a write.
    pub fn gathering(mut self) -> Self {
        self.rules.gathers = true;
        self
    }

    /// For the gateway, whose callers take longer to return than threads. Like [`Self::gathering`], with another wait.
    #[doc(hidden)]
    pub fn gathering_for(mut self, linger: Duration) -> Self {
        self.rules.linger = linger;
        self.gathering()
    }

    /// For the gateway, which probes its nodes. While `is_down` holds for a node's URL, requests to that node fail
    /// without being sent, and so move on to the next one. This is a circuit breaker.
    #[doc(hidden)]
    pub fn skipping_nodes(mut self, is_down: impl Fn(&str) -> bool + Send + Sync + 'static) -> Self {
        self.rules.is_down = Some(Arc::new(is_down));
        self
    }

    /// Keeps reads from following redirects. Other requests never do.
    pub fn no_redirects(mut self) -> Self {
        self.rules.follows_redirects = false;
        self
    }

    /// Ignores the environment's proxy.
    pub fn no_proxy(mut self) -> Self {
        self.rules.uses_proxy = false;
        self
    }

    /// Accepts any TLS certificate, so that anybody on the way can read and change requests. This is for probing a port
    /// of the own machine.
    pub fn danger_accept_any_certificate(mut self) -> Self {
        self.rules.verifies_certificate = false;
        self
    }

    /// For a node that loads an identity provider's keys. Trusts the certificates in `pem` instead of the system's.
    #[doc(hidden)]
    pub fn authorities(mut self, pem: &str) -> Self {
        let certificates = parse_pem(pem.as_bytes()).map_while(Result::ok).filter_map(|item| match item {
            PemItem::Certificate(certificate) => Some(certificate),
            _ => None,
        });
        self.rules.authorities = Some(certificates.into());
        self
    }

    /// For the commands, which try a node only once, but must not lose a long download to one forgotten connection.
    #[doc(hidden)]
    pub fn repeating_stalled_reads(mut self) -> Self {
        self.rules.repeats_stalled_reads = true;
        self
    }

    #[doc(hidden)]
    pub fn session(self, session: Session) -> Self {
        Self { session: Some(session), ..self }
    }

    /// For the commands, which report their batches even if a signal ends them.
    #[doc(hidden)]
    pub fn batch_log(self, log: BatchLog) -> Self {
        Self { batch_log: Some(log), ..self }
    }

    /// For a node that reads from its sources, and verifies their answers.
    #[doc(hidden)]
    pub fn without_position(self) -> Self {
        Self { session: None, ..self }
    }

    /// Checks the URLs and creates the client.
    pub fn build(self) -> Result<Client> {
        if self.tokens.keys().any(|url| !self.urls.contains(url)) {
            return Err(Error::InvalidUrl(
                "a token was given for a URL that is not one of the client's node URLs",
            ));
        }
        let node = |url: &String| {
            let token = self.tokens.get(url).or(self.rules.token.as_ref()).cloned();
            Node::new(url, Rules { token, ..self.rules.clone() })
        };
        let nodes: Arc<[Node]> = self.urls.iter().map(node).collect::<Result<_>>()?;
        Ok(Client {
            known_protocol: Arc::default(),
            all_nodes: BTreeSet::from_iter(nodes.iter().map(|node| &node.url)).len(),
            nodes,
            current: Arc::default(),
            answered: Arc::default(),
            patience: Duration::ZERO,
            on_retry: self.rules.on_retry,
            head: None,
            after: None,
            needs_complete: true,
            is_strict: true,
            is_fresh: false,
            shares_reads: false,
            seeks_holder: false,
            session: self.session,
            batch_log: self.batch_log,
            awaits_verdicts: true,
            waits_for_budgets: true,
        })
    }
}
