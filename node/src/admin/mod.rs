//! Implements two features of the admin port: operator accounts and live backups.

mod backups;
mod operators;

pub(crate) use backups::LiveBackups;
pub use operators::OperatorFile;

use api::AdminError;
use ledger::backup::SetError;

use crate::config::Settings;
use crate::home::Home;
use crate::reason::reason;

/// Returns a warning if the admin port listens on a non-loopback address and lacks operator accounts or TLS.
///
/// # Errors
/// Fails if the operators file is invalid.
pub fn exposure(home: &Home, settings: &Settings) -> anyhow::Result<Option<String>> {
    let problem = match (OperatorFile::of(home).read()?.is_some(), &settings.admin_tls_certificate) {
        _ if settings.admin.ip().is_loopback() => return Ok(None),
        (true, Some(_)) => return Ok(None),
        (true, None) => "without TLS, operators on other machines are refused",
        (false, _) if settings.login => return Ok(None),
        (false, _) => "no operators are defined, so other machines can change this node's log level",
    };
    Ok(Some(format!("admin.address is {}: {problem}", settings.admin)))
}

/// Classifies an error as the client's mistake or the node's failure.
fn admin_error(error: impl Into<anyhow::Error>) -> AdminError {
    let error = error.into();
    match error.downcast_ref() {
        Some(
            SetError::Exists { .. }
            | SetError::NoSet { .. }
            | SetError::ReservedName { .. }
            | SetError::Symlink { .. }
            | SetError::OtherNetwork { .. },
        ) => AdminError::Conflict(reason(&error)),
        _ => error.downcast().unwrap_or_else(|error| AdminError::Failed(reason(&error))),
    }
}
