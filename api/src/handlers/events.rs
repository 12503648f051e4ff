//! `/events`: server-sent events, of one of two kinds.
//!
//! - With `select`, a message `events` has a block's selected events, and its position as the id.
//! - Otherwise each block produces a `block-commit` and then a `state-delta`, whose id is the block's height.
//!
//! A client that reconnects with the last id in `Last-Event-ID` resumes at the next block, so it misses nothing. A
//! stream ends after [`ApiLimits::wait_max`](crate::http::limits::ApiLimits::wait_max), and clients reconnect automatically.

pub(crate) mod decoded;
mod exact_json;

use std::sync::Arc;
use std::time::Duration;

use axum::extract::State;
use axum::http::{Extensions, HeaderMap, HeaderName};
use axum::response::Response;
use dgt_api_types::{EventRequest, EventSelector};
use futures_util::stream::unfold;
use ledger::Reader;
use tokio::sync::watch;
use tokio::time::{Instant, sleep_until, timeout};

use crate::http::call::Call;
use crate::http::envelope;
use crate::http::error::{ApiError, ApiResult, ErrorKind};
use crate::http::json::to_line;
use crate::http::query::Query;
use crate::http::stream_slot::StreamSlot;
use crate::http::turns::{GivesWay, Turn};
use crate::reading::committed::{ensure_block_kept, oldest_block};
use crate::reading::cursor::{EventCursor, EventMessage, Framing};
use crate::reading::shared::ApiContext;

pub(super) const LAST_EVENT_ID: HeaderName = HeaderName::from_static("last-event-id");
/// How far `Last-Event-ID` may be above this node's head. A client may reconnect to a node that lags behind the one it
/// used before.
const BLOCKS_BEHIND: u64 = 1_000;
/// How long a node that is behind a subscriber's position keeps the stream. Then the subscriber asks again, and its
/// client or a load balancer can choose another node.
pub(super) const BEHIND_FOR: Duration = Duration::from_secs(2);

/// `GET /events?address=prefix,prefix`. The stream starts at the newest block. If `Last-Event-ID` gives a height, it
/// starts at the block after that height instead.
///
/// `GET /events?select=&position=&from=`.
pub(crate) async fn stream(
    State(shared): State<Arc<ApiContext>>,
    extensions: Extensions,
    headers: HeaderMap,
    call: Call,
) -> ApiResult<Response> {
    let take_slot = || shared.stream_slot().map(|turn| StreamSlot::new(turn, GivesWay::First, &extensions));
    let (content, slot) = if let Some(select) = call.query.get("select") {
        let request = event_request(select, &call.query, &headers)
            .map_err(|reason| ApiError::echo(ErrorKind::SubscriptionInvalid, &reason))?;
        let slot = take_slot()?;
        (Content::Events(EventCursor::open(&shared, request).await?), slot)
    } else {
        let next = first_height(&headers, &shared.api.reader)?;
        (Content::Deltas { next, prefixes: call.query.prefixes(&shared.limits)? }, take_slot()?)
    };
    let ping_every = shared.limits.ping_every;
    let feed = Feed {
        content,
        head: shared.api.head.clone(),
        end: Instant::now() + shared.limits.wait_max,
        shared,
        unsent: None,
        slot,
    };
    Ok(envelope::events(unfold(feed, |mut feed| async { Some((feed.next().await?, feed)) }), ping_every))
}

/// `Last-Event-ID` replaces `position`, because a browser reconnects to the URL with which it began.
fn event_request(select: &str, query: &Query, headers: &HeaderMap) -> Result<EventRequest, String> {
    if query.get("address").is_some() {
        return Err("'address' cannot be combined with 'select'".to_owned());
    }
    let select = parse_selectors(select).map_err(|error| format!("'select': {error}"))?;
    let last = headers.get(LAST_EVENT_ID).map(|id| id.to_str().unwrap_or_default());
    let position = last.or(query.get("position")).map(str::parse).transpose()?;
    let from = query.get("from").map(str::parse).transpose().map_err(|_| "'from' must be a height")?;
    Ok(EventRequest { from, position, select })
}

