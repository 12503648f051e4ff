//! Refuses audited requests while the audit log is full, so that a stalled disk cannot hide who has read what.
//!
//! Health checks and the admin port never come here. Governance and stops pass, with the lookups that their commands
//! make, because a node's disk must not keep a member from ending a fraud.

use axum::extract::Request;
use axum::http::Uri;
use ledger_types::identity::{self, is_governance_under};
use ledger_types::{Batch, Protocol, setting, user};
use txfamilies::member;

use super::audit::{AuditCategory, AuditNote, AuditSink};
use super::error::{ApiError, ApiResult, ErrorKind};
use super::query::Query;
use crate::stops::only_stops_orders;

/// The reason in a refusal.
pub const LOG_IS_FULL: &str = "its audit log is full, so it cannot record this request";

/// How the paths begin that commands read to govern or to stop a payment.
const LOOKUPS: [&str; 11] = [
    "/batch_statuses",
    "/dag",
    "/dec/",
    "/names",
    "/network",
    "/outcomes",
    "/receipts",
    "/signer",
    "/state/",
    "/status",
    "/topology",
];

/// The parts of the state that commands list to govern. A list of any other part could be an export.
const LISTED: [&str; 4] = [identity::NAMESPACE, member::NAMESPACE, setting::NAMESPACE, user::NAMESPACE];

/// Fails if the log is full and the request must not pass. A write is only marked, for [`check_write`].
pub fn screen_request(
    sink: &dyn AuditSink,
    category_of: fn(&Request) -> Option<AuditCategory>,
    request: &Request,
) -> Result<(), ApiError> {
    if sink.is_full()
        && let Some(category) = category_of(request)
        && sink.is_enabled(category)
    {
        return screen(&AuditNote::of(request.extensions()), category, is_lookup(request.uri()));
    }
    Ok(())
}

fn is_lookup(uri: &Uri) -> bool {
    let path = uri.path();
    if path == "/state" {
        let query = Query::of(uri);
        let prefix = query.get("address").unwrap_or_default();
        return LISTED.iter().any(|namespace| prefix.starts_with(namespace));
    }
    let is_record_of_payments = path.ends_with("/history") || path.ends_with("/statement");
    !is_record_of_payments && LOOKUPS.iter().any(|start| path.starts_with(start))
}

/// Decides on an audited request that has found the log full. A write is left to [`check_batches`].
pub(crate) fn screen(note: &AuditNote, category: AuditCategory, is_lookup: bool) -> ApiResult<()> {
    match category {
        AuditCategory::Write => note.mark_log_full(),
        AuditCategory::Query if is_lookup => {}
        _ => return Err(refusal(note)),
    }
    Ok(())
}

/// Fails if the request has found the log full, unless all its batches are governance or stops.
pub(crate) fn check_batches(note: &AuditNote, batches: &[Batch]) -> ApiResult<()> {
    let is_urgent = |batch: &Batch| is_governance(batch) || only_stops_orders(batch);
    if note.is_log_full() && !batches.iter().all(is_urgent) {
        return Err(refusal(note));
    }
    Ok(())
}

/// Fails if the request has found the log full. It is for a write that is neither governance nor a stop.
pub fn check_write(note: &AuditNote) -> Result<(), ApiError> {
    if note.is_log_full() { Err(refusal(note)) } else { Ok(()) }
}

fn is_governance(batch: &Batch) -> bool {
    let mut headers = batch.transactions.iter().map(|transaction| &transaction.header);
    headers.all(|header| is_governance_under(Protocol::NEWEST, &header.family_name, &header.family_version))
}

fn refusal(note: &AuditNote) -> ApiError {
    // Lines of refusals would take the room that is left for the requests that have passed.
    note.omit();
    crate::rationed!(
        error,
        "the audit log is full, so audited requests are refused; check its disk or its reader"
    );
    ApiError::with_reason(ErrorKind::NodeNotReady, LOG_IS_FULL)
}
