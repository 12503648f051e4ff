//! Decides whether a folder's group may read the copies of the ledger and the logs in it.
//!
//! Unrelated users may share a primary group, so the ordinary mode 0755 is no consent. A folder is set up for its group
//! if it is closed to other users, or has the setgid bit. `TempFolder::create_for_backup` has this rule for backup sets.

use std::io;
use std::os::unix::fs::MetadataExt as _;
use std::path::Path;

use ledger::durable::{GROUP_READABLE, restrict_to_group, restrict_to_owner};

const OTHERS: u32 = 0o007;
const SETGID: u32 = 0o2000;

fn is_for_group(folder: &Path) -> bool {
    let Ok(found) = folder.metadata() else { return false };
    let is_open_to_others = found.mode() & OTHERS != 0;
    !is_open_to_others || found.mode() & SETGID != 0
}

/// The mode of a new file in or below the folder.
pub(crate) fn file_mode(folder: &Path) -> u32 {
    if is_for_group(folder) { GROUP_READABLE } else { 0o600 }
}

/// Takes a file or a folder from other users, and also from its group unless `folder` is set up for that group.
pub(crate) fn restrict(path: &Path, folder: &Path) -> io::Result<()> {
    if is_for_group(folder) { restrict_to_group(path) } else { restrict_to_owner(path) }
}