/// Takes a JSON array of selectors, or event types that are separated by commas.
fn parse_selectors(select: &str) -> serde_json::Result<Vec<EventSelector>> {
    if select.trim_start().starts_with(['[', '{']) {
        return serde_json::from_str(select);
    }
    Ok(select.split(',').map(str::trim).filter(|name| !name.is_empty()).map(EventSelector::new).collect())
}

/// # Errors
/// `HeightInvalid` if `Last-Event-ID` is too far ahead of this node's head. A height slightly above the head is
/// accepted: the client may have switched over from a node that is ahead, and a browser never reconnects after an
/// error. `HistoryNotKept` if the node no longer has the next block.
fn first_height(headers: &HeaderMap, reader: &Reader) -> ApiResult<u64> {
    let head = reader.head().height;
    let Some(value) = headers.get(LAST_EVENT_ID) else { return Ok(head.max(oldest_block(reader))) };
    let text = value.to_str().unwrap_or_default();
    let last = text.parse::<u64>().ok().filter(|last| *last <= head.saturating_add(BLOCKS_BEHIND));
    let first = last.ok_or_else(|| ApiError::invalid_height(text))? + 1;
    ensure_block_kept(reader, first)?;
    Ok(first)
}

/// One subscriber's stream. It buffers the events of a single block, and reads the next block only after they are sent.
struct Feed {
    shared: Arc<ApiContext>,
    content: Content,
    head: watch::Receiver<u64>,
    end: Instant,
    /// The memory reserved for the most recently returned events.
    unsent: Option<Turn>,
    slot: StreamSlot,
}

enum Content {
    Deltas { next: u64, prefixes: Vec<String> },
    Events(EventCursor),
}

impl Feed {
    /// Waits for the next block and returns its events. Returns `None` when the stream ends.
    async fn next(&mut self) -> Option<String> {
        self.unsent = None;
        let end = self.end;
        let (ended, claimant) = (self.slot.ended(), self.slot.claimant.clone());
        // A timer that has just been set does not fire at once, even for a moment that has passed.
        if end <= Instant::now() {
            return None;
        }
        tokio::select! {
            biased;
            () = ended => None,
            () = sleep_until(end) => None,
            frame = claimant.serve(self.next_block()) => frame,
        }
    }

    async fn next_block(&mut self) -> Option<String> {
        loop {
            let (awaited, is_behind) = match &self.content {
                Content::Deltas { next, .. } => (*next, false),
                Content::Events(cursor) => (cursor.awaited(), cursor.is_ahead()),
            };
            let patience = if is_behind { BEHIND_FOR } else { Duration::MAX };
            match timeout(patience, self.head.wait_for(|head| *head >= awaited)).await {
                Ok(Ok(_)) => {}
                Ok(Err(_no_more_heads)) => return None,
                Err(_elapsed) => {
                    // Without a last comment, clients would take the end for a failure.
                    self.end = Instant::now();
                    return Some(envelope::COMMENT.to_owned());
                }
            }
            // An error ends the stream. A read error has been logged, and any other is the answer to the next request.
            match &mut self.content {
                Content::Deltas { next, prefixes } => {
                    let delta = self.shared.delta(awaited).await.ok()?;
                    let memory = self.shared.reserve_message(delta.message_bytes(prefixes)).await;
                    self.unsent = Some(self.slot.offer(memory));
                    let commit = to_line(&delta.commit());
                    let changes = delta.message(prefixes);
                    *next += 1;
                    return Some(format!(
                        "event: block-commit\ndata: {commit}\n\nid: {awaited}\nevent: state-delta\ndata: {changes}\n\n"
                    ));
                }
                Content::Events(cursor) => {
                    if let Some(EventMessage { text, memory }) =
                        cursor.advance(Framing::ServerSent).await.ok()?
                    {
                        self.unsent = Some(self.slot.offer(memory));
                        return Some(text);
                    }
                }
            }
        }
    }
}
