//! The HTTP client's proxy and TLS configuration, shared by the command line and by replicas.

use std::net::IpAddr;
use std::sync::{Arc, LazyLock};

use ureq::Agent;
use ureq::config::ConfigBuilder;
use ureq::http::Uri;
use ureq::tls::{Certificate, RootCerts, TlsConfig, TlsConfigBuilder};
use ureq::typestate::AgentScope;

/// The system's root certificates, or those in `SSL_CERT_FILE` and `SSL_CERT_DIR`.
static ROOTS: LazyLock<RootCerts> = LazyLock::new(|| {
    let found = rustls_native_certs::load_native_certs();
    found.errors.iter().for_each(|error| tracing::warn!(%error, "cannot read trusted certificates"));
    found.certs.iter().map(|der| Certificate::from_der(der).to_owned()).into()
});

/// The configuration for requests to `url`. HTTP error statuses are returned as responses, not as errors.
pub(crate) fn config(url: &str) -> ConfigBuilder<AgentScope> {
    // Load the root certificates only for HTTPS, because loading them takes longer than running a typical command.
    let is_https = url.parse::<Uri>().is_ok_and(|url| url.scheme_str() == Some("https"));
    let roots = if is_https { ROOTS.clone() } else { RootCerts::new_with_certs(&[]) };
    let tls = tls().root_certs(roots).build();
    let config = Agent::config_builder().http_status_as_error(false).tls_config(tls);
    if is_own_machine(url) { config.proxy(None) } else { config }
}

pub(crate) fn tls() -> TlsConfigBuilder {
    TlsConfig::builder()
        .unversioned_rustls_crypto_provider(Arc::new(rustls::crypto::ring::default_provider()))
}

/// Removes the username and password from a URL, for use in messages. Does not use a URL parser, because the password
/// must be removed even if the URL is malformed.
pub(crate) fn without_password(url: &str) -> String {
    let (scheme, rest) = url.split_at(url.find("://").map_or(0, |at| at + "://".len()));
    // If the text before the first slash is a plain `HOST` or `HOST:PORT`, any @ belongs to the path.
    let host = rest.split('/').next().unwrap_or(rest);
    let is_bare =
        !host.contains('@') && host.rsplit_once(':').is_none_or(|(_, port)| port.parse::<u16>().is_ok());
    match rest.rsplit_once('@') {
        Some((_, rest)) if !is_bare => format!("{scheme}{rest}"),
        _ => url.to_owned(),
    }
}

/// Whether a URL refers to this machine. Such a URL must bypass the proxy, because on the proxy, `localhost` means a
/// different machine.
pub(crate) fn is_own_machine(url: &str) -> bool {
    let url: Option<Uri> = url.parse().ok();
    let Some(host) = url.as_ref().and_then(Uri::host) else { return false };
    let is_own = |address: IpAddr| address.is_loopback() || address.is_unspecified();
    host.eq_ignore_ascii_case("localhost") || host.trim_matches(['[', ']']).parse().is_ok_and(is_own)
}

#[cfg(test)]
mod tests {
    use super::{is_own_machine, without_password};

    #[test]
    fn passwords_are_removed_even_from_malformed_urls() {
        for (url, shown) in [
            ("https://ann:secret@node:8108/status", "https://node:8108/status"),
            ("https://ann:se/cret@node", "https://node"),
            ("ann:secret@node:8108", "node:8108"),
            ("http://node:8108/dec/aliases/a@b", "http://node:8108/dec/aliases/a@b"),
        ] {
            assert_eq!(without_password(url), shown);
        }
    }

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
