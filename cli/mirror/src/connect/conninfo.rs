//! Parses the argument that names a database: a URI, `keyword=value` pairs, or a bare name.

use percent_encoding::percent_decode_str;

use super::error::{ConnectError, ConnectResult};
use super::keywords::{KeywordValues, parameter};

pub(super) fn parse(argument: &str) -> ConnectResult<KeywordValues> {
    match ["postgresql://", "postgres://"].iter().find_map(|scheme| argument.strip_prefix(scheme)) {
        Some(rest) => parse_uri(rest),
        None if argument.split_once("://").is_some_and(|(scheme, _)| !scheme.contains('=')) => {
            Err(ConnectError::permanent("a database URI must begin with postgresql:// or postgres://"))
        }
        None if argument.contains('=') => parse_pairs(argument),
        None if argument.is_empty() => Ok(KeywordValues::new()),
        None => Ok([("dbname", argument.to_owned())].into()),
    }
}

fn parse_pairs(mut rest: &str) -> ConnectResult<KeywordValues> {
    let mut values = KeywordValues::new();
    while let Some(word) = rest.split_ascii_whitespace().next() {
        let (name, after) = rest.split_once('=').ok_or_else(|| missing_value(word))?;
        let (value, after) = take_value(after.trim_ascii_start())?;
        values.extend([parameter(name.trim_ascii(), &value)?]);
        rest = after;
    }
    Ok(values)
}

/// Parses the value at the start of `text`. Returns it unquoted and unescaped, along with the remaining text.
fn take_value(text: &str) -> ConnectResult<(String, &str)> {
    let is_quoted = text.starts_with('\'');
    let mut chars = text[usize::from(is_quoted)..].chars();
    let mut value = String::new();
    loop {
        match chars.next() {
            Some('\\') => value.extend(chars.next()),
            Some('\'') if is_quoted => break,
            Some(space) if space.is_ascii_whitespace() && !is_quoted => break,
            Some(other) => value.push(other),
            None if is_quoted => {
                return Err(ConnectError::permanent("the connection string is missing a closing quote"));
            }
            None => break,
        }
    }
    Ok((value, chars.as_str()))
}

/// Parses `[user[:password]@][host[:port],...][/dbname][?keyword=value&...]`. This is done by hand, because a
/// general-purpose URL parser would reject a list of hosts.
fn parse_uri(uri: &str) -> ConnectResult<KeywordValues> {
    let (login, rest) = uri.split_once('@').filter(|(login, _)| !login.contains('/')).unwrap_or(("", uri));
    let (user, password) = split(login, ':');
    let (rest, query) = split(rest, '?');
    let (servers, dbname) = split(rest, '/');
    let (hosts, ports): (Vec<_>, Vec<_>) =
        servers.split(',').map(host_and_port).collect::<ConnectResult<_>>()?;
    let host = hosts.join(",");
    let port = ports.join(",");
    let parts =
        [("user", user), ("password", password), ("host", &host), ("port", &port), ("dbname", dbname)];
    let parts = parts.into_iter().filter(|(_, value)| !value.is_empty()).map(Ok);
    let pairs =
        query.split_terminator('&').map(|pair| pair.split_once('=').ok_or_else(|| missing_value(pair)));
    parts
        .chain(pairs)
        .map(|pair| pair.and_then(|(name, value)| parameter(&decode(name)?, &decode(value)?)))
        .collect()
}

fn host_and_port(server: &str) -> ConnectResult<(&str, &str)> {
    let Some(rest) = server.strip_prefix('[') else { return Ok(split(server, ':')) };
    let parts = rest.split_once("]:").or_else(|| Some((rest.strip_suffix(']')?, "")));
    let parts = parts.filter(|(address, _)| !address.is_empty());
    parts
        .ok_or_else(|| ConnectError::permanent("an IPv6 address in a URI must look like [::1] or [::1]:5432"))
}

fn split(text: &str, separator: char) -> (&str, &str) {
    text.split_once(separator).unwrap_or((text, ""))
}

fn decode(text: &str) -> ConnectResult<String> {
    let begins_with_byte = |rest: &str| rest.bytes().take_while(u8::is_ascii_hexdigit).count() >= 2;
    match percent_decode_str(text).decode_utf8() {
        Ok(decoded) if text.split('%').skip(1).all(begins_with_byte) && !decoded.contains('\0') => {
            Ok(decoded.into())
        }
        _ => Err(ConnectError::permanent("the URI has invalid percent-encoding; write % as %25")),
    }
}

fn missing_value(name: &str) -> ConnectError {
    ConnectError::permanent(format!("the connection string is missing \"=\" after {name:?}"))
}
