//! `/healthz`, `/readyz` and `/metrics`, as a node has them.

use std::sync::Arc;

use api::gateway::json_response;
use axum::extract::State;
use axum::http::StatusCode;
use axum::http::header::CONTENT_TYPE;
use axum::response::{IntoResponse as _, Response};
use dgt_client::api::Health;

use super::shared::Shared;
use crate::error::GatewayError;

/// `GET /healthz`: 200 as long as the process responds.
pub(super) async fn alive() -> Response {
    json_response(StatusCode::OK, &Health { status: "ok".to_owned() })
}

/// `GET /readyz`: 200 if a write can be committed. The reasons name no node, because anybody can read them.
pub(super) async fn ready(State(shared): State<Arc<Shared>>) -> Result<Response, GatewayError> {
    if !shared.directory.is_valid() {
        return Err(GatewayError::NotReady("its settings are invalid; see its log"));
    }
    if !shared.readiness.has_ready_node() {
        return Err(GatewayError::NotReady("none of its nodes is ready; see its log"));
    }
    Ok(json_response(StatusCode::OK, &Health { status: "ready".to_owned() }))
}

/// `GET /metrics`.
pub(super) async fn metrics(State(shared): State<Arc<Shared>>) -> Response {
    let content_type = "application/openmetrics-text; version=1.0.0; charset=utf-8";
    ([(CONTENT_TYPE, content_type)], shared.metrics.encode()).into_response()
}
