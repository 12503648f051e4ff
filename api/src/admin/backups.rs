//! `/backups`: lists, creates, serves and deletes backup sets.

use axum::extract::{Path, Query, Request, State};
use axum::http::Uri;
use axum::response::{IntoResponse as _, Response};
use dgt_api_types::BackupRequest;
use serde::Deserialize;
use tokio::sync::oneshot;

use super::context::{AdminContext, invalid};
use super::services::BackupOptions;
use crate::http::audit::AuditNote;
use crate::http::envelope;
use crate::http::error::ApiResult;

/// A file is sent in parts, so that each request has a limit on its time and memory.
const PART_BYTES: u64 = 4 << 20;

#[derive(Deserialize)]
struct PartRequest {
    #[serde(default)]
    offset: u64,
}

#[derive(Deserialize)]
struct DeleteRequest {
    #[serde(default)]
    arrived: bool,
}

/// `GET /backups`.
pub(super) async fn list(State(admin): State<AdminContext>) -> ApiResult {
    let (sets, unreadable) =
        admin.call(|node| Ok((node.backups.list()?, node.backups.unreadable()?))).await?;
    if unreadable.is_empty() {
        return Ok(envelope::data(sets, None));
    }
    Ok(envelope::ok(&serde_json::json!({ "data": sets, "unreadable": unreadable })))
}

/// `GET /backup_progress`.
pub(super) async fn progress(State(admin): State<AdminContext>) -> Response {
    envelope::data(admin.services.backups.progress(), None)
}

/// `POST /backups`. Responds only when the backup has finished, so that the HTTP status shows whether it succeeded.
pub(super) async fn create(State(admin): State<AdminContext>, request: Request) -> ApiResult {
    let note = AuditNote::of(request.extensions());
    let Query(options) = Query::try_from_uri(request.uri()).map_err(invalid)?;
    let request: BackupRequest = admin.read_json(request).await?;
    check_options(&request, &options)?;
    let keep = request.keep.map(|keep| format!(", keep {keep}")).unwrap_or_default();
    let since = request.since.as_ref().map(|base| format!(", since {base}")).unwrap_or_default();
    let detail = format!("{}{since}{keep}", request.name);
    note.detail(&detail);
    // If the client disconnects or the node stops, this future is dropped. That closes the channel, which cancels the
    // backup.
    let (client, _waiting) = oneshot::channel::<()>();
    let created =
        admin.call(move |node| node.backups.create(&request, options, &|| client.is_closed())).await?;
    let deleted = created.deleted.iter().filter_map(|folder| folder.rsplit('/').next());
    note.detail(&deleted.fold(detail, |detail, name| format!("{detail}, deleted {name}")));
    Ok(envelope::data(created, None))
}

fn check_options(request: &BackupRequest, options: &BackupOptions) -> ApiResult<()> {
    let bases = [request.since.is_some(), options.after.is_some(), options.full_every.is_some()];
    if bases.into_iter().filter(|is_given| *is_given).count() > 1 {
        return Err(invalid("only one of `since`, `after` and `full_every` may be given"));
    }
    if options.after.is_some() != options.network.is_some() {
        return Err(invalid("`after` and `network` must be given together"));
    }
    if options.after.is_some() && request.keep.is_some() {
        return Err(invalid(
            "`keep` cannot be combined with `after`, which leaves no complete backup on the node",
        ));
    }
    Ok(())
}

/// `GET /backups/{name}/{file}`.
pub(super) async fn part(
    State(admin): State<AdminContext>,
    Path((name, file)): Path<(String, String)>,
    uri: Uri,
) -> ApiResult {
    let (name, file) = (name.parse().map_err(invalid)?, file.parse().map_err(invalid)?);
    let Query(PartRequest { offset }) = Query::try_from_uri(&uri).map_err(invalid)?;
    let part = admin.call(move |node| node.backups.read(&name, &file, offset, PART_BYTES)).await?;
    Ok(part.into_response())
}

/// `DELETE /backups/{name}`.
pub(super) async fn delete(
    State(admin): State<AdminContext>,
    Path(name): Path<String>,
    uri: Uri,
) -> ApiResult {
    let name = name.parse().map_err(invalid)?;
    let Query(DeleteRequest { arrived }) = Query::try_from_uri(&uri).map_err(invalid)?;
    admin.call(move |node| node.backups.delete(&name, arrived)).await?;
    Ok(envelope::data((), None))
}
