//! `POST /private/purge`.

use axum::extract::State;

use super::context::AdminContext;
use super::services::AdminError;
use crate::http::envelope;
use crate::http::error::ApiResult;

pub(super) async fn purge(State(admin): State<AdminContext>) -> ApiResult {
    let no_store = || AdminError::Conflict("this node has no private store".to_owned());
    let store = admin.shared.api.private.as_ref().ok_or_else(no_store)?;
    Ok(envelope::data(store.purge().await?, None))
}
