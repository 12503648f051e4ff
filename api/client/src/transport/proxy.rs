//! Checks the proxy variables. ureq would ignore a proxy that it cannot use, and connect directly.

use std::env;

use ureq::http::Uri;
use ureq::{Proxy, ProxyProtocol};

/// In the order in which ureq reads them.
const VARIABLES: [&str; 6] =
    ["ALL_PROXY", "all_proxy", "HTTPS_PROXY", "https_proxy", "HTTP_PROXY", "http_proxy"];

/// Why requests to `url` cannot take the way that the environment prescribes. The text omits the variable's value,
/// which may have a password.
pub(super) fn obstacle(url: &Uri) -> Option<String> {
    let (name, value) = VARIABLES
        .into_iter()
        .find_map(|name| Some((name, env::var(name).ok().filter(|it| !it.is_empty())?)))?;
    let problem = match Proxy::new(&value).map(|proxy| proxy.protocol()) {
        Ok(ProxyProtocol::Http | ProxyProtocol::Https) => return None,
        Ok(_) => "names a SOCKS proxy, which dgt cannot use",
        Err(_) => "is not the URL of a proxy",
    };
    (!is_exempt(url)).then(|| format!("{name} {problem}; name an HTTP proxy, or list this host in NO_PROXY"))
}

fn is_exempt(url: &Uri) -> bool {
    let hosts = env::var("NO_PROXY").or_else(|_| env::var("no_proxy")).unwrap_or_default();
    let proxy = hosts.split(',').fold(Proxy::builder(ProxyProtocol::Http), ureq::ProxyBuilder::no_proxy);
    proxy.build().is_ok_and(|proxy| proxy.is_no_proxy(url))
}
