//! The HTTP client's configuration: trusted certificates, proxies and credentials.

mod exempt;
mod forward;
pub(crate) mod pinned;
mod proxy;
mod tcp;
pub(crate) mod watch;
pub(crate) mod ways;

use std::sync::{Arc, LazyLock};

use rustls::crypto::aws_lc_rs;
use ureq::config::{ConfigBuilder, RedirectAuthHeaders};
use ureq::http::header::{AUTHORIZATION, CACHE_CONTROL, LOCATION};
use ureq::http::{HeaderValue, Request, Response};
use ureq::middleware::MiddlewareNext;
use ureq::tls::{Certificate, RootCerts, TlsConfig, TlsConfigBuilder};
use ureq::typestate::AgentScope;
use ureq::{Agent, Body, SendBody};

use crate::url::{authorization, masked, parsed};
pub(crate) use proxy::Proxies;

/// The system's root certificates, or those in `SSL_CERT_FILE` and `SSL_CERT_DIR`.
static ROOTS: LazyLock<RootCerts> = LazyLock::new(|| {
    let found = rustls_native_certs::load_native_certs();
    for error in &found.errors {
        // Operators' filters know this target.
        tracing::warn!(target: "dgt::http", %error, "cannot read trusted certificates");
    }
    found.certs.iter().map(|der| Certificate::from_der(der).to_owned()).into()
});

/// The configuration for requests to the node at `url`, whose credentials it adds. HTTP error statuses are returned as
/// responses, not as errors. So are redirects: ureq would repeat a POST as a GET, and a source must not be able to
/// direct a node to other hosts.
pub(crate) fn config(url: &str) -> ConfigBuilder<AgentScope> {
    // Load the root certificates only for HTTPS, because loading them takes longer than running a typical command.
    let is_https = parsed(url).is_some_and(|url| url.scheme_str() == Some("https"));
    let roots = if is_https { ROOTS.clone() } else { RootCerts::new_with_certs(&[]) };
    let authorization = authorization(url);
    Agent::config_builder()
        .http_status_as_error(false)
        .max_redirects(0)
        .redirect_auth_headers(RedirectAuthHeaders::SameHost)
        .proxy(None)
        .tls_config(tls().root_certs(roots).build())
        .middleware(move |mut request: Request<SendBody<'_>>, next: MiddlewareNext<'_>| {
            if let Some(header) = &authorization {
                request.headers_mut().entry(AUTHORIZATION).or_insert_with(|| header.clone());
            }
            // A proxy may be configured to cache responses although the node forbids it.
            request.headers_mut().entry(CACHE_CONTROL).or_insert(HeaderValue::from_static("no-cache"));
            next.handle(request)
        })
}

/// Describes a response that is a redirect.
pub(crate) fn redirection(response: &Response<Body>) -> Option<String> {
    let location = response.headers().get(LOCATION).filter(|_| response.status().is_redirection())?;
    let location = masked(location.to_str().ok()?);
    Some(format!("it redirects to {location} ({}); use the node's new URL", response.status()))
}

pub(crate) fn tls() -> TlsConfigBuilder {
    TlsConfig::builder().unversioned_rustls_crypto_provider(Arc::new(aws_lc_rs::default_provider()))
}
