//! Refuses the values of parameters that the feed cannot honour. Ignoring them would skip a check that the user relies
//! on. Other values of the same parameters ask only for what the feed does anyway.

use super::error::{ConnectError, ConnectResult};
use super::parameters::{ConnectionParameters, invalid_value};

/// The parameters of which no value can be honoured, and why.
const UNSUPPORTED: [(&str, &str); 5] = [
    ("requirepeer", "the feed does not check which user runs the server"),
    ("scram_client_key", "the feed needs the password itself"),
    ("scram_server_key", "the feed needs the password itself"),
    ("sslcrldir", "put the revocation lists into one file, and name that in sslcrl"),
    ("sslkeylogfile", "the feed never writes out the keys of a connection"),
];
const SCRAM: &str = "scram-sha-256";
/// The methods of `require_auth` that the feed accepts from a server.
const ACCEPTED_METHODS: [&str; 4] = [SCRAM, "md5", "password", "none"];
const OTHER_METHODS: [&str; 3] = ["gss", "sspi", "oauth"];

pub(super) fn check(parameters: &ConnectionParameters) -> ConnectResult<()> {
    if let Some((keyword, cause)) = UNSUPPORTED.iter().find(|(keyword, _)| parameters.text(keyword).is_some())
    {
        return Err(ConnectError::permanent(format!(
            "the connection parameter {keyword} is not supported: {cause}"
        )));
    }
    let only = |keyword, honoured: &[&str], refused: &[&str], cause| {
        let choices = honoured.iter().map(|it| (*it, true)).chain(refused.iter().map(|it| (*it, false)));
        match parameters.choice(keyword, &Vec::from_iter(choices))? {
            Some(false) => Err(cannot_honour(parameters, keyword, cause)),
            Some(true) | None => Ok(()),
        }
    };
    only("gssencmode", &["disable", "prefer"], &["require"], "the feed does not support GSSAPI")?;
    only(
        "min_protocol_version",
        &["3.0"],
        &["3.2", "latest"],
        "the feed supports only protocol version 3.0",
    )?;
    parameters.choice("max_protocol_version", &[("3.0", ()), ("3.2", ()), ("latest", ())])?;
    only(
        "sslcertmode",
        &["disable", "allow"],
        &["require"],
        "the feed does not check that the server requests a certificate",
    )?;
    check_methods(parameters)
}

/// The library does not say which method the server has chosen, so `require_auth` must allow all that are possible.
fn check_methods(parameters: &ConnectionParameters) -> ConnectResult<()> {
    const KEYWORD: &str = "require_auth";
    let Some(text) = parameters.text(KEYWORD) else { return Ok(()) };
    let is_negated = text.starts_with('!');
    let method = |entry| {
        let name = if is_negated { str::strip_prefix(entry, '!') } else { Some(entry) };
        name.filter(|name| ACCEPTED_METHODS.contains(name) || OTHER_METHODS.contains(name))
    };
    let listed: Option<Vec<&str>> = text.split(',').map(method).collect();
    let listed = listed.ok_or_else(|| {
        invalid_value(KEYWORD, text, "a list of methods in which either all or none begin with \"!\"")
    })?;
    let is_bound = parameters.text("channel_binding").is_some_and(|it| it.eq_ignore_ascii_case("require"));
    let possible = if is_bound { &[SCRAM][..] } else { &ACCEPTED_METHODS };
    if possible.iter().all(|method| listed.contains(method) != is_negated) {
        return Ok(());
    }
    let cause = "the feed can require only scram-sha-256, and only with channel_binding=require";
    Err(cannot_honour(parameters, KEYWORD, cause))
}

fn cannot_honour(parameters: &ConnectionParameters, keyword: &str, cause: &str) -> ConnectError {
    let value = parameters.text(keyword).unwrap_or_default();
    ConnectError::permanent(format!("{keyword} is {value:?}, but {cause}"))
}
