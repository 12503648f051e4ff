//! `/operators`: lists, adds and removes operators.

use axum::extract::{Path, Request, State};
use dgt_api_types::{OperatorAccount, OperatorToken};

use super::context::{AdminContext, invalid};
use crate::http::audit::AuditNote;
use crate::http::envelope;
use crate::http::error::ApiResult;

/// `GET /operators`.
pub(super) async fn list(State(admin): State<AdminContext>) -> ApiResult {
    Ok(envelope::data(admin.call(|node| node.operators.list()).await?, None))
}

/// `POST /operators`. The response has the only copy of the token.
pub(super) async fn add(State(admin): State<AdminContext>, request: Request) -> ApiResult {
    let note = AuditNote::of(request.extensions());
    let account: OperatorAccount = admin.read_json(request).await?;
    note.detail(&format!("{}, role {}", account.name, account.role));
    let token = admin.call(|node| node.operators.add(account)).await?;
    Ok(envelope::data(OperatorToken { token }, None))
}

/// `DELETE /operators/{name}`.
pub(super) async fn remove(State(admin): State<AdminContext>, Path(name): Path<String>) -> ApiResult {
    let name = name.parse().map_err(invalid)?;
    admin.call(move |node| node.operators.remove(&name)).await?;
    Ok(envelope::data((), None))
}
