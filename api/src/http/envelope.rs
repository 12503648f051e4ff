//! The envelope of successful responses.

use std::convert::Infallible;
use std::fmt::Display;
use std::time::Duration;

use axum::body::Body;
use axum::http::StatusCode;
use axum::http::header::{ETAG, HeaderValue, VARY};
use axum::response::{IntoResponse, Response};
use bytes::Bytes;
use dgt_api_types::{Accepted, Answer, BatchStatus, Data, Pinned};
use futures_util::stream::{iter, unfold};
use futures_util::{Stream, StreamExt as _};
use ledger_types::BlockId;
use serde::Serialize;
use tokio::time::timeout;

use super::caching::Caching;
use super::call::Call;
use super::json;
use super::link::FORWARDED;

/// The format is always UTF-8, but general HTTP libraries read text without a charset as Latin-1.
pub(super) const EVENT_STREAM: &str = "text/event-stream; charset=utf-8";
/// What a stream of events begins with, because some proxies hold the headers back until the body begins. Parsers skip
/// an empty line. It must not be a comment: clients with several URLs take that for an idle node and move on to the next,
/// so they would never get an event.
const OPENING: &str = "\n";
/// Shows clients and proxies that a quiet stream lives.
pub(crate) const COMMENT: &str = ":\n\n";
/// Envoy ends a stream after 15 s, and a client must have had a sign of life by then.
const LONGEST_QUIET: Duration = Duration::from_secs(9);

/// A response with status 200.
pub(crate) fn ok(body: &impl Serialize) -> Response {
    json::response(StatusCode::OK, body)
}

pub(crate) fn data(data: impl Serialize, link: Option<String>) -> Response {
    ok(&Data { data, link })
}

/// A stream of server-sent events. It gets a comment whenever it has been quiet for `ping_every`, or [`LONGEST_QUIET`]
/// if that is shorter.
pub(crate) fn events(
    frames: impl Stream<Item: Into<Bytes>> + Send + 'static,
    ping_every: Duration,
) -> Response {
    let headers = [
        ("content-type", EVENT_STREAM),
        // Without this header, nginx holds events back until its buffer is full.
        ("x-accel-buffering", "no"),
    ];
    let quiet = ping_every.min(LONGEST_QUIET);
    let kept_alive = unfold(Box::pin(frames), move |mut frames| async move {
        let frame = match timeout(quiet, frames.next()).await {
            Ok(frame) => frame?.into(),
            Err(_elapsed) => Bytes::from(COMMENT),
        };
        Some((frame, frames))
    });
    let body = iter([Bytes::from(OPENING)]).chain(kept_alive).map(Ok::<Bytes, Infallible>);
    (headers, Body::from_stream(body)).into_response()
}

/// Data with a link to itself.
pub(crate) fn answer(data: impl Serialize, call: &Call) -> Response {
    ok(&Answer { data, link: call.link(&[]) })
}

/// Data as of the block `head`, with a link that is pinned to that block.
pub(crate) fn pinned(data: impl Serialize, call: &Call, head: BlockId) -> Response {
    ok(&Pinned { data, head, link: call.link(&[("head", &head.to_string())]) })
}

/// The response to a request for an item by its id: 304 if the client has cached the item, otherwise 200. The item
/// never changes, but a rollback may remove it, so clients must revalidate their copy each time. Shared caches must
/// not store the response, because its `link` field depends on the request's headers.
pub(crate) fn unless_known(item: impl Serialize, call: &Call, id: &impl Display) -> Response {
    // The ETag includes the node's version, because another version may return more fields.
    let tag = format!("W/\"{}-{id}\"", env!("CARGO_PKG_VERSION"));
    let mut response = match call.knows(&tag) {
        true => StatusCode::NOT_MODIFIED.into_response(),
        false => answer(item, call),
    };
    response.extensions_mut().insert(Caching::RevalidatedByClient);
    let headers = response.headers_mut();
    headers.insert(VARY, HeaderValue::from_static(FORWARDED));
    headers.extend(HeaderValue::try_from(tag).map(|tag| (ETAG, tag)));
    response
}

/// The response to an accepted submission: 202, with a link to the statuses of the batches.
pub(crate) fn accepted(link: String, data: Option<Vec<BatchStatus>>) -> Response {
    let mut response = json::response(StatusCode::ACCEPTED, &Accepted { data, link: link.clone() });
    response.extensions_mut().insert(Admitted(link));
    response
}

/// Marks the response to an accepted submission, which no error may replace. It holds the link.
#[derive(Clone)]
pub(crate) struct Admitted(pub(crate) String);
