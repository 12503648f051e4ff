//! A node's URL, and the `USER:PASSWORD@` in it, which is for a proxy with Basic authentication.
//!
//! No URL parser sees the credentials, because a password must stay hidden even if the URL is malformed. Whatever
//! precedes the last `@` counts as credentials.

use std::net::IpAddr;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use percent_encoding::percent_decode_str;
use ureq::http::{HeaderValue, Uri};

/// A node's URL in the form to which paths are appended. Users may omit the scheme, or add a trailing slash.
pub fn base(url: &str) -> String {
    let scheme = if url.contains("://") { "" } else { "http://" };
    format!("{scheme}{}", url.trim_end_matches('/'))
}

/// Splits a node's URL into its scheme with `://`, its credentials, and the rest.
fn split(url: &str) -> (&str, Option<&str>, &str) {
    let scheme = url.split_once("://").filter(|(scheme, _)| !scheme.contains(':'));
    let (scheme, rest) = url.split_at(scheme.map_or(0, |(scheme, _)| scheme.len() + "://".len()));
    match rest.rsplit_once('@') {
        Some((credentials, rest)) => (scheme, Some(credentials), rest),
        None => (scheme, None, rest),
    }
}

/// A node's URL without its credentials. Requests and messages use only this form.
pub fn without_password(url: &str) -> String {
    let (scheme, _, rest) = split(url);
    format!("{scheme}{rest}")
}

/// The parts of a node's URL, apart from its credentials.
pub fn parsed(url: &str) -> Option<Uri> {
    without_password(url).parse().ok()
}

/// Hides the credentials in a value that an error quotes. The value may be anything, such as a list of URLs.
pub fn masked(value: &str) -> String {
    let mask = |(at, part): (usize, &str)| match part.rsplit_once('@') {
        Some((credentials, rest)) if at > 0 || credentials.contains(':') => format!("***@{rest}"),
        _ => part.to_owned(),
    };
    Vec::from_iter(value.split("://").enumerate().map(mask)).join("://")
}

/// Refuses a URL in which a part of the password would be taken for a host, a port or a path.
pub fn check_credentials(url: &str) -> Result<(), &'static str> {
    let (_, credentials, rest) = split(url);
    if credentials.is_some_and(|credentials| credentials.contains(['/', '?', '#'])) {
        return Err("in a password, write / ? # as %2F %3F %23; in a path, write @ as %40");
    }
    let host = rest.split(['/', '?', '#']).next().unwrap_or(rest);
    match host.rsplit_once(':').filter(|_| !host.ends_with(']')) {
        Some((_, port)) if !port.is_empty() && port.parse::<u16>().is_err() => {
            Err("the port is invalid, or a password has a comma, which must be written as %2C")
        }
        _ => Ok(()),
    }
}

/// Refuses what cannot be a node's URL, given in the form of [`base`]. A request to it would look like a node that is
/// down, and be tried again.
pub(crate) fn check(url: &str) -> Result<(), &'static str> {
    check_credentials(url)?;
    let is_scheme = |word: &str| ["http", "https"].iter().any(|scheme| word.eq_ignore_ascii_case(scheme));
    let has_host = |url: &Uri| url.host().is_some_and(|host| !host.is_empty() && !is_scheme(host));
    match parsed(url).filter(|url| url.scheme_str().is_some_and(is_scheme) && has_host(url)) {
        Some(_) if !url.contains(['?', '#']) => Ok(()),
        _ => Err("expected http://HOST:PORT or https://HOST:PORT"),
    }
}

/// The `Authorization` header for the credentials in a URL. ureq would send them without decoding them.
pub(crate) fn authorization(url: &str) -> Option<HeaderValue> {
    let credentials = split(url).1?;
    let mut decoded = Vec::from_iter(percent_decode_str(credentials));
    if !credentials.contains(':') {
        decoded.push(b':');
    }
    let mut header = HeaderValue::try_from(format!("Basic {}", STANDARD.encode(decoded))).ok()?;
    header.set_sensitive(true);
    Some(header)
}

/// Whether a URL's user or password is a token from `dgt client add`, or a JWT.
pub(crate) fn has_token(url: &str) -> bool {
    let is_token = |word: &str| match word.strip_prefix("dgt_") {
        Some(random) => random.len() == 64,
        None => word.starts_with("eyJ") && word.split('.').count() == 3,
    };
    split(url).1.is_some_and(|credentials| credentials.split(':').any(is_token))
}

/// Whether a URL refers to this machine. Such a URL must bypass the proxy, because on the proxy, `localhost` means a
/// different machine.
pub fn is_own_machine(url: &str) -> bool {
    let url = parsed(url);
    let Some(host) = url.as_ref().and_then(Uri::host) else { return false };
    let is_own = |address: IpAddr| address.is_loopback() || address.is_unspecified();
    host.eq_ignore_ascii_case("localhost") || host.trim_matches(['[', ']']).parse().is_ok_and(is_own)
}

#[cfg(test)]
mod tests {
    use super::{check_credentials, is_own_machine, masked, without_password};

    #[test]
    fn passwords_are_removed_even_from_malformed_urls() {
        for (url, shown) in [
            ("https://ann:secret@node:8108/dgt", "https://node:8108/dgt"),
            ("https://ann:12/cr@t@node", "https://node"),
            ("ann:se://cret@node:8108", "node:8108"),
        ] {
            assert_eq!(without_password(url), shown);
        }
    }

    #[test]
    fn only_credentials_are_masked() {
        for (value, shown) in [
            ("http://a:1,htps://ann:se,cret@b:2,fifo", "http://a:1,htps://***@b:2,fifo"),
            ("http:/ann:secret@node", "***@node"),
            ("alice@bank", "alice@bank"),
        ] {
            assert_eq!(masked(value), shown);
        }
    }

    #[test]
    fn a_password_is_never_taken_for_an_address() {
        for clear in ["http://[::1]", "http://[::1]:1/a:b", "http://ann:s%2F:@t@node:1", "node:"] {
            assert_eq!(check_credentials(clear), Ok(()), "{clear}");
        }
        for unclear in ["http://ann:12/abc@node", "http://ann:a#b@node", "http://ann:abc"] {
            assert!(check_credentials(unclear).is_err(), "{unclear}");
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
