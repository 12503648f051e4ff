//! The key with which a user signs without `--key`.
//!
//! A script never gets a new one. In another home folder it would sign as a stranger, whose ids are all unused.

use std::os::unix::fs::MetadataExt as _;
use std::path::PathBuf;

use anyhow::Result;
use ledger_types::signature::Curve;

use dgt::home::keys::{KeyFiles, client_folder};

pub(crate) fn files() -> Result<KeyFiles> {
    Ok(KeyFiles::new(&client_folder()?, "default"))
}

/// Gives the user who has created a network a key to write with. Returns the file if the key is new. The network does
/// not need the key, so a failure is no error.
pub(crate) fn provide() -> Option<PathBuf> {
    if !has_own_home() {
        return None;
    }
    let files = files().ok()?;
    // Reading a key could warn about it, or need its agent.
    if files.private.exists() {
        return None;
    }
    files.read_or_make(Curve::Ed25519).ok()?;
    Some(files.private)
}

/// Whether this process may add to `~/.dgt`. Root's files in the home of another user would lock that user out.
pub(crate) fn has_own_home() -> bool {
    let Some(home) = std::env::home_dir().and_then(|home| home.metadata().ok()) else { return false };
    !rustix::process::geteuid().is_root() || home.uid() == 0
}
