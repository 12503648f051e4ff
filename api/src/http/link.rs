//! Links in Sawtooth's format. The query begins with `head`, `start` and `limit`, followed by the other parameters in
//! alphabetical order. Parameters without a value have no `=`, and nothing is percent-encoded.

use std::collections::BTreeMap;

use axum::http::HeaderMap;
use axum::http::header::HOST;

use super::query::Query;

const LEADING: [&str; 3] = ["head", "start", "limit"];

/// The headers in which a proxy passes on the parts of the URL that the client requested.
pub(crate) const FORWARDED: &str = "forwarded, x-forwarded-host, x-forwarded-path, x-forwarded-proto";

/// `scheme://host`, followed by the path prefix, if any, that a reverse proxy strips from requests.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct BaseUrl(String);

impl BaseUrl {
    /// The base URL that the client sees. It comes from the `Forwarded` header, otherwise from the `X-Forwarded-*`
    /// headers, otherwise from the request itself.
    pub(crate) fn of(headers: &HeaderMap, is_over_tls: bool) -> Self {
        let host = headers.get(HOST).and_then(|value| value.to_str().ok()).unwrap_or("localhost");
        let scheme = forwarded(headers, "proto", "x-forwarded-proto");
        let scheme = scheme.unwrap_or(if is_over_tls { "https" } else { "http" });
        let host = forwarded_host(headers).unwrap_or(host);
        let path = forwarded(headers, "path", "x-forwarded-path").unwrap_or("");
        Self(format!("{scheme}://{host}{path}"))
    }

    /// The header `Forwarded` that makes another server begin its links with this URL.
    pub(crate) fn as_forwarded(&self) -> String {
        let (scheme, rest) = self.0.split_once("://").unwrap_or(("http", &self.0));
        format!(r#"proto="{scheme}";host="{rest}";path="""#)
    }

    /// Builds a link to `path` that keeps the request's query parameters. `changes` replaces or adds parameters.
    pub(crate) fn link(&self, path: &str, query: &Query, changes: &[(&str, &str)]) -> String {
        let mut parameters: BTreeMap<&str, &str> = query.iter().collect();
        // These are about one request, and a link is for the next.
        parameters.retain(|name, _| !["seen", "fresh", "stale"].contains(name));
        parameters.extend(changes.iter().copied());
        let leading: Vec<_> =
            LEADING.into_iter().filter_map(|name| Some((name, parameters.remove(name)?))).collect();
        let mut link = format!("{}{path}", self.0);
        for (at, (name, value)) in leading.into_iter().chain(parameters).enumerate() {
            link.push(if at == 0 { '?' } else { '&' });
            link.push_str(name);
            if !value.is_empty() {
                link.push('=');
                link.push_str(value);
            }
        }
        link
    }
}

/// The host that the client used to reach the proxy.
pub(crate) fn forwarded_host(headers: &HeaderMap) -> Option<&str> {
    forwarded(headers, "host", "x-forwarded-host")
}

/// Returns a value forwarded by a proxy. Looks for `key=value` or `key="value"` in the `Forwarded` header, then falls
/// back to the header named `header`. If there are several proxies, the first value wins, because it comes from the
/// proxy nearest to the client.
fn forwarded<'a>(headers: &'a HeaderMap, key: &str, header: &str) -> Option<&'a str> {
    let text = |name: &str| headers.get(name).and_then(|value| value.to_str().ok());
    let first = |list: &'a str| list.split(',').next().unwrap_or(list).trim();
    let found =
        text("forwarded").and_then(|value| forwarded_pair(value, key)).or_else(|| text(header).map(first));
    found.filter(|value| !value.is_empty())
}

/// The first value that a `Forwarded` header gives for `key`.
fn forwarded_pair<'a>(header: &'a str, key: &str) -> Option<&'a str> {
    let mut rest = header;
    loop {
        let (before, after) = rest.split_once('=')?;
        let name = before.rsplit([';', ',', ' ', '\t']).next().unwrap_or(before);
        let (value, end) = match after.strip_prefix('"').and_then(|quoted| quoted.split_once('"')) {
            Some((value, end)) => (value, end),
            None => after.split_at(after.find([';', ',', ' ', '\t']).unwrap_or(after.len())),
        };
        if name.eq_ignore_ascii_case(key) {
            return Some(value);
        }
        rest = end;
    }
}

#[cfg(test)]
mod tests {
    use axum::http::{HeaderMap, HeaderName, HeaderValue};

    use super::{BaseUrl, forwarded_pair};
    use crate::http::query::Query;

    fn base_url(headers: &[(&'static str, &'static str)]) -> String {
        let mut map = HeaderMap::new();
        for (name, value) in headers {
            map.append(HeaderName::from_static(name), HeaderValue::from_static(value));
        }
        BaseUrl::of(&map, false).0
    }

    fn link(query: &str, changes: &[(&str, &str)]) -> String {
        let query = Query::of(&format!("/x?{query}").parse().unwrap());
        BaseUrl("http://h:1".into()).link("/blocks", &query, changes)
    }

    #[test]
    fn head_start_and_limit_come_first() {
        assert_eq!(link("", &[]), "http://h:1/blocks");
        assert_eq!(
            link("reverse&limit=2&b=%20é&a=1", &[("start", "s"), ("head", "h")]),
            "http://h:1/blocks?head=h&start=s&limit=2&a=1&b= é&reverse"
        );
        assert_eq!(
            link("id=a,b&start=q", &[("head", "h"), ("start", ""), ("limit", "0")]),
            "http://h:1/blocks?head=h&start&limit=0&id=a,b"
        );
    }

    #[test]
    fn links_use_the_address_that_a_proxy_forwards() {
        assert_eq!(base_url(&[]), "http://localhost");
        assert_eq!(base_url(&[("host", "n:8108")]), "http://n:8108");
        assert_eq!(
            base_url(&[
                ("host", "n"),
                ("forwarded", "For=1.2.3.4; Proto=https;HOST=\"a.b:1\";path=\"/api/v1\"")
            ]),
            "https://a.b:1/api/v1"
        );
        assert_eq!(
            base_url(&[
                ("host", "n"),
                ("x-forwarded-host", "a.b"),
                ("x-forwarded-proto", "https"),
                ("x-forwarded-path", "/api"),
            ]),
            "https://a.b/api"
        );
        let both = [
            ("host", "n"),
            ("forwarded", "host=one"),
            ("x-forwarded-host", "two"),
            ("x-forwarded-proto", "ws"),
        ];
        assert_eq!(base_url(&both), "ws://one");
        assert_eq!(base_url(&[("host", "n"), ("x-forwarded-host", "")]), "http://n");
        assert_eq!(base_url(&[("host", "n"), ("x-forwarded-host", "a.b:1, c")]), "http://a.b:1");
    }

    #[test]
    fn all_forms_of_the_forwarded_header_are_parsed() {
        for (header, expected) in [
            ("host=a, host=b", Some("a")),
            ("for=\"x;host=evil\";host=good", Some("good")),
            ("xhost=a;host=b", Some("b")),
            ("host", None),
            ("", None),
            ("=;==,host=", Some("")),
            ("host=\"open", Some("\"open")),
        ] {
            assert_eq!(forwarded_pair(header, "host"), expected, "{header}");
        }
    }
}
