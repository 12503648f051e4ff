//! `dgt backup list`.

use std::io::Write;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result};
use api::BackupSummary;
use ledger::backup::{SetError, StoredSet};
use serde::Deserialize;

use crate::ask::refuse_incomplete;
use crate::connection::admin_client::AdminClient;
use crate::output::printable;
use dgt::backup::summary;

/// How many characters of the network id are shown.
const SHORT: usize = 12;

/// The response to `GET /backups`, or the same for local folders.
#[derive(Deserialize)]
pub(super) struct Listing {
    data: Vec<BackupSummary>,
    #[serde(default)]
    unreadable: Vec<String>,
}

/// The backups that a running node stores.
pub(super) fn request(client: &AdminClient) -> Result<Listing> {
    client.get_whole("/backups")
}

/// Finds backup sets. Each of `folders` is either a set or a folder of sets; subfolders that are not sets are skipped.
pub(super) fn find(folders: &[PathBuf]) -> Result<Listing> {
    let (mut sets, mut unreadable) = (Vec::new(), Vec::new());
    for folder in folders {
        match StoredSet::open(folder) {
            Err(SetError::NoSet { .. }) if folder.is_dir() => {
                for inner in folders_in(folder)? {
                    match StoredSet::open(&inner) {
                        Ok(set) => sets.push(set),
                        Err(SetError::NoSet { .. }) => {}
                        Err(error) => unreadable.push(error.to_string()),
                    }
                }
            }
            set => sets.push(set?),
        }
    }
    unreadable
        .extend(sets.iter().filter_map(|set| set.check_files_exist().err()).map(|error| error.to_string()));
    Ok(Listing { data: sets.iter().map(|set| summary(set, &set.folder)).collect(), unreadable })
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

/// Fails only after the list, because whoever looks for a backup to restore needs the sound ones.
pub(super) fn print(out: &mut dyn Write, Listing { data, unreadable }: Listing) -> Result<()> {
    writeln!(out, "{:<20}  {:<SHORT$}  {:>8}  {:>10}  SET", "CREATED", "NETWORK", "HEIGHT", "BYTES")?;
    for BackupSummary { bytes, height, lacks_private_values, name, network_id, time } in data {
        let network = &network_id.to_string()[..SHORT];
        let mark = if lacks_private_values { "  (lacks private values)" } else { "" };
        writeln!(
            out,
            "{:<20}  {network}  {height:>8}  {bytes:>10}  {}{mark}",
            printable(&time),
            printable(&name)
        )?;
    }
    let problems: Vec<String> = unreadable.iter().map(|reason| printable(reason)).collect();
    if problems.is_empty() { Ok(()) } else { refuse_incomplete(problems.join("\n")) }
}
