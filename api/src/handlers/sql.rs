//! `/query`: SQL on containers.

use std::sync::Arc;

use axum::extract::{Request, State};
use axum::http::header::ACCEPT;
use axum::response::IntoResponse as _;
use dgt_api_types::{SqlRequest, UNREADABLE_ROWS_HEADER, run_headers};

use crate::body;
use crate::http::audit::AuditNote;
use crate::http::call::Call;
use crate::http::claimant::Claimant;
use crate::http::error::{ApiError, ApiResult, ErrorKind};
use crate::http::private::{asks_for_private, check_complete};
use crate::node::sql::{SqlError, SqlFormat};
use crate::reading::access::PrivateAccess;
use crate::reading::shared::ApiContext;

/// `POST /query`.
pub(crate) async fn select(State(shared): State<Arc<ApiContext>>, request: Request) -> ApiResult {
    let (parts, body) = request.into_parts();
    let call = Call::of(&parts);
    let private =
        asks_for_private(&call.query).then(|| PrivateAccess::of(&shared.api, &call)).transpose()?.is_some();
    let source = shared.api.sql.as_ref().ok_or(ErrorKind::SqlDisabled)?;
    let body = body::read_up_to(&shared, &parts.headers, body, shared.limits.sql_bytes).await?;
    let request =
        parse(&body.bytes).map_err(|reason| ApiError::with_reason(ErrorKind::SqlInvalid, reason))?;
    // The text of a private query may have private values.
    if !private {
        AuditNote::of(&parts.extensions).sql(&request.sql);
    }
    let accept = parts.headers.get(ACCEPT).and_then(|accept| accept.to_str().ok()).unwrap_or_default();
    let (format, media) = match accept.to_ascii_lowercase().starts_with("text/csv") {
        true => (SqlFormat::Csv, "text/csv; charset=utf-8"),
        false => (SqlFormat::Json, "application/json"),
    };
    let claimant = Claimant::of(&parts.extensions);
    let answer = match source
        .select(claimant, request, format, call.scope.clone(), shared.api.reader.head().height)
        .await
    {
        Err(SqlError::Unavailable(reason)) if reason.contains("the member ") => {
            let named = Arc::clone(&shared).heavy(move |shared| with_member_names(shared, reason)).await?;
            return Err(SqlError::Unavailable(named).into());
        }
        answer => answer?,
    };
    check_complete(&call.query, answer.unreadable_rows.unwrap_or(0))?;
    let unreadable = answer.unreadable_rows.map(|rows| [(UNREADABLE_ROWS_HEADER, rows.to_string())]);
    let content = [("content-type", media), ("x-content-type-options", "nosniff")];
    let block =
        [(run_headers::HEIGHT, answer.height.to_string()), (run_headers::HEAD, answer.head.to_string())];
    Ok((content, block, unreadable, answer.body).into_response())
}

/// The SQL file knows members only by their ids.
fn with_member_names(shared: &ApiContext, reason: String) -> ApiResult<String> {
    let names = shared.members.at_head(&shared.api.reader)?;
    Ok(names.iter().fold(reason, |reason, (id, name)| reason.replace(&id.to_string(), name)))
}

/// Parses a body that is either JSON or plain SQL. SQL never begins with a brace, so the content type is not needed,
/// and a plain `curl -d` works for both forms.
fn parse(body: &[u8]) -> Result<SqlRequest, String> {
    let text = str::from_utf8(body).map_err(|_| "the body is not UTF-8")?.trim_start_matches('\u{feff}');
    match text.trim_start().starts_with('{') {
        true => serde_json::from_str(text).map_err(|error| error.to_string()),
        false => Ok(SqlRequest { sql: text.to_owned(), parameters: Vec::new() }),
    }
}
