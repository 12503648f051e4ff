//! The names of libpq's connection parameters, each with its environment variable.

use std::collections::BTreeMap;

use super::error::{ConnectError, ConnectResult};

pub(super) type KeywordValues = BTreeMap<&'static str, String>;
type Keywords = &'static [(&'static str, Option<&'static str>)];

/// `capabilities` refuses some values of these. The variables for the protocol's version and for `sslnegotiation` are not
/// read: they ask for no check, and released feeds run with any value of them.
const CHECKED: Keywords = &[
    ("application_name", Some("PGAPPNAME")),
    ("channel_binding", Some("PGCHANNELBINDING")),
    ("connect_timeout", Some("PGCONNECT_TIMEOUT")),
    ("dbname", Some("PGDATABASE")),
    ("fallback_application_name", None),
    ("gssencmode", Some("PGGSSENCMODE")),
    ("host", Some("PGHOST")),
    ("hostaddr", Some("PGHOSTADDR")),
    ("keepalives", None),
    ("keepalives_count", None),
    ("keepalives_idle", None),
    ("keepalives_interval", None),
    ("max_protocol_version", None),
    ("min_protocol_version", None),
    ("options", Some("PGOPTIONS")),
    ("passfile", Some("PGPASSFILE")),
    ("password", Some("PGPASSWORD")),
    ("port", Some("PGPORT")),
    ("require_auth", Some("PGREQUIREAUTH")),
    ("requirepeer", Some("PGREQUIREPEER")),
    ("scram_client_key", None),
    ("scram_server_key", None),
    ("service", Some("PGSERVICE")),
    ("ssl_max_protocol_version", Some("PGSSLMAXPROTOCOLVERSION")),
    ("ssl_min_protocol_version", Some("PGSSLMINPROTOCOLVERSION")),
    ("sslcert", Some("PGSSLCERT")),
    ("sslcertmode", Some("PGSSLCERTMODE")),
    ("sslcrl", Some("PGSSLCRL")),
    ("sslcrldir", Some("PGSSLCRLDIR")),
    ("sslkey", Some("PGSSLKEY")),
    ("sslkeylogfile", None),
    ("sslmode", Some("PGSSLMODE")),
    ("sslnegotiation", None),
    ("sslrootcert", Some("PGSSLROOTCERT")),
    ("sslsni", Some("PGSSLSNI")),
    ("target_session_attrs", Some("PGTARGETSESSIONATTRS")),
    ("tcp_user_timeout", None),
    ("user", Some("PGUSER")),
];

/// Keywords that are accepted but ignored, so that the feed and other programs can use the same entry in a service
/// file.
const IGNORED: Keywords = &[
    ("client_encoding", None),
    ("gssdelegation", None),
    ("gsslib", None),
    ("krbsrvname", None),
    ("load_balance_hosts", None),
    ("oauth_client_id", None),
    ("oauth_client_secret", None),
    ("oauth_issuer", None),
    ("oauth_scope", None),
    ("sslcompression", None),
    ("sslpassword", None),
];

pub(super) fn all() -> impl Iterator<Item = (&'static str, Option<&'static str>)> {
    [CHECKED, IGNORED].into_iter().flatten().copied()
}

/// Checks a parameter's name, and translates the spellings used by JDBC and by old versions of libpq.
pub(super) fn parameter(name: &str, value: &str) -> ConnectResult<(&'static str, String)> {
    let (name, value) = match (name, value) {
        ("ssl", "true") | ("requiressl", "1") => ("sslmode", "require"),
        ("requiressl", "0") => ("sslmode", "prefer"),
        other => other,
    };
    match all().find(|(keyword, _)| *keyword == name) {
        Some((keyword, _)) => Ok((keyword, value.to_owned())),
        None => Err(ConnectError::permanent(format!("unknown connection parameter {name:?}"))),
    }
}
