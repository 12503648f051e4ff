//! Refers a client that tries to write JSON to the gateway. The statuses and error codes stay those of Sawtooth.

use axum::http::header::CONTENT_TYPE;
use axum::http::{HeaderMap, Method, StatusCode, Uri};
use axum::response::{IntoResponse as _, Response};

use crate::http::error::{self, ApiError, ErrorKind};

const USE_THE_GATEWAY: &str = "A node accepts only signed batches in protobuf. To write rows, call contracts or pay \
                               with JSON, run `dgt gateway`, and send PUT /writes or PUT /orders to the gateway.";

/// The response to a method that a route does not support.
pub(crate) async fn not_allowed(method: Method, uri: Uri, headers: HeaderMap) -> Response {
    with_advice(error::not_allowed().await, &method, &uri, &headers)
}

/// Extends the plain text of a 404 or 405 if the request was probably meant for the gateway.
pub(super) fn with_advice(
    (status, text): (StatusCode, &'static str),
    method: &Method,
    uri: &Uri,
    headers: &HeaderMap,
) -> Response {
    let is_for_gateway = match uri.path().split('/').nth(1) {
        Some("orders" | "writes") => true,
        Some("containers") => !method.is_safe(),
        _ => !method.is_safe() && is_json(headers),
    };
    if is_for_gateway {
        (status, format!("{text}. {USE_THE_GATEWAY}")).into_response()
    } else {
        (status, text).into_response()
    }
}

/// Error 42, for a submission that is not protobuf.
pub(super) fn wrong_content_type(headers: &HeaderMap) -> ApiError {
    let advice = if is_json(headers) { format!(" {USE_THE_GATEWAY}") } else { String::new() };
    ApiError::with_reason(ErrorKind::SubmissionWrongContentType, advice)
}

fn is_json(headers: &HeaderMap) -> bool {
    let media_type = headers.get(CONTENT_TYPE).and_then(|value| value.to_str().ok()?.split(';').next());
    media_type.is_some_and(|media_type| media_type.trim().eq_ignore_ascii_case("application/json"))
}
