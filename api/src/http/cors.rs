//! Decides which cross-origin web pages may call this node from a browser.

use axum::http::header::{AUTHORIZATION, CONTENT_TYPE, HOST, HeaderName, HeaderValue, ORIGIN};
use axum::http::{HeaderMap, Method};
use dgt_api_types::{Position, READY_HEADER, UNREADABLE_ROWS_HEADER, run_headers};
use tower_http::cors::{AllowOrigin, CorsLayer};

use super::limits::Cors;
use super::link::forwarded_host;

impl Cors {
    /// The layer that adds the CORS headers, or `None` if CORS is off. Ignores origins that are not valid header
    /// values.
    pub(crate) fn layer(&self) -> Option<CorsLayer> {
        let origins = match self {
            Self::Off => return None,
            Self::Any => AllowOrigin::any(),
            Self::Origins(origins) => {
                AllowOrigin::list(origins.iter().filter_map(|origin| HeaderValue::from_str(origin).ok()))
            }
        };
        // A page cannot know whether this node needs its token.
        let headers = [CONTENT_TYPE, HeaderName::from_static("last-event-id"), AUTHORIZATION];
        let exposed = [
            run_headers::HEIGHT,
            run_headers::HEAD,
            UNREADABLE_ROWS_HEADER,
            Position::HEADER,
            Position::FRESH_HEADER,
            READY_HEADER,
            "retry-after",
        ];
        Some(
            CorsLayer::new()
                .allow_origin(origins)
                .allow_methods([Method::GET, Method::POST])
                .allow_headers(headers)
                .expose_headers(exposed.map(HeaderName::from_static)),
        )
    }

    /// Whether the web page that sent a request may open a WebSocket. Browsers send no preflight request for
    /// WebSockets, but they always send the page's origin.
    pub(crate) fn permits(&self, headers: &HeaderMap) -> bool {
        let Some(origin) = headers.get(ORIGIN) else { return true };
        let Ok(origin) = origin.to_str() else { return false };
        // Behind a proxy, `Host` may be an internal name, and the name that the browser uses is in a forwarding header.
        // Web pages cannot set either header.
        let host = headers.get(HOST).and_then(|host| host.to_str().ok());
        let is_own = [host, forwarded_host(headers)].into_iter().flatten().any(|host| is_at(origin, host));
        is_own
            || match self {
                Self::Off => false,
                Self::Any => true,
                Self::Origins(origins) => origins.iter().any(|permitted| permitted == origin),
            }
    }
}

/// Whether `origin` refers to `host`. Browsers omit the scheme's default port, but proxies may include it.
fn is_at(origin: &str, host: &str) -> bool {
    let Some((scheme, authority)) = origin.split_once("://") else { return false };
    let default_port = if scheme == "https" { ":443" } else { ":80" };
    authority == host.strip_suffix(default_port).unwrap_or(host)
}

#[cfg(test)]
mod tests {
    use axum::http::{HeaderMap, HeaderName, HeaderValue};

    use crate::http::limits::Cors;

    #[test]
    fn same_origin_pages_and_permitted_origins_may_open_web_sockets() {
        let some = Cors::Origins(vec!["https://a.example".into()]);
        for (origin, off, listed) in [
            (None, true, true),
            (Some("http://node:8108"), true, true),
            (Some("https://a.example"), false, true),
            (Some("https://b.example"), false, false),
            (Some("node:8108"), false, false),
            (Some("null"), false, false),
        ] {
            let mut headers =
                HeaderMap::from_iter([(axum::http::header::HOST, HeaderValue::from_static("node:8108"))]);
            headers
                .extend(origin.map(|origin| (axum::http::header::ORIGIN, HeaderValue::from_static(origin))));
            assert_eq!(Cors::Off.permits(&headers), off, "{origin:?}");
            assert_eq!(some.permits(&headers), listed, "{origin:?}");
            assert!(Cors::Any.permits(&headers));
        }
    }

    #[test]
    fn same_origin_pages_are_recognized_behind_a_proxy() {
        for (name, value, expected) in [
            ("x-forwarded-host", "wallet.example", true),
            ("x-forwarded-host", "wallet.example:443", true),
            ("x-forwarded-host", "wallet.example, inner.example", true),
            ("forwarded", "for=10.0.0.1;host=wallet.example", true),
            ("x-forwarded-host", "other.example", false),
            ("x-forwarded-host", "wallet.example:80", false),
            ("x-forwarded-proto", "wallet.example", false),
        ] {
            let headers = [("host", "node:8108"), ("origin", "https://wallet.example"), (name, value)];
            let headers =
                headers.map(|(name, value)| (HeaderName::from_static(name), HeaderValue::from_static(value)));
            assert_eq!(Cors::Off.permits(&HeaderMap::from_iter(headers)), expected, "{name}: {value}");
        }
    }
}
