//! `/log`: the log filter.

use axum::extract::{Request, State};
use axum::response::Response;
use dgt_api_types::LogFilter;

use super::context::AdminContext;
use crate::body;
use crate::http::audit::AuditNote;
use crate::http::envelope;
use crate::http::error::{ApiError, ApiResult};

/// `GET /log`.
pub(super) async fn show(State(admin): State<AdminContext>) -> Response {
    envelope::data(LogFilter { filter: admin.services.levels.filter() }, None)
}

/// `PUT /log`, with the filter as plain text.
pub(super) async fn replace(State(admin): State<AdminContext>, request: Request) -> ApiResult {
    let (parts, body) = request.into_parts();
    let body = body::read(&admin.shared, &parts.headers, body).await?;
    let text =
        std::str::from_utf8(&body.bytes).map_err(|error| ApiError::invalid_filter(&error.to_string()))?;
    admin.services.levels.set_filter(text.trim()).map_err(|reason| ApiError::invalid_filter(&reason))?;
    AuditNote::of(&parts.extensions).detail(text.trim());
    Ok(show(State(admin)).await)
}
