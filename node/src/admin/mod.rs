//! The node's side of the admin port: its operators, and backups while it runs.

mod operators;

pub(crate) use operators::OperatorFile;

use api::AdminError;

use crate::config::Settings;
use crate::home::Home;
use crate::reason::reason;

/// A warning if the admin port listens beyond loopback without both operators and TLS.
///
/// # Errors
/// If the file of operators is invalid.
pub(crate) fn exposure(home: &Home, settings: &Settings) -> anyhow::Result<Option<String>> {
    let problem = match (OperatorFile::of(home).requires_token()?, &settings.admin_tls_certificate) {
        _ if settings.admin.ip().is_loopback() => return Ok(None),
        (true, Some(_)) => return Ok(None),
        (true, None) => "without TLS, operators on other machines are refused",
        (false, _) => "without operators, other machines can change this node's log level",
    };
    Ok(Some(format!("admin.address is {}: {problem}", settings.admin)))
}

/// Any error that is not already an [`AdminError`] counts as a failure of the node.
fn admin_error(error: anyhow::Error) -> AdminError {
    error.downcast().unwrap_or_else(|error| AdminError::Failed(reason(&error)))
}
