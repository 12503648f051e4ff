//! Requests a backup from a running node.

use std::io::IsTerminal as _;
use std::path::Path;
use std::sync::mpsc::{Receiver, RecvTimeoutError, channel};
use std::time::Duration;

use anyhow::{Result, anyhow};
use api::{BackupOptions, BackupProgress, BackupRequest, CreatedBackup, SafeName};

use crate::ask::{NoDoubt, warn};
use crate::connection::admin_client::AdminClient;
use crate::output::printable;
use crate::output::progress::Progress;
use dgt::reason::reason;

const POLL: Duration = Duration::from_millis(250);

pub(super) fn name_of(set: &Path) -> Result<SafeName> {
    let name = set.to_string_lossy();
    name.parse().map_err(|rule| {
        anyhow!("{name}: with --url, pass the name of a backup in the node's backup folder; {rule}")
    })
}

pub(super) fn create(
    client: &AdminClient,
    request: &BackupRequest,
    options: BackupOptions,
) -> Result<CreatedBackup> {
    std::thread::scope(|scope| {
        let (_running, finished) = channel();
        if std::io::stderr().is_terminal() {
            scope.spawn(move || show_progress(client, &finished));
        }
        client.post(&format!("/backups{}", options.query()), request)
    })
}

/// Deletes a set that was to leave the node, also if it has not: a schedule that fails every night must not fill the disk.
pub(super) fn release(client: &AdminClient, name: &SafeName, has_arrived: bool) {
    let query = if has_arrived { "?arrived=true" } else { "" };
    if let Err(error) = client.delete(&format!("/backups/{name}{query}")) {
        warn(
            NoDoubt::TooLate,
            format_args!(
                "the node may still store the backup {name}, because the request to delete the backup failed: {}. \
                 Remove the backup with `dgt backup delete`",
                reason(&error)
            ),
        );
    }
}

fn show_progress(client: &AdminClient, finished: &Receiver<()>) {
    let mut bar = Progress::default();
    while finished.recv_timeout(POLL) == Err(RecvTimeoutError::Timeout) {
        if let Ok(BackupProgress { done, task, total, unit }) = client.get("/backup_progress") {
            bar.show(&printable(&task), &printable(&unit), done, Some(total));
        }
    }
    bar.clear();
}
