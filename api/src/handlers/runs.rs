//! `/runs/{height}`: final blocks with their receipts, for replicas and archives.

use std::pin::pin;
use std::sync::Arc;

use axum::Extension;
use axum::extract::State;
use axum::http::StatusCode;
use axum::response::{AppendHeaders, IntoResponse as _};
use dgt_api_types::run_headers;
use tokio::time::{Instant, timeout_at};

use crate::http::call::Call;
use crate::http::closing::Closing;
use crate::http::error::{ApiError, ApiResult, ErrorKind};
use crate::node::runs::RunError;
use crate::reading::shared::{ApiContext, ApiState};

/// `GET /runs/{height}?wait=`.
pub(crate) async fn fetch(
    State(shared): State<Arc<ApiContext>>,
    Extension(mut closing): Extension<Closing>,
    call: Call,
) -> ApiResult {
    let api = &shared.api;
    let height: u64 =
        call.last_segment().parse().map_err(|_| ApiError::invalid_height(call.last_segment()))?;
    let deadline = Instant::now() + call.query.wait(&shared.limits).unwrap_or_default();
    let mut head = api.head.clone();
    let mut hurried = pin!(call.hurried());
    loop {
        // Mark the head as seen before the lookup, so that a head published during the lookup wakes the request.
        head.mark_unchanged();
        if height <= api.reader.head().height
            && let Some(run) = api.runs.run(height).await.map_err(refusal)?
        {
            return Ok((headers(api), run).into_response());
        }
        let has_new_head = tokio::select! {
            changed = timeout_at(deadline, head.changed()) => matches!(changed, Ok(Ok(()))),
            () = closing.begun() => false,
            () = &mut hurried => false,
        };
        if !has_new_head {
            return Ok((StatusCode::NO_CONTENT, headers(api)).into_response());
        }
    }
}

fn headers(api: &ApiState) -> AppendHeaders<Vec<(&'static str, String)>> {
    // Read the status before the head. Otherwise a commit in between could pair an old head with a newer status, and
    // make that head seem current.
    let status = api.status.status();
    let head = api.reader.head();
    let is_current = status.is_quorum_heard && status.lag(head.height) == 0 && status.fault().is_none();
    let behind_ms = status.following.map(|following| following.behind_ms).or(is_current.then_some(0));
    let mut headers =
        vec![(run_headers::HEIGHT, head.height.to_string()), (run_headers::HEAD, head.id.to_string())];
    headers.extend(behind_ms.map(|ms| (run_headers::BEHIND_MS, ms.to_string())));
    AppendHeaders(headers)
}

fn refusal(error: RunError) -> ApiError {
    match error {
        RunError::Busy => ErrorKind::Busy.into(),
        RunError::TooLarge => ErrorKind::RunTooLarge.into(),
        RunError::Read(error) => error.into(),
    }
}
