//! Keeps reads from going backwards, and makes them fresh (docs/reference/guarantees.md).
//!
//! Every answer has the node's position, taken after the read. `seen=POSITION` makes a read wait until the node has that
//! block, and `fresh=true` until it has every block that was final when the request arrived. A client that returns the
//! highest position which it has got needs no sticky sessions. A node that is not ready serves its newest state on our
//! own routes only if it can confirm that state, or with `stale=true`.
//!
//! # Invariants
//!
//! They assume an honest node, and for a replica an honest source.
//!
//! - **C1** A batch whose rejection is reported as final never commits under that network id (`ledger::execute`).
//! - **C2** A client never reads below a block that it has seen, unless it asks for that or is told so.
//! - **C3** A fresh read sees every block that was final when it began, or fails (SPEC 3.19).
//! - **C4** A fresh read succeeds while the network could commit. It writes nothing.
//! - **C5** A batch with a condition commits only if its rows are as expected (`txfamilies::container::Condition`).
//!
//! The simulator checks C3 and C4, and `tests/it/clients/guarantees` all five on real nodes.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use axum::extract::{Request, State};
use axum::http::header::CONNECTION;
use axum::http::{HeaderValue, Method};
use axum::middleware::Next;
use axum::response::{IntoResponse as _, Response};
use dgt_api_types::{Position, refuses_stale_reads};
use ledger::reader::Head;
use ledger_types::{Protocol, Rule, setting};
use parking_lot::Mutex;
use tokio::time::{Instant, sleep, timeout};

use crate::http::error::{ApiError, ApiResult, ErrorKind};
use crate::http::query::Query;
use crate::node::rounds::Rounds;
use crate::reading::cursor::{check_block, check_network};
use crate::reading::shared::ApiContext;
use crate::route_table;
use crate::route_types::{HIDDEN_CAUSE, is_limited};

/// How long a read waits for the block in `seen`, and then for the network's word on whether there is one.
const SEEN_PATIENCE: Duration = Duration::from_secs(2);
const DOUBT_PATIENCE: Duration = Duration::from_millis(500);
const FRESH_PATIENCE: Duration = Duration::from_secs(5);
/// How long a read waits at a node that is not ready, as just after its start. A client may have a better node to try.
const READY_PATIENCE: Duration = Duration::from_secs(2);
const READY_PAUSE: Duration = Duration::from_millis(100);
/// A node that is ready lacks no block that is this old. A replica stays ready the longest.
const READY_WITHIN: Duration = Duration::from_secs(35);
const REMEMBERED: usize = 256;

pub(super) struct Positions {
    shared: Arc<ApiContext>,
    rounds: Rounds,
    /// The newest positions that this node lacked, each with the time at which a client first had it.
    lacked: Mutex<VecDeque<(Position, Instant)>>,
}

pub(super) async fn keep(State(positions): State<Arc<Positions>>, request: Request, next: Next) -> Response {
    let (query, reads_chain) = (Query::of(request.uri()), route_table::terms_of(&request).reads_chain);
    let needs_ready = reads_newest_state(request.uri().path(), &query);
    let network = positions.shared.api.description.lineage.current();
    let in_headers = request.headers().get(Position::NETWORK_HEADER).map(HeaderValue::as_bytes);
    // A browser cannot send the header, because a node's CORS rules may forbid it.
    let in_query = query.get(Position::NETWORK_HEADER).map(str::as_bytes);
    let is_for_other_network =
        in_headers.into_iter().chain(in_query).any(|pinned| pinned != network.to_string().as_bytes());
    let admitted = if is_for_other_network {
        Err(ApiError::with_reason(ErrorKind::PositionForeign, network))
    } else {
        positions.admit(&query, reads_chain, needs_ready).await
    };
    let admitted = admitted.map_err(|error| match error.kind {
        ErrorKind::FreshUnconfirmed if is_limited(&request) => {
            ApiError::with_reason(error.kind, HIDDEN_CAUSE)
        }
        _ => error,
    });
    let mut response = match admitted {
        Ok(is_fresh) => {
            let mut response = next.run(request).await;
            if is_fresh {
                response.headers_mut().insert(Position::FRESH_HEADER, HeaderValue::from_static("true"));
            }
            response
        }
        // Its body stays unread, so the connection ends. The client must not send its next request there.
        Err(error) if request.method() == Method::POST => ([(CONNECTION, "close")], error).into_response(),
        Err(error) => error.into_response(),
    };
    let Head { height, id, .. } = positions.shared.api.reader.head();
    let own = Position { height, block: id, network: Some(network) };
    // A client that took this node's position would never learn that its own is undone.
    let unchecked = query
        .get("seen")
        .filter(|_| !reads_chain && !is_for_other_network)
        .and_then(|seen| seen.parse().ok());
    let undone =
        unchecked.filter(|seen| positions.check(seen).is_err_and(|it| it.kind == ErrorKind::PositionUndone));
    if let Ok(position) = HeaderValue::try_from(undone.unwrap_or(own).to_string()) {
        response.headers_mut().insert(Position::HEADER, position);
    }
    response
}

