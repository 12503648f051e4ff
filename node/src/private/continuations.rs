//! The private dumps that `dgt backup create --fetch --incremental` has put into the node's folder of sets.
//!
//! A continuation cannot be restored, and `--keep` never deletes it. So if its client was interrupted, only a purge
//! removes the erased values in time. The node cannot tell such a continuation from one that is being downloaded.

use std::fs;
use std::path::Path;
use std::time::Duration;

use anyhow::Result;
use ledger::backup::StoredSet;
use ledger::durable::{sync_folder, unless_missing};
use ledger::private::{Rewriting, is_private_dump};

/// A day's blocks take a few hundred MB, so this is enough even for a slow link.
const DOWNLOAD_TIME: Duration = Duration::from_secs(3_600);

fn with_private_values(sets: &Path) -> Result<Vec<StoredSet>> {
    let mut found = StoredSet::all_in(sets)?;
    found.retain(|set| set.manifest.is_continuation() && set.manifest.private.is_some());
    Ok(found)
}

/// Whether a purge would probably break a download. The oldest continuation decides, so that a schedule whose runs are
/// all interrupted cannot put a purge off for ever.
pub(super) fn may_be_downloading(sets: &Path) -> bool {
    // The manifest's own time is from before the files were written.
    let age = |set: &StoredSet| {
        let completed = set.folder.metadata().and_then(|folder| folder.modified()).ok()?;
        Some(completed.elapsed().unwrap_or_else(|ahead| ahead.duration()))
    };
    let found = with_private_values(sets).unwrap_or_default();
    found.iter().filter_map(age).max().is_some_and(|oldest| oldest < DOWNLOAD_TIME)
}

/// The folders of the sets that may be continuations with private values. A purge must not delete them, because they
/// may as well be whole backups that can be repaired.
pub(super) fn unreadable(sets: &Path) -> Result<Vec<String>> {
    let mut folders = Vec::new();
    for folder in StoredSet::with_unreadable_manifest(sets)? {
        if may_have_private_dump(&folder) {
            folders.push(folder.display().to_string());
        }
    }
    Ok(folders)
}

fn may_have_private_dump(folder: &Path) -> bool {
    let Ok(entries) = fs::read_dir(folder) else { return folder.exists() };
    entries.flatten().any(|entry| is_private_dump(&entry.file_name().to_string_lossy()))
}

/// Deletes the continuations that have private values. Their clients may be deleting them, too.
pub(super) fn delete(_no_backup_runs: &Rewriting<'_>, sets: &Path) -> Result<()> {
    for set in with_private_values(sets)? {
        let folder = set.folder.clone();
        // A power loss must not bring the dump back without the manifest by which it is found.
        if let Some(private) = &set.manifest.private {
            unless_missing(fs::remove_file(folder.join(&private.dump)))?;
            unless_missing(sync_folder(&folder))?;
        }
        match crate::backup::gap_mark::delete_set(&folder) {
            Err(error) if folder.exists() => return Err(error.into()),
            _ => tracing::info!(?folder, "the purge deleted a backup that was never fetched"),
        }
    }
    Ok(())
}
