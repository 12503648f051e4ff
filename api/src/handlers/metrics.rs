//! `/metrics`, and the middleware that counts requests.

use std::sync::Arc;

use axum::extract::{Request, State};
use axum::http::header::{CONTENT_TYPE, HeaderValue};
use axum::middleware::Next;
use axum::response::{IntoResponse as _, Response};

use crate::metrics::usage;
use crate::reading::members::shown_member;
use crate::reading::shared::ApiContext;

/// `GET /metrics`, in the OpenMetrics text format.
pub(crate) async fn scrape(State(shared): State<Arc<ApiContext>>) -> Response {
    let content_type = "application/openmetrics-text; version=1.0.0; charset=utf-8";
    let api = &shared.api;
    let query_height = api.sql.as_ref().and_then(|sql| sql.height());
    let private = api.private.as_ref().map(|store| store.state()).unwrap_or_default();
    // A damaged state must not hide the metrics that report the damage. Members then appear under their ids.
    let names = shared.members.at_head(&api.reader).unwrap_or_default();
    let usage = usage::read(api.usage.as_ref(), &|id| shown_member(&names, id));
    let text = api.metrics.encode(
        &api.reader,
        query_height,
        &private,
        &api.description,
        api.status.as_ref(),
        &usage,
    );
    ([(CONTENT_TYPE, HeaderValue::from_static(content_type))], text).into_response()
}

/// Records a request in the metrics once its response is ready.
pub(crate) async fn count(State(shared): State<Arc<ApiContext>>, request: Request, next: Next) -> Response {
    shared.api.metrics.requests.count(request, next).await
}
