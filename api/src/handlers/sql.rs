//! `/query`: SQL on containers.

use std::sync::Arc;

use axum::extract::{Request, State};
use axum::http::header::{ACCEPT, CONTENT_TYPE};
use axum::response::IntoResponse as _;
use bytes::Bytes;
use dgt_api_types::{SqlRequest, UNREADABLE_ROWS_HEADER, run_headers};
use ledger::Reader;
use ledger::reader::ReadError;
use ledger_types::receipt::Receipt;
use ledger_types::{Address, PublicKey};

use crate::body;
use crate::http::audit::AuditNote;
use crate::http::call::Call;
use crate::http::claimant::Claimant;
use crate::http::error::{ApiError, ApiResult, ErrorKind};
use crate::http::private::asks_for_private;
use crate::node::sql::{SqlError, SqlFormat};
use crate::reading::access::PrivateAccess;
use crate::reading::committed::block_at;
use crate::reading::shared::ApiContext;

/// `POST /query`.
pub(crate) async fn select(State(shared): State<Arc<ApiContext>>, request: Request) -> ApiResult {
    let (parts, body) = request.into_parts();
    let call = Call::of(&parts);
    let private =
        asks_for_private(&call.query).then(|| PrivateAccess::of(&shared.api, &call)).transpose()?.is_some();
    let source = shared.api.sql.as_ref().ok_or(ErrorKind::SqlDisabled)?;
    let body = body::read_up_to(&shared, &parts.headers, body, shared.limits.sql_bytes).await?;
    let content_type = parts.headers.get(CONTENT_TYPE);
    let is_form = content_type.is_some_and(|media| media == "application/x-www-form-urlencoded");
    let mut request =
        parse(&body.bytes, is_form).map_err(|reason| ApiError::with_reason(ErrorKind::SqlInvalid, reason))?;
    if let Some(types) = call.query.get("types").filter(|types| !types.is_empty()) {
        if !request.types.is_empty() {
            let reason = "give the parameters' types in the body or in the URL, but not in both";
            return Err(ApiError::with_reason(ErrorKind::SqlInvalid, reason));
        }
        let named = |name: &str| if name.is_empty() { None } else { Some(name.to_owned()) };
        request.types = types.split(',').map(named).collect();
    }
    // The text of a private query may have private values.
    if !private {
        AuditNote::of(&parts.extensions).sql(&request.sql);
    }
    let accept = parts.headers.get(ACCEPT).and_then(|accept| accept.to_str().ok()).unwrap_or_default();
    let (format, media) = match accept.to_ascii_lowercase().starts_with("text/csv") {
        true => (SqlFormat::Csv, "text/csv; charset=utf-8"),
        false => (SqlFormat::Json, "application/json; charset=utf-8"),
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
    // Unlike a list of rows, a sum does not show that values are missing.
    let accepts_gaps = call.query.get("complete").is_some_and(|value| value.eq_ignore_ascii_case("false"));
    if !accepts_gaps && let Some((address, row)) = answer.first_unreadable {
        let (rows, height) = (answer.unreadable_rows.unwrap_or(1), answer.height);
        // The node may have pruned the block.
        let writer = Arc::clone(&shared)
            .heavy(move |shared| Ok(writer_of(&shared.api.reader, &address, height)?))
            .await;
        let by = match writer {
            Ok(Some(key)) => format!(", written by {key}"),
            Ok(None) | Err(_) => String::new(),
        };
        let reason =
            format_args!("{rows}. The first is {row}{by}. With complete=false, the values count as NULL");
        return Err(ApiError::with_reason(ErrorKind::ResultIncomplete, reason));
    }
    let unreadable = answer.unreadable_rows.map(|rows| [(UNREADABLE_ROWS_HEADER, rows.to_string())]);
    let content = [("content-type", media), ("x-content-type-options", "nosniff")];
    let block =
        [(run_headers::HEIGHT, answer.height.to_string()), (run_headers::HEAD, answer.head.to_string())];
    Ok((content, block, unreadable, answer.body).into_response())
}

/// The signer of the last transaction up to this height that wrote to the address.
fn writer_of(reader: &Reader, address: &Address, height: u64) -> Result<Option<PublicKey>, ReadError> {
    let Some(revision) = reader.revision(address, height)? else { return Ok(None) };
    let mut last_write = None;
    reader.for_each_receipt(revision.height, |encoded| {
        if let Ok(receipt) = Receipt::decode(Bytes::copy_from_slice(encoded))
            && receipt.state_changes.iter().any(|change| change.address == *address)
        {
            last_write = Some(receipt.transaction);
        }
        Ok::<_, ReadError>(())
    })?;
    let block = block_at(reader, revision.height)?;
    let mut transactions = block.batches().flat_map(|batch| &batch.transactions);
    let found = transactions.find(|transaction| Some(transaction.id) == last_write);
    Ok(found.map(|transaction| transaction.signer))
}

/// The SQL file knows members only by their ids.
fn with_member_names(shared: &ApiContext, reason: String) -> ApiResult<String> {
    let names = shared.members.at_head(&shared.api.reader)?;
    Ok(names.iter().fold(reason, |reason, (id, name)| reason.replace(&id.to_string(), name)))
}

/// Parses a body that is either JSON or plain SQL. SQL never begins with a brace, so the content type is not needed,
/// and a plain `curl -d` works for both forms.
fn parse(body: &[u8], is_form: bool) -> Result<SqlRequest, String> {
    let text = str::from_utf8(body).map_err(|_| "the body is not UTF-8")?.trim_start_matches('\u{feff}');
    if text.trim_start().starts_with('{') {
        return serde_json::from_str(text).map_err(|error| error.to_string());
    }
    if is_form && is_one_line_with_comment(text) {
        let reason = "a `--` comment hides the rest of the body, which has no line break. `curl -d @FILE` removes a \
                      file's line breaks, so use `--data-binary @FILE`, or end the comment with a line break";
        return Err(reason.to_owned());
    }
    Ok(SqlRequest { sql: text.to_owned(), parameters: Vec::new(), types: Vec::new() })
}

fn is_one_line_with_comment(sql: &str) -> bool {
    let mut outside_quotes = sql.split('\'').step_by(2);
    !sql.contains('\n') && outside_quotes.any(|part| part.contains("--"))
}
