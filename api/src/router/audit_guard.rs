//! Applies [`crate::http::full_log`] to the requests of the REST interface.

use std::sync::Arc;

use axum::extract::{Request, State};
use axum::http::Uri;
use axum::http::header::CONNECTION;
use axum::middleware::Next;
use axum::response::{IntoResponse as _, Response};
use ledger_types::{identity, setting, user};
use txfamilies::member;

use crate::http::audit::{AuditNote, AuditSink};
use crate::http::full_log::screen;
use crate::http::query::Query;
use crate::route_table::audit_category;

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

/// This layer must be inside the layer that observes requests.
pub(super) async fn guard(State(sink): State<Arc<dyn AuditSink>>, request: Request, next: Next) -> Response {
    if sink.is_full()
        && let Some(category) = audit_category(&request)
        && sink.is_enabled(category)
        && let Err(error) = screen(&AuditNote::of(request.extensions()), category, is_lookup(request.uri()))
    {
        // The body stays unread, so the connection cannot take another request.
        return ([(CONNECTION, "close")], error).into_response();
    }
    next.run(request).await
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
