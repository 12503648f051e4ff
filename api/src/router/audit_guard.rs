//! Applies [`crate::http::full_log`] to the requests of the REST interface.

use std::sync::Arc;

use axum::extract::{Request, State};
use axum::http::header::CONNECTION;
use axum::middleware::Next;
use axum::response::{IntoResponse as _, Response};

use crate::http::audit::AuditSink;
use crate::http::full_log::screen_request;
use crate::route_table::audit_category;

/// This layer must be inside the layer that observes requests.
pub(super) async fn guard(State(sink): State<Arc<dyn AuditSink>>, request: Request, next: Next) -> Response {
    if let Err(error) = screen_request(sink.as_ref(), audit_category, &request) {
        // The body stays unread, so the connection cannot take another request.
        return ([(CONNECTION, "close")], error).into_response();
    }
    next.run(request).await
}
