//! Serves the pages of a [`PageSource`] by long poll, or as server-sent events.
//!
//! Both forms return the same JSON, and the node keeps nothing for a client between requests. Each request takes a
//! subscriber's slot, because it may read every new block. The first page is read before the response begins, so the
//! error that has ended a stream is the response to the next request.

use std::sync::Arc;
use std::time::Duration;

use axum::http::header::{ACCEPT, CONTENT_TYPE};
use axum::http::request::Parts;
use axum::http::{HeaderMap, HeaderValue};
use axum::response::{IntoResponse as _, Response};
use futures_util::stream::unfold;
use serde::Serialize;
use tokio::time::{Instant, sleep_until, timeout};

use super::events::{BEHIND_FOR, LAST_EVENT_ID};
use crate::http::call::Call;
use crate::http::envelope;
use crate::http::error::{ApiError, ApiResult, ErrorKind};
use crate::http::json::to_line;
use crate::http::query::Query;
use crate::http::stream_slot::StreamSlot;
use crate::http::turns::{GivesWay, Turn};
use crate::reading::bookmark::{Bookmark, Subject};
use crate::reading::cursor::REPORT_EVERY;
use crate::reading::item_scan::{ItemScan, PageEnd};
use crate::reading::private::Reading;
use crate::reading::shared::ApiContext;

/// Turns blocks into the JSON that one route lists.
pub(super) trait PageSource: Send + Sync + 'static {
    type Page: Serialize;

    fn subject(&self) -> Subject;

    /// Whether a read may wait for other nodes to send private values.
    fn reads_private(&self) -> bool;

    /// Runs on a blocking thread.
    fn read(&self, scan: ItemScan<'_>, reading: &Reading) -> ApiResult<(Self::Page, PageEnd)>;
}

/// Handles a request. `open` builds the source on a blocking thread, once the client has a slot.
pub(super) async fn serve<S: PageSource>(
    shared: Arc<ApiContext>,
    request: Parts,
    open: impl FnOnce(&ApiContext, Call) -> ApiResult<S> + Send + 'static,
) -> ApiResult {
    let call = Call::of(&request);
    let wait = number(&call.query, "wait")?.map_or(Duration::ZERO, Duration::from_secs);
    let page = call.query.page(&shared.limits)?;
    let limit = if page.limit.is_some() { page.items } else { shared.limits.page_max };
    let slot = StreamSlot::new(shared.stream_slot()?, GivesWay::First, &request.extensions);
    let source = Arc::clone(&shared).heavy(move |shared| open(shared, call)).await?;

    let call = Call::of(&request);
    let next = start(&shared, &request.headers, &call.query, &source.subject())?;
    let follower = Follower { shared, source: Arc::new(source), limit, slot, next };
    follower.catch_up().await?;
    if wants_stream(&request.headers) { follower.stream().await } else { follower.poll(&call, wait).await }
}

fn number(query: &Query, name: &str) -> ApiResult<Option<u64>> {
    let invalid = |_| {
        ApiError::with_reason(ErrorKind::SubscriptionInvalid, format_args!("'{name}' must be a whole number"))
    };
    query.get(name).map(str::parse).transpose().map_err(invalid)
}

/// `Last-Event-ID` replaces `position`, because a browser reconnects to the URL with which it began.
fn start(shared: &ApiContext, headers: &HeaderMap, query: &Query, subject: &Subject) -> ApiResult<Bookmark> {
    let from = number(query, "from")?;
    let last_id = headers.get(LAST_EVENT_ID).map(|id| id.to_str().unwrap_or_default());
    if let Some(position) = last_id.or(query.get("position")) {
        return Bookmark::parse(position, subject, shared);
    }
    let next_block = shared.api.reader.head().height + 1;
    match from {
        Some(height) if height > next_block => Err(ApiError::invalid_height(&height.to_string())),
        _ => Ok(Bookmark::before(from.unwrap_or(next_block))),
    }
}

fn wants_stream(headers: &HeaderMap) -> bool {
    let is_stream =
        |accept: &HeaderValue| accept.to_str().is_ok_and(|text| text.contains("text/event-stream"));
    headers.get_all(ACCEPT).iter().any(is_stream)
}

struct Follower<S> {
    shared: Arc<ApiContext>,
    source: Arc<S>,
    limit: usize,
    slot: StreamSlot,
    next: Bookmark,
}

struct EncodedPage {
    json: String,
    end: PageEnd,
}

impl<S: PageSource> Follower<S> {
    /// Waits briefly for the block that the client has seen, perhaps at another node.
    async fn catch_up(&self) -> ApiResult<()> {
        let (seen, reader) = (self.next.seen_height(), &self.shared.api.reader);
        if reader.head().height < seen {
            let _ = timeout(BEHIND_FOR, self.reach(seen)).await;
        }
        let head = reader.head().height;
        if head < seen {
            let reason =
                format_args!("the request continues after block {seen}, but this node is at block {head}");
            return Err(ApiError::with_reason(ErrorKind::NodeBehind, reason));
        }
        Ok(())
    }

