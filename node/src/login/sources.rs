//! Logins at the sources from which a node copies the chain.
//!
//! A node does not inherit its source's login. Without a login of its own, it would serve what the source protects, and
//! lend its token to whoever posts a batch. So a node sends no token until its operator has set `api.login`.
//!
//! `dgt join` and `dgt snapshot install` log in with their user's tokens, which the node's service may lack. They leave
//! the mark `keys/source-login`, which lasts until a start with `api.login`.

use std::path::PathBuf;

use anyhow::Result;
use dgt_client::Credentials;
use dgt_client::url::without_password;

use super::credentials::of_node;
use crate::config::Settings;
use crate::home::Home;
use crate::runs::ChainSource;
use crate::text_file::write_whole;

/// The tokens that a node may send to its sources. `None` while its own `api.login` is unset.
pub(crate) fn credentials(home: &Home, settings: &Settings) -> Option<Credentials> {
    if settings.has_login_choice() { Some(of_node(home)) } else { None }
}

/// The first source that the node follows with a token, or that has a password.
///
/// A token for a source in `network.join` does not count. That setting stays long after the node has joined, so a token
/// that the operator saves for commands would stop the validator at its next start.
pub(crate) fn with_login<'a>(home: &Home, settings: &'a Settings) -> Option<&'a ChainSource> {
    let credentials = of_node(home);
    let followed = settings.follow.iter().find(|source| logs_in_at(source, &credentials));
    followed.or_else(|| settings.join.iter().find(|source| has_password(source)))
}

/// Marks the folder if a command with these `credentials` logs in at one of the `sources`.
///
/// # Errors
/// If the mark cannot be written.
pub fn note_login(home: &Home, sources: &[ChainSource], credentials: &Credentials) -> Result<()> {
    if !sources.iter().any(|source| logs_in_at(source, credentials)) {
        return Ok(());
    }
    home.create()?;
    write_whole(&mark(home), "")
}

pub(crate) fn has_noted_login(home: &Home) -> bool {
    mark(home).symlink_metadata().is_ok()
}

/// A mark that stays only makes later starts stricter.
pub(crate) fn forget_login(home: &Home) {
    let _ = std::fs::remove_file(mark(home));
}

fn logs_in_at(source: &ChainSource, credentials: &Credentials) -> bool {
    let ChainSource::Node(url) = source else { return false };
    has_password(source) || credentials.has_token_for(url)
}

fn has_password(source: &ChainSource) -> bool {
    matches!(source, ChainSource::Node(url) if without_password(url) != *url)
}

fn mark(home: &Home) -> PathBuf {
    home.keys().join("source-login")
}