fn reads_newest_state(path: &str, query: &Query) -> bool {
    let has_end = path.ends_with("/statement") && query.get("to").is_some();
    let names_block = has_end || query.get("head").is_some() || query.get("at").is_some();
    // A proof names its block too.
    refuses_stale_reads(path) && !names_block && !query.asks_for("proof")
}

impl Positions {
    pub(super) fn new(shared: Arc<ApiContext>) -> Self {
        let fresh = Arc::clone(&shared.api.fresh);
        Self { rounds: Rounds::new(move || fresh.confirm()), shared, lacked: Mutex::default() }
    }

    /// Waits until the request may be served. Returns whether it is then fresh.
    async fn admit(&self, query: &Query, reads_chain: bool, needs_ready: bool) -> ApiResult<bool> {
        let invalid = |reason: &str| ApiError::with_reason(ErrorKind::ConsistencyInvalid, reason);
        let seen = query.get("seen").map(str::parse::<Position>).transpose().map_err(invalid)?;
        if let Some(seen) = &seen {
            // A batch must not reach another network, but needs no block.
            match check_network(&self.shared, seen) {
                Err(error) if reads_chain || error.kind == ErrorKind::PositionForeign => return Err(error),
                _ => {}
            }
        }
        if !reads_chain {
            return Ok(false);
        }
        let patience = match query.get("fresh") {
            _ if query.asks_for("fresh") => FRESH_PATIENCE,
            None => Duration::ZERO,
            Some(text) if text.eq_ignore_ascii_case("false") => Duration::ZERO,
            Some(text) => Duration::from_secs(
                text.parse().map_err(|_| invalid("fresh must be true, false or a number of seconds"))?,
            ),
        };
        let accepts_stale = query.asks_for("stale");
        if !accepts_stale && query.get("stale").is_some_and(|text| !text.eq_ignore_ascii_case("false")) {
            return Err(invalid("stale must be true or false"));
        }
        if let Some(seen) = seen {
            self.await_seen(seen).await?;
        }
        if !patience.is_zero() {
            self.await_fresh(patience.min(self.shared.limits.wait_max)).await?;
        } else if needs_ready && !accepts_stale {
            self.await_ready().await?;
        }
        Ok(!patience.is_zero())
    }

    /// Costs a ready node nothing. Another may still have every block, as a validator that has lost its vote key does.
    async fn await_ready(&self) -> ApiResult<()> {
        let readiness = &self.shared.readiness;
        let current = async {
            while !readiness.is_ready().await {
                if let Ok(height) = self.rounds.confirm().await {
                    return self.reach(height).await;
                }
                sleep(READY_PAUSE).await;
            }
        };
        if timeout(READY_PATIENCE, current).await.is_ok() {
            return Ok(());
        }
        let Some(reason) = readiness.judge() else { return Ok(()) };
        let reason = format_args!("{reason}. To accept data that may be out of date, add stale=true");
        Err(ApiError::with_reason(ErrorKind::FreshUnconfirmed, reason))
    }