    /// Returns false if the node stops before it has this height.
    async fn reach(&self, height: u64) -> bool {
        self.shared.api.head.clone().wait_for(|head| *head >= height).await.is_ok()
    }

    /// Waits until there is a block to read. Returns false if the request must end first.
    async fn await_block(&self, deadline: Instant) -> bool {
        // A timer that has just been set does not fire at once, even for a moment that has passed.
        if deadline <= Instant::now() {
            return false;
        }
        tokio::select! {
            biased;
            () = self.slot.ended() => false,
            () = sleep_until(deadline) => false,
            has_block = self.reach(self.next.height) => has_block,
        }
    }

    /// Reads the page at `self.next`, without moving on.
    async fn read(&self) -> ApiResult<EncodedPage> {
        let (source, start, limit) = (Arc::clone(&self.source), self.next, self.limit);
        let is_newest = start.height == self.shared.api.reader.head().height;
        let first_delta = if is_newest { Some(self.shared.delta(start.height).await?) } else { None };
        let read = move |shared: &ApiContext, reading: &Reading| {
            start.check(&shared.api.reader)?;
            let head = reading.state_at(shared, None)?.0.height;
            let (subject, first_delta) = (&source.subject(), first_delta.clone());
            let (page, end) =
                source.read(ItemScan { shared, subject, start, head, limit, first_delta }, reading)?;
            Ok(EncodedPage { json: to_line(&page), end })
        };
        Reading::run(&self.shared, read).await
    }

    async fn poll(mut self, call: &Call, wait: Duration) -> ApiResult {
        let deadline = Instant::now() + wait.min(self.shared.limits.wait_max);
        loop {
            let EncodedPage { json, end } = self.read().await?;
            self.next = end.next;
            let reads_again = !end.has_items
                && !end.has_more
                && tokio::select! {
                    biased;
                    () = call.hurried() => false,
                    has_block = self.await_block(deadline) => has_block,
                };
            if !reads_again {
                return Ok(([(CONTENT_TYPE, "application/json; charset=utf-8")], json).into_response());
            }
        }
    }

    async fn stream(self) -> ApiResult<Response> {
        let first = self.read_for_stream().await?;
        let (ping_every, now) = (self.shared.limits.ping_every, Instant::now());
        let stream = PageStream {
            deadline: now + self.shared.limits.wait_max,
            follower: self,
            first: Some(first),
            reported: now,
            unsent: None,
        };
        let messages = unfold(stream, |mut stream| async { Some((stream.next().await?, stream)) });
        Ok(envelope::events(messages, ping_every))
    }

    /// Also reserves the memory in which the page waits for the client.
    async fn read_for_stream(&self) -> ApiResult<(EncodedPage, Turn)> {
        // All subscribers share a few turns for preparing messages, so nobody may keep one while it waits for other nodes.
        if self.source.reads_private() {
            let page = self.read().await?;
            let memory = self.shared.reserve_message(page.json.len()).await;
            return Ok((page, memory));
        }
        let prepare = || async {
            let page = self.read().await?;
            let bytes = page.json.len();
            Ok((page, bytes))
        };
        let prepared = self.shared.prepare_message(prepare).await?;
        Ok((prepared.parts, prepared.memory))
    }
}

struct PageStream<S> {
    follower: Follower<S>,
    deadline: Instant,
    first: Option<(EncodedPage, Turn)>,
    /// When the last message was returned.
    reported: Instant,
    /// The memory of that message.
    unsent: Option<Turn>,
}

impl<S: PageSource> PageStream<S> {
    /// Returns `None` when the stream ends.
    async fn next(&mut self) -> Option<String> {
        self.unsent = None;
        let (ended, claimant) = (self.follower.slot.ended(), self.follower.slot.claimant.clone());
        let (EncodedPage { json, end }, memory) = match self.first.take() {
            Some(first) => first,
            None => tokio::select! {
                biased;
                () = ended => return None,
                page = claimant.serve(self.next_page()) => page?,
            },
        };
        self.follower.next = end.next;
        self.reported = Instant::now();
        self.unsent = Some(self.follower.slot.offer(memory));
        Some(format!("id: {}\nevent: page\ndata: {json}\n\n", end.position))
    }

    /// Empty pages only move the position, so most of them are left out.
    async fn next_page(&mut self) -> Option<(EncodedPage, Turn)> {
        while self.follower.await_block(self.deadline).await {
            let (page, memory) = self.follower.read_for_stream().await.ok()?;
            if page.end.has_items || self.reported.elapsed() >= REPORT_EVERY {
                return Some((page, memory));
            }
            self.follower.next = page.end.next;
        }
        None
    }
}
