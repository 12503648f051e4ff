//! The envelope of successful responses.

use std::convert::Infallible;
use std::fmt::Display;

use axum::body::Body;
use axum::http::StatusCode;
use axum::http::header::{CACHE_CONTROL, ETAG, HeaderValue, VARY};
use axum::response::{IntoResponse, Response};
use bytes::Bytes;
use dgt_api_types::{Accepted, Answer, BatchStatus, Data, Pinned};
use futures_util::{Stream, StreamExt as _};
use ledger_types::BlockId;
use serde::Serialize;

use super::call::Call;
use super::json;
use super::link::FORWARDED;

/// A response with status 200.
pub(crate) fn ok(body: &impl Serialize) -> Response {
    json::response(StatusCode::OK, body)
}

pub(crate) fn data(data: impl Serialize, link: Option<String>) -> Response {
    ok(&Data { data, link })
}

/// A stream of server-sent events.
pub(crate) fn events(frames: impl Stream<Item: Into<Bytes>> + Send + 'static) -> Response {
    let headers = [
        ("content-type", "text/event-stream"),
        ("cache-control", "no-store"),
        // Without this header, nginx holds events back until its buffer is full.
        ("x-accel-buffering", "no"),
    ];
    (headers, Body::from_stream(frames.map(|frame| Ok::<Bytes, Infallible>(frame.into())))).into_response()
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
    let headers = response.headers_mut();
    headers.insert(CACHE_CONTROL, HeaderValue::from_static("private, no-cache"));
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
