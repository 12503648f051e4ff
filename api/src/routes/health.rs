//! `/healthz` and `/readyz`: probes for orchestrators and load balancers.

use std::sync::Arc;

use axum::extract::State;
use axum::http::StatusCode;
use axum::response::Response;
use serde::Serialize;

use crate::error::{ApiError, ApiResult};
use crate::json;
use crate::shared::ApiContext;

/// `GET /healthz`: 200 as long as the process responds.
pub(crate) async fn alive() -> Response {
    json::response(StatusCode::OK, &ReadinessShape { status: "ok" })
}

/// `GET /readyz`: 200 if a write to this node can be committed, otherwise 503 with the reason. Reads work in both cases.
pub(crate) async fn ready(State(shared): State<Arc<ApiContext>>) -> ApiResult {
    match shared.api.status.status().not_ready() {
        None => Ok(json::response(StatusCode::OK, &ReadinessShape { status: "ready" })),
        Some(reason) => Err(ApiError::not_ready(reason)),
    }
}

#[derive(Serialize)]
struct ReadinessShape {
    status: &'static str,
}
