//! `/openapi.json`: the OpenAPI description of this interface.

use std::sync::OnceLock;

use axum::http::StatusCode;
use axum::response::Response;
use serde_json::Value;

use crate::http::json;
use crate::openapi;
use crate::route_types::Route;

static DOCUMENT: OnceLock<Value> = OnceLock::new();

/// `GET /openapi.json`.
pub(crate) async fn openapi(routes: &[Route]) -> Response {
    json::response(StatusCode::OK, DOCUMENT.get_or_init(|| openapi::document(routes)))
}
