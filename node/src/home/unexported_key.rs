//! Remembers that no key bundle contains the node's vote key.
//!
//! A node that is restored from a bundle from before a rotation cannot vote, and by then the new key is lost. So a
//! rotation leaves the file `keys/unexported-key` with the new public key, and backups and `dgt doctor` warn until a bundle
//! with that key has been exported or imported.

use std::io;
use std::path::{Path, PathBuf};

use anyhow::Result;
use ledger::durable::unless_missing;
use ledger_types::VoteKey;

use crate::home::Home;
use crate::home::keys::write_line;
use crate::text_file::read_text_file;

/// The warning, without the fix.
pub const WARNING: &str = "no key bundle has been exported since the vote key was rotated. A node that is restored from an older bundle cannot \
     vote";

fn file(keys: &Path) -> PathBuf {
    keys.join("unexported-key")
}

pub(super) fn note(keys: &Path, key: VoteKey) -> Result<()> {
    write_line(&file(keys), &key.to_string(), 0o644)
}

/// Whether the node's saved bundles are all from before its last rotation.
pub fn is_bundle_outdated(home: &Home) -> bool {
    file(&home.keys()).exists()
}

/// Notes that a bundle exists outside the folder. The warning stays if the node has rotated again since the bundle was
/// read.
pub fn note_saved(home: &Home, is_in_bundle: impl Fn(VoteKey) -> bool) -> io::Result<()> {
    let file = file(&home.keys());
    let noted = read_text_file(&file).ok().and_then(|line| line.trim().parse().ok());
    if !file.exists() || noted.is_some_and(|key| !is_in_bundle(key)) {
        return Ok(());
    }
    unless_missing(std::fs::remove_file(file))
}
