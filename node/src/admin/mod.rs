//! Implements two features of the admin port: operator accounts and live backups.

mod backups;
mod operators;
mod own_token;

pub(crate) use backups::LiveBackups;
pub use operators::OperatorFile;
pub(crate) use own_token::OwnToken;

use api::AdminError;
use ledger::backup::SetError;

use crate::config::Settings;
use crate::home::Home;
use crate::reason::reason;

/// Returns a warning if the admin port listens on a non-loopback address and has operators, but lacks TLS.
///
/// # Errors
/// Fails if the operators file is invalid.
pub fn exposure(home: &Home, settings: &Settings) -> anyhow::Result<Option<String>> {
    let has_operators = !OperatorFile::of(home).read()?.unwrap_or_default().is_empty();
    if !has_operators || settings.admin.ip().is_loopback() || settings.admin_tls_certificate.is_some() {
        return Ok(None);
    }
    Ok(Some(format!(
        "admin.address is {}: without TLS, operators on other machines are refused",
        settings.admin
    )))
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