    /// Fails unless the node has every block that is final now, and none is overdue.
    pub(super) async fn ensure_current(&self) -> ApiResult<()> {
        self.await_fresh(FRESH_PATIENCE.min(self.shared.limits.wait_max)).await?;
        let status = self.shared.api.status.status();
        status
            .not_ready()
            .map_or(Ok(()), |reason| Err(ApiError::with_reason(ErrorKind::FreshUnconfirmed, reason)))
    }

    async fn await_seen(&self, seen: Position) -> ApiResult<()> {
        let reader = &self.shared.api.reader;
        if reader.head().height < seen.height
            && timeout(SEEN_PATIENCE, self.reach(seen.height)).await.is_err()
        {
            let is_undone = self.is_undone(seen).await;
            let (height, wanted) = (reader.head().height, seen.height);
            if height < wanted {
                let kind = if is_undone { ErrorKind::PositionUndone } else { ErrorKind::NodeBehind };
                let reason = format_args!(
                    "the client has seen block {wanted}, but this node's newest block is {height}"
                );
                return Err(ApiError::with_reason(kind, reason));
            }
        }
        self.check(&seen)
    }

    /// Fails if the position is not of this node's chain, as far as that reaches.
    fn check(&self, seen: &Position) -> ApiResult<()> {
        let reader = &self.shared.api.reader;
        check_network(&self.shared, seen)?;
        let is_known = reader.head().id == seen.block || reader.base() > Some(seen.height);
        if is_known { Ok(()) } else { check_block(reader, seen.height, seen.block) }
    }

    /// Whether the whole network lacks the block. A restore keeps the network's id, so nothing else would tell a client.
    async fn is_undone(&self, seen: Position) -> bool {
        if self.check_protocol().is_ok() {
            let confirmed = timeout(DOUBT_PATIENCE, self.rounds.confirm()).await;
            return matches!(confirmed, Ok(Ok(height)) if height < seen.height);
        }
        let is_ready = self.shared.api.status.status().obstacle.is_none();
        let mut lacked = self.lacked.lock();
        let since = lacked.iter().find(|(position, _)| *position == seen).map(|(_, since)| *since);
        if since.is_none() {
            lacked.truncate(REMEMBERED - 1);
            lacked.push_front((seen, Instant::now()));
        }
        is_ready && since.is_some_and(|since| since.elapsed() >= READY_WITHIN)
    }

    async fn await_fresh(&self, patience: Duration) -> ApiResult<()> {
        self.check_protocol()?;
        let fresh = async {
            self.reach(self.rounds.confirm().await?).await;
            Ok(())
        };
        let late = |_| {
            let obstacle = self.shared.api.status.status().obstacle.map(|it| it.detail);
            Err(obstacle.unwrap_or_else(|| {
                format!("the node was disconnected or behind for {} s", patience.as_secs())
            }))
        };
        let confirmed: Result<(), String> = timeout(patience, fresh).await.unwrap_or_else(late);
        confirmed.map_err(|reason| ApiError::with_reason(ErrorKind::FreshUnconfirmed, reason))
    }

    /// Validators answer under any protocol. But clients of 0.6.0 sign a conditional write once a fresh read has succeeded,
    /// and without final rejections anybody could post that batch again after the vote.
    fn check_protocol(&self) -> ApiResult<()> {
        let stored = self.shared.api.reader.state_at_head(&setting::address(setting::PROTOCOL))?;
        let Some(old) = Protocol::read(stored.as_deref()).ok().filter(|it| !it.has(Rule::FreshReads)) else {
            return Ok(());
        };
        let reason = format!(
            "the network runs {old}. Once all nodes are upgraded, the members vote for the next protocol: `dgt \
             proposal create dgt.protocol={}`",
            old.number() + 1
        );
        Err(ApiError::with_reason(ErrorKind::FreshUnsupported, reason))
    }

    /// Never ends if the node stops first.
    pub(super) async fn reach(&self, height: u64) {
        if self.shared.api.head.clone().wait_for(|head| *head >= height).await.is_err() {
            std::future::pending::<()>().await;
        }
    }
}
