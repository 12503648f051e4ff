//! Brings commands that change a node's folder, such as `dgt client add`, into that node's audit log.
//!
//! A command cannot write that log itself: the log may be the node's standard error, and a daily file that root had
//! created would lock the node out. So the command leaves a small file in `keys`, which the node moves into the log
//! within a second, or at its next start.

use std::io::{self, Write as _};
use std::os::unix::fs::{MetadataExt as _, fchown};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::mpsc::{self, RecvTimeoutError};
use std::time::Duration;

use anyhow::{Context as _, Result};
use api::AuditCategory;
use ledger::durable::TempFile;
use serde::{Deserialize, Serialize};

use super::audit::AuditLog;
use crate::clock::wall_ms;
use crate::reason::reason;
use crate::text_file::read_text_file;
use crate::thread::Joined;

const PREFIX: &str = "unaudited-";
const SUFFIX: &str = ".json";
const INTERVAL: Duration = Duration::from_secs(1);

/// A command that has taken effect.
#[derive(Deserialize, Serialize)]
pub struct CommandRecord {
    time_ms: u64,
    /// Such as `client add`.
    command: String,
    detail: String,
    /// The account that ran the command.
    uid: u32,
}

impl CommandRecord {
    /// Leaves a record of this process's command in a node's folder `keys`. `detail` must not contain a secret.
    pub fn leave(keys: &Path, command: &str, detail: String) -> Result<()> {
        let uid = rustix::process::getuid().as_raw();
        let record = Self { time_ms: wall_ms(), command: command.to_owned(), detail, uid };
        // The names sort by time. Process ids would not be unique among containers.
        let unique = getrandom::u32().map_err(io::Error::other)?;
        let path = keys.join(format!("{PREFIX}{:015}-{unique:08x}{SUFFIX}", record.time_ms));
        let write = || {
            let mut file = TempFile::create(&path, 0o600)?;
            file.write_all(&serde_json::to_vec(&record)?)?;
            // The node must be able to read a file that another user has written, and only root can give a file away.
            // The folder may be a volume that belongs to root.
            let node_user = keys.join("net.priv").metadata().or_else(|_| keys.metadata())?.uid();
            if fchown(file.file(), Some(node_user), None).is_err() {
                file.set_mode(0o644)?;
            }
            file.publish()
        };
        write().with_context(|| format!("writing {}", path.display()))
    }

    /// Reads and removes a record. One that cannot be removed is an error, because it would be logged again and again.
    fn take(path: &Path) -> Result<Self> {
        let text = read_text_file(path)?;
        let record = serde_json::from_str(&text).with_context(|| format!("{} is damaged", path.display()))?;
        std::fs::remove_file(path).with_context(|| format!("removing {}", path.display()))?;
        Ok(record)
    }

    /// The line has the fields that every request has, so that programs which read the log need no second format.
    fn write_to(self, log: &AuditLog) {
        let event = serde_json::json!({
            "category": AuditCategory::Admin, "address": null, "method": "COMMAND", "path": self.command, "status": 200,
            "ms": 0, "uid": self.uid, "detail": self.detail,
        });
        // The time comes from a file, and one after the year 9999 could not be formatted.
        log.write(self.time_ms.min(wall_ms()), &event, true);
    }
}

/// The thread that moves records into the audit log. When dropped, it moves the last ones and ends.
pub(crate) struct CommandAuditor {
    _stop: mpsc::Sender<()>,
    _thread: Joined,
}

impl CommandAuditor {
    pub(crate) fn start(
        keys: PathBuf,
        log: Arc<AuditLog>,
        on_panic: impl FnOnce(String) + Send + 'static,
    ) -> Result<Self> {
        let (stop, stopped) = mpsc::channel();
        let run = move || {
            let mut failed = Vec::new();
            move_records(&keys, &log, &mut failed);
            while stopped.recv_timeout(INTERVAL) == Err(RecvTimeoutError::Timeout) {
                move_records(&keys, &log, &mut failed);
            }
            move_records(&keys, &log, &mut failed);
        };
        let thread = Joined::spawn("commands", on_panic, run).context("starting a thread")?;
        Ok(Self { _stop: stop, _thread: thread })
    }
}

/// `failed` are the files that have been reported, so that each is reported only once.
fn move_records(folder: &Path, log: &AuditLog, failed: &mut Vec<PathBuf>) {
    let names = folder
        .read_dir()
        .into_iter()
        .flatten()
        .flatten()
        .filter_map(|entry| entry.file_name().into_string().ok());
    let records = names.filter(|name| name.starts_with(PREFIX) && name.ends_with(SUFFIX));
    let mut paths = Vec::from_iter(records.map(|name| folder.join(name)).filter(|path| path.is_file()));
    paths.sort();
    for path in paths {
        match CommandRecord::take(&path) {
            Ok(record) => record.write_to(log),
            Err(_) if failed.contains(&path) => {}
            Err(error) => {
                tracing::error!(
                    reason = reason(&error),
                    "cannot add a command to the audit log; inspect and remove that file"
                );
                failed.push(path);
            }
        }
    }
}
