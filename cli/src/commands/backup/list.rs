//! `dgt backup list`.

use std::io::Write;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result};
use api::BackupSummary;
use ledger::backup::{SetError, StoredSet};
use serde::Deserialize;

use crate::ask::doubt;
use crate::connection::admin_client::AdminClient;
use crate::output::printable;
use dgt::backup::summary;

/// How many characters of the network id are shown.
const SHORT: usize = 12;

/// The response to `GET /backups`.
#[derive(Deserialize)]
struct Listing {
    data: Vec<BackupSummary>,
    #[serde(default)]
    unreadable: Vec<String>,
}

/// The backups that a running node stores.
pub(super) fn request(client: &AdminClient) -> Result<Vec<BackupSummary>> {
    let Listing { data, unreadable } = client.get_whole("/backups")?;
    unreadable.iter().try_for_each(|reason| doubt(printable(reason)))?;
    Ok(data)
}

/// Finds backup sets. Each of `folders` is either a set or a folder of sets; subfolders that are not sets are skipped.
pub(super) fn find(folders: &[PathBuf]) -> Result<Vec<BackupSummary>> {
    let mut sets = Vec::new();
    for folder in folders {
        match StoredSet::open(folder) {
            Err(SetError::NoSet { .. }) if folder.is_dir() => {
                for inner in folders_in(folder)? {
                    match StoredSet::open(&inner) {
                        Ok(set) => sets.push(set),
                        Err(SetError::NoSet { .. }) => {}
                        Err(error) => doubt(error)?,
                    }
                }
            }
            set => sets.push(set?),
        }
    }
    sets.iter().try_for_each(|set| set.check_files_exist().or_else(doubt))?;
    Ok(sets.iter().map(|set| summary(set, &set.folder)).collect())
}

fn folders_in(folder: &Path) -> Result<Vec<PathBuf>> {
    let context = || folder.display().to_string();
    let mut folders = Vec::new();
    for entry in std::fs::read_dir(folder).with_context(context)? {
        let path = entry.with_context(context)?.path();
        if path.is_dir() {
            folders.push(path);
        }
    }
    folders.sort();
    Ok(folders)
}

pub(super) fn print(out: &mut dyn Write, sets: Vec<BackupSummary>) -> Result<()> {
    writeln!(out, "{:<20}  {:<SHORT$}  {:>8}  {:>10}  SET", "CREATED", "NETWORK", "HEIGHT", "BYTES")?;
    for BackupSummary { bytes, height, name, network_id, time } in sets {
        let network = &network_id.to_string()[..SHORT];
        writeln!(out, "{:<20}  {network}  {height:>8}  {bytes:>10}  {}", printable(&time), printable(&name))?;
    }
    Ok(())
}
