//! `keys/unfinished-switch`: marks a node of a test network while `dgt testnet restore` replaces its files.
//!
//! All nodes are marked before the first file changes, and stay marked until the last file is durable. A marked node
//! refuses to start. So the nodes that can start always have the same saved state, wherever the command was killed.

use std::path::PathBuf;

use anyhow::{Context as _, Result};
use ledger::durable::{sync_folder, unless_missing};

use crate::home::Home;
use crate::home::refusal::{Refusal, Subject};
use crate::text_file::{read_text_file, write_whole};

/// The mark's name in `keys`.
pub const FILE: &str = "unfinished-switch";

/// # Errors
/// If the node is marked, even if the mark is unreadable.
pub fn check(home: &Home) -> Result<(), Refusal> {
    let path = file(home);
    if path.symlink_metadata().is_err() {
        return Ok(());
    }
    let text = read_text_file(&path).unwrap_or_default();
    let state = text.split_whitespace().next().unwrap_or("NAME").escape_debug();
    let what = format!("the switch of {} to a saved state did not finish", home.path().display());
    Err(Refusal::new(Subject::Folder, what, format!("run `dgt testnet restore DIR {state}` again")))
}

/// # Errors
/// If the mark cannot be written.
pub fn begin(home: &Home, state: &str) -> Result<()> {
    write_whole(&file(home), &format!("{state}\n"))
}

/// # Errors
/// If the mark cannot be removed.
pub fn finish(home: &Home) -> Result<()> {
    let path = file(home);
    let removed = unless_missing(std::fs::remove_file(&path)).and_then(|()| sync_folder(&home.keys()));
    removed.with_context(|| format!("removing {}", path.display()))
}

fn file(home: &Home) -> PathBuf {
    home.keys().join(FILE)
}
