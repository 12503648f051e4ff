//! Tells private requests from others, for the login, the audit log and the handlers alike.

use axum::http::Uri;

use crate::query::Query;

/// The login marks a request with this once its token has shown the right to private values.
#[derive(Clone, Copy, Debug)]
pub(crate) struct PrivateRight;

/// Whether a request may carry or ask for private values. Any value of `private` but `false` asks for them.
pub(crate) fn is_private(uri: &Uri) -> bool {
    let path = uri.path();
    let has_flag = || Query::of(uri).get("private").is_some_and(|value| !value.eq_ignore_ascii_case("false"));
    path.starts_with("/private/")
        || ((path == "/query" || path.starts_with("/containers/") && path.ends_with("/rows")) && has_flag())
}
