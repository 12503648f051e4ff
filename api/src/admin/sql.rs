//! `POST /query/reindex`.

use axum::extract::State;

use super::context::AdminContext;
use crate::http::envelope;
use crate::http::error::{ApiResult, ErrorKind};

pub(super) async fn reindex(State(admin): State<AdminContext>) -> ApiResult {
    let source = admin.shared.api.sql.as_ref().ok_or(ErrorKind::SqlDisabled)?;
    Ok(envelope::data(source.reindex().await?, None))
}
