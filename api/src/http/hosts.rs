//! Refuses requests under a foreign host name, against DNS rebinding.
//!
//! A website can make its own name resolve to this machine. The browser then takes a loopback port for the site's own
//! origin, and lets the site's pages read the responses. But it sends that name in `Host`, and pages cannot change that.

use std::net::Ipv6Addr;
use std::sync::Arc;

use axum::Router;
use axum::body::HttpBody as _;
use axum::extract::{Request, State};
use axum::http::header::{CONNECTION, HOST};
use axum::middleware::{Next, from_fn_with_state};
use axum::response::{IntoResponse as _, Response};

use super::error::{ApiError, ErrorKind};

/// Load balancers request these under any name, and they return nothing of the ledger.
const HEALTH_CHECKS: [&str; 2] = ["/healthz", "/readyz"];

/// Makes all routes of `router` accept only a `Host` that is an IP address, `localhost`, or one of `names`.
pub fn restrict_hosts(router: Router, names: &[String]) -> Router {
    router.layer(from_fn_with_state(Arc::<[String]>::from(names), refuse_foreign))
}

async fn refuse_foreign(State(names): State<Arc<[String]>>, request: Request, next: Next) -> Response {
    // Browsers always send the header, and the server does not speak HTTP/2, which would have the name elsewhere.
    let is_foreign = request.headers().get_all(HOST).iter().any(|host| !is_accepted(host.as_bytes(), &names));
    if !is_foreign || HEALTH_CHECKS.contains(&request.uri().path()) {
        return next.run(request).await;
    }
    let reason = "without a login or TLS, a loopback port accepts only a Host that is an IP address, localhost, or \
                  listed in the node's setting api.hosts (DGT_API_HOSTS)";
    let refusal = ApiError::with_reason(ErrorKind::AccessDenied, reason);
    if request.body().is_end_stream() {
        refusal.into_response()
    } else {
        // The body stays unread, so the client must not send its next request on this connection.
        ([(CONNECTION, "close")], refusal).into_response()
    }
}

fn is_accepted(header: &[u8], names: &[String]) -> bool {
    let Ok(authority) = str::from_utf8(header) else { return false };
    if let Some(bracketed) = authority.strip_prefix('[') {
        return bracketed.split_once(']').is_some_and(|(address, _)| address.parse::<Ipv6Addr>().is_ok());
    }
    let host = authority.split(':').next().unwrap_or_default();
    // A browser never looks up digits and dots as a name. Other clients may send a short form such as `127.1`.
    host.bytes().all(|byte| byte.is_ascii_digit() || byte == b'.')
        || host.eq_ignore_ascii_case("localhost")
        || names.iter().any(|name| name.eq_ignore_ascii_case(host))
}

#[cfg(test)]
mod tests {
    use super::is_accepted;

    #[test]
    fn only_addresses_localhost_and_listed_names_are_accepted() {
        let accepts = |host: &str| is_accepted(host.as_bytes(), &["ledger.example".to_owned()]);
        for host in ["127.0.0.1:8108", "127.1", "[::1]:8108", "[::1]", "LocalHost:1", "Ledger.example:80", ""]
        {
            assert!(accepts(host), "{host}");
        }
        for host in
            ["news.example:8108", "localhost.example", "127.0.0.1.example", "a.ledger.example", "[a]", "ü"]
        {
            assert!(!accepts(host), "{host}");
        }
    }
}
