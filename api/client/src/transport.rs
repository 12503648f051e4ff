//! The HTTP client's configuration, shared by the command line and by replicas.

mod credentials;
mod proxy;

use std::net::IpAddr;
use std::sync::{Arc, LazyLock};

use ureq::config::{ConfigBuilder, RedirectAuthHeaders};
use ureq::http::header::{AUTHORIZATION, LOCATION};
use ureq::http::{Request, Response, Uri};
use ureq::middleware::MiddlewareNext;
use ureq::tls::{Certificate, RootCerts, TlsConfig, TlsConfigBuilder};
use ureq::typestate::AgentScope;
use ureq::{Agent, Body, SendBody};

pub use credentials::{check_credentials, masked, without_password};

/// The system's root certificates, or those in `SSL_CERT_FILE` and `SSL_CERT_DIR`.
static ROOTS: LazyLock<RootCerts> = LazyLock::new(|| {
    let found = rustls_native_certs::load_native_certs();
    found.errors.iter().for_each(|error| tracing::warn!(%error, "cannot read trusted certificates"));
    found.certs.iter().map(|der| Certificate::from_der(der).to_owned()).into()
});

/// Like [`direct_config`], but requests to other machines use the proxy that the environment names.
pub fn config(url: &str) -> ConfigBuilder<AgentScope> {
    let config = direct_config(url);
    if is_own_machine(url) {
        return config;
    }
    match without_password(url).parse().ok().and_then(|url| proxy::obstacle(&url)) {
        None => config.proxy(ureq::Proxy::try_from_env()),
        Some(obstacle) => config.middleware(move |_: Request<SendBody<'_>>, _: MiddlewareNext<'_>| {
            Err(ureq::Error::Other(obstacle.clone().into()))
        }),
    }
}

/// The configuration for requests to the node at `url`, whose credentials it adds. HTTP error statuses are returned as
/// responses, not as errors. So are redirects: ureq would repeat a POST as a GET, and a source must not be able to
/// direct a node to other hosts.
pub fn direct_config(url: &str) -> ConfigBuilder<AgentScope> {
    // Load the root certificates only for HTTPS, because loading them takes longer than running a typical command.
    let is_https = without_password(url).parse::<Uri>().is_ok_and(|url| url.scheme_str() == Some("https"));
    let roots = if is_https { ROOTS.clone() } else { RootCerts::new_with_certs(&[]) };
    let authorization = credentials::authorization(url);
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
            next.handle(request)
        })
}

/// Describes a response that is a redirect.
pub fn redirection(response: &Response<Body>) -> Option<String> {
    let location = response.headers().get(LOCATION).filter(|_| response.status().is_redirection())?;
    let location = masked(location.to_str().ok()?);
    Some(format!("it redirects to {location} ({}); use the node's new URL", response.status()))
}

pub fn tls() -> TlsConfigBuilder {
    TlsConfig::builder()
        .unversioned_rustls_crypto_provider(Arc::new(rustls::crypto::ring::default_provider()))
}

/// Whether a URL refers to this machine. Such a URL must bypass the proxy, because on the proxy, `localhost` means a
/// different machine.
pub fn is_own_machine(url: &str) -> bool {
    let url: Option<Uri> = without_password(url).parse().ok();
    let Some(host) = url.as_ref().and_then(Uri::host) else { return false };
    let is_own = |address: IpAddr| address.is_loopback() || address.is_unspecified();
    host.eq_ignore_ascii_case("localhost") || host.trim_matches(['[', ']']).parse().is_ok_and(is_own)
}

#[cfg(test)]
mod tests {
    use super::is_own_machine;

    #[test]
    fn requests_to_this_machine_use_no_proxy() {
        for own in [
            "http://127.0.0.1:8108",
            "http://127.9.9.9",
            "http://[::1]:1",
            "http://LocalHost:1",
            "http://0.0.0.0:1",
        ] {
            assert!(is_own_machine(own), "{own}");
        }
        for other in
            ["http://192.0.2.1:8108", "http://localhost.example", "http://127.0.0.1.example", "no url"]
        {
            assert!(!is_own_machine(other), "{other}");
        }
    }
}
