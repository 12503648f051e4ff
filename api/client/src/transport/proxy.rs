//! Takes each connection the way that the proxy variables prescribe. ureq alone would connect directly if it cannot
//! use the proxy.

use std::env;
use std::sync::Arc;

use ureq::config::Config;
use ureq::http::Uri;
use ureq::unversioned::resolver::{DefaultResolver, ResolvedSocketAddrs, Resolver};
use ureq::unversioned::transport::{
    ConnectProxyConnector, ConnectionDetails, Connector, NextTimeout, RustlsConnector, Transport,
};
use ureq::{Error, Proxy, ProxyProtocol};

use super::exempt::is_exempt;
use super::forward::Forwarded;
use super::tcp::Dialer;
use crate::url::{is_own_machine, parsed};

/// The proxies for plain HTTP and for HTTPS, or why they cannot be used. The default has none.
#[derive(Clone, Debug, Default)]
pub(crate) struct Proxies {
    http: Option<Result<Proxy, String>>,
    https: Option<Result<Proxy, String>>,
    exempt: String,
    tunnels_http: bool,
}

impl Proxies {
    pub(crate) fn of_environment() -> Self {
        let value = |name: &str| env::var(name).ok().filter(|value| !value.is_empty());
        let first = |names: [&str; 3]| {
            let mut names = names.into_iter().flat_map(|name| [name.to_owned(), name.to_lowercase()]);
            names.find_map(|name| Some(parse(&name, &value(&name)?)))
        };
        Self {
            http: first(["ALL_PROXY", "HTTP_PROXY", "HTTPS_PROXY"]),
            https: first(["ALL_PROXY", "HTTPS_PROXY", "HTTP_PROXY"]),
            exempt: ["NO_PROXY", "no_proxy"].map(|name| value(name).unwrap_or_default()).join(","),
            tunnels_http: false,
        }
    }

    /// The proxies that treat plain HTTP like HTTPS. `None` unless they would forward a request for `url`.
    pub(super) fn tunnelling(&self, url: &str) -> Option<Self> {
        let url = parsed(url).filter(|url| url.scheme_str() == Some("http"))?;
        let is_direct = matches!(self.of(&url), Ok(None));
        (!is_direct).then(|| Self { http: self.https.clone(), tunnels_http: true, ..self.clone() })
    }

    fn of(&self, url: &Uri) -> Result<Option<Proxy>, Error> {
        let proxy = if url.scheme_str() == Some("https") { &self.https } else { &self.http };
        let proxy = proxy.clone().filter(|_| !is_own_machine(&origin(url)) && !is_exempt(&self.exempt, url));
        proxy.transpose().map_err(|problem| Error::Other(problem.into()))
    }
}

/// The error omits the variable's value, which may have a password.
fn parse(name: &str, value: &str) -> Result<Proxy, String> {
    let problem = match Proxy::new(value) {
        // The parser would take the user for the host.
        Ok(proxy) if value.contains('@') && proxy.username().is_none() => {
            "has a password with #, / or ?, which must be written as %23, %2F or %3F"
        }
        Ok(proxy) if matches!(proxy.protocol(), ProxyProtocol::Http | ProxyProtocol::Https) => {
            return Ok(proxy);
        }
        Ok(_) => "names a SOCKS proxy, which dgt cannot use",
        Err(_) => "is not the URL of a proxy",
    };
    Err(format!(
        "{name} {problem}. Set the variable to the URL of an HTTP proxy, or list this host in NO_PROXY"
    ))
}

/// The scheme, the host and the port.
fn origin(url: &Uri) -> String {
    let port = url.port().map(|port| format!(":{port}")).unwrap_or_default();
    format!("{}://{}{port}", url.scheme_str().unwrap_or_default(), url.host().unwrap_or_default())
}

impl Resolver for Proxies {
    fn resolve(
        &self,
        url: &Uri,
        config: &Config,
        timeout: NextTimeout,
    ) -> Result<ResolvedSocketAddrs, Error> {
        match self.of(url)? {
            // Perhaps only the proxy knows the name.
            Some(_) => Ok(self.empty()),
            None => DefaultResolver::default().resolve(url, config, timeout),
        }
    }
}

impl Connector for Proxies {
    type Out = Box<dyn Transport>;

    fn connect(&self, details: &ConnectionDetails<'_>, _: Option<()>) -> Result<Option<Self::Out>, Error> {
        let Some(proxy) = self.of(details.uri)? else { return Ok(None) };
        let config = super::config(&origin(proxy.uri()));
        let resolver = DefaultResolver::default();
        let onward = |uri, config, addrs| ConnectionDetails {
            uri,
            config,
            addrs,
            resolver: &resolver,
            current_time: details.current_time.clone(),
            run_connector: Arc::new(dial),
            register_shutdown: details.register_shutdown.clone(),
            ..*details
        };
        if details.needs_tls() || self.tunnels_http {
            let config = config.proxy(Some(always_tunnelling(&proxy)?)).build();
            let tunnel = ConnectProxyConnector::default()
                .connect(&onward(details.uri, &config, self.empty()), None::<()>)?;
            return Ok(tunnel.map(Transport::boxed));
        }
        let config = config.build();
        let addresses = resolver.resolve(proxy.uri(), &config, details.timeout)?;
        let connection = dial(&onward(proxy.uri(), &config, addresses))?;
        Ok(Some(Forwarded::new(connection, origin(details.uri), &proxy).boxed()))
    }
}

/// By default, ureq opens a tunnel only for TLS.
fn always_tunnelling(proxy: &Proxy) -> Result<Proxy, Error> {
    let mut builder = Proxy::builder(proxy.protocol()).host(proxy.host()).port(proxy.port());
    if let Some(name) = proxy.username() {
        builder = builder.username(name);
    }
    if let Some(password) = proxy.password() {
        builder = builder.password(password);
    }
    builder.force_tunnel(true).build()
}

/// Connects to a proxy itself.
fn dial(details: &ConnectionDetails<'_>) -> Result<Box<dyn Transport>, Error> {
    let connector = ().chain(Dialer::default()).chain(RustlsConnector::default());
    connector.connect(details, None)?.map(Transport::boxed).ok_or(Error::ConnectionFailed)
}
