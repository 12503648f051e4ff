//! `/openapi.json`: the OpenAPI description of this interface.

use std::sync::LazyLock;

use axum::http::StatusCode;
use axum::response::Response;
use serde_json::Value;

use crate::{json, openapi};

static DOCUMENT: LazyLock<Value> = LazyLock::new(openapi::document);

/// `GET /openapi.json`.
pub(crate) async fn openapi() -> Response {
    json::response(StatusCode::OK, &*DOCUMENT)
}
