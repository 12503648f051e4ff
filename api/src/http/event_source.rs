//! Keeps an `EventSource` trying while a port cannot serve it.
//!
//! An `EventSource` gives up for good at any status but 200, and reconnects with its last id when a stream ends. So it
//! gets a temporary refusal as a stream that ends at once. Other clients get the status, by which they choose another
//! node.

use axum::body::{Body, to_bytes};
use axum::extract::Request;
use axum::http::header::{ACCEPT, ACCEPT_ENCODING, CACHE_CONTROL, CONTENT_LENGTH, CONTENT_TYPE, RETRY_AFTER};
use axum::http::{HeaderMap, HeaderName, HeaderValue, Method, StatusCode};
use axum::middleware::Next;
use axum::response::Response;
use dgt_api_types::Position;

use super::envelope::EVENT_STREAM;

/// More than any refusal has.
const REFUSAL_BYTES: usize = 64 * 1024;

/// This layer is outside the audit log and the metrics, so that those record the refusal's own status.
pub(super) async fn keep_reconnecting(mut request: Request, next: Next) -> Response {
    if request.method() != Method::GET || !is_event_source(request.headers()) {
        return next.run(request).await;
    }
    // A refusal is quoted below, and a stream is never compressed anyway.
    request.headers_mut().remove(ACCEPT_ENCODING);
    let response = next.run(request).await;
    if !matches!(response.status(), StatusCode::SERVICE_UNAVAILABLE | StatusCode::TOO_MANY_REQUESTS) {
        return response;
    }
    let (mut head, refusal) = response.into_parts();
    let refusal = to_bytes(refusal, REFUSAL_BYTES).await.unwrap_or_default();
    // There is no empty line, at which a strict parser would forget its last id.
    let mut comments = format!(": {}\n", head.status);
    for line in String::from_utf8_lossy(&refusal).lines() {
        comments.extend([": ", line, "\n"]);
    }
    head.status = StatusCode::OK;
    head.headers.insert(CONTENT_TYPE, HeaderValue::from_static(EVENT_STREAM));
    head.headers.remove(CONTENT_LENGTH);
    head.headers.remove(RETRY_AFTER);
    Response::from_parts(head, Body::from(comments))
}

/// The standard makes an `EventSource` send these two headers. A gateway sends them too when it relays a stream, but it
/// also names its network in a header, which a browser cannot.
fn is_event_source(headers: &HeaderMap) -> bool {
    let has = |name: HeaderName, value: &str| {
        headers.get_all(name).iter().any(|sent| sent.as_bytes() == value.as_bytes())
    };
    has(ACCEPT, "text/event-stream")
        && has(CACHE_CONTROL, "no-cache")
        && !headers.contains_key(Position::NETWORK_HEADER)
}
