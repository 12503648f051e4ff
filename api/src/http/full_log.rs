//! Refuses audited requests while the audit log is full, so that a stalled disk cannot hide who has read what.
//!
//! Health checks and the admin port never come here. Governance and stops pass, with the lookups that their commands
//! make, because a node's disk must not keep a member from ending a fraud.

use ledger_types::identity::is_governance_under;
use ledger_types::{Batch, Protocol};

use super::audit::{AuditCategory, AuditNote};
use super::error::{ApiError, ApiResult, ErrorKind};
use crate::stops::only_stops_orders;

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
    ApiError::with_reason(ErrorKind::NodeNotReady, "its audit log is full, so it cannot record this request")
}
