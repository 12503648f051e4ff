//! Recognises the folder of a node of the original DGT, whose default path is the same as ours.

use std::path::Path;

use ledger::store::pages::is_of_original_dgt;

use crate::home::Home;
use crate::home::refusal::{Refusal, Subject};

/// Must precede the other checks of a folder, whose advice is to replace or remove its files.
pub(super) fn check(home: &Home) -> Result<(), Refusal> {
    // The original has no network file. Where there is one, opening the ledger reports a stray file.
    if home.network_file().exists() {
        return Ok(());
    }
    let data = home.data();
    // A later check reports a folder that cannot be read.
    let Ok(entries) = std::fs::read_dir(&data) else { return Ok(()) };
    // The original numbers its files by the node's port, so the name may be none of ours.
    let is_block_file =
        |name: &str| name.starts_with("block-") && Path::new(name).extension() == Some("lmdb".as_ref());
    let has_original_blocks = entries.flatten().any(|entry| {
        is_block_file(&entry.file_name().to_string_lossy()) && is_of_original_dgt(&entry.path())
    });
    if !has_original_blocks {
        return Ok(());
    }
    let what = format!(
        "{} has a ledger of the original DGT or of Sawtooth, which dgt cannot continue",
        data.display()
    );
    let fix = "keep those files, and choose another folder with --home DIR. To move rows and balances, see \
               docs/build/original-dgt.md";
    Err(Refusal::new(Subject::Folder, what, fix))
}
