//! The envelope of successful responses.

use std::fmt::Display;

use axum::http::StatusCode;
use axum::http::header::{CACHE_CONTROL, ETAG, HeaderValue, VARY};
use axum::response::{IntoResponse, Response};
use ledger_types::BlockId;
use serde::Serialize;

use crate::call::Call;
use crate::json;
use crate::link::FORWARDED;

/// A response's data and metadata. Absent fields are omitted.
#[derive(Serialize)]
pub(crate) struct Envelope<T> {
    #[serde(skip_serializing_if = "Option::is_none")]
    data: Option<T>,
    #[serde(skip_serializing_if = "Option::is_none")]
    head: Option<BlockId>,
    #[serde(skip_serializing_if = "Option::is_none")]
    link: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    oldest_state: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    paging: Option<Paging>,
    #[serde(skip_serializing_if = "Option::is_none")]
    truncated: Option<bool>,
}

/// The `paging` object: the `start` and `limit` that the client requested, and a link to the next page if there is one.
#[derive(Debug, Serialize)]
pub(crate) struct Paging {
    pub(crate) limit: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) next: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) next_position: Option<String>,
    pub(crate) start: Option<String>,
}

impl<T: Serialize> Envelope<T> {
    pub(crate) fn data(data: T) -> Self {
        Self { data: Some(data), head: None, link: None, oldest_state: None, paging: None, truncated: None }
    }

    /// Adds the response's self link.
    pub(crate) fn link(self, link: String) -> Self {
        Self { link: Some(link), ..self }
    }

    pub(crate) fn optional_link(self, link: Option<String>) -> Self {
        Self { link, ..self }
    }

    /// Adds the id of the block that the response is pinned to.
    pub(crate) fn head(self, head: BlockId) -> Self {
        Self { head: Some(head), ..self }
    }

    /// Adds a field that gives the lowest height whose state is still kept.
    pub(crate) fn oldest_state(self, height: u64) -> Self {
        Self { oldest_state: Some(height.to_string()), ..self }
    }

    pub(crate) fn paging(self, paging: Paging) -> Self {
        Self { paging: Some(paging), ..self }
    }

    /// Says whether items may be missing from a list that has no pages.
    pub(crate) fn truncated(self, is_truncated: bool) -> Self {
        Self { truncated: Some(is_truncated), ..self }
    }

    /// A response with status 200.
    pub(crate) fn ok(&self) -> Response {
        json::response(StatusCode::OK, self)
    }

    /// The response to a request for an item by its id: 304 if the client has cached the item, otherwise 200. The item
    /// never changes, but a rollback may remove it, so clients must revalidate their copy each time. Shared caches must
    /// not store the response, because its `link` field depends on the request's headers.
    pub(crate) fn ok_unless_known(&self, call: &Call, id: &impl Display) -> Response {
        // The ETag includes the node's version, because another version may return more fields.
        let tag = format!("W/\"{}-{id}\"", env!("CARGO_PKG_VERSION"));
        let mut response = match call.knows(&tag) {
            true => StatusCode::NOT_MODIFIED.into_response(),
            false => self.ok(),
        };
        let headers = response.headers_mut();
        headers.insert(CACHE_CONTROL, HeaderValue::from_static("private, no-cache"));
        headers.insert(VARY, HeaderValue::from_static(FORWARDED));
        headers.extend(HeaderValue::try_from(tag).map(|tag| (ETAG, tag)));
        response
    }
}

/// The response to an accepted submission: 202, with a link to the statuses of the batches.
pub(crate) fn accepted(link: String) -> Response {
    let envelope = Envelope::<()> {
        data: None,
        head: None,
        link: Some(link),
        oldest_state: None,
        paging: None,
        truncated: None,
    };
    json::response(StatusCode::ACCEPTED, &envelope)
}
