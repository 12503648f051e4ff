//! The audit log: one line of JSON for each request, in daily files or on standard error.

use std::fs::File;
use std::io::{self, Write};
use std::os::unix::fs::{MetadataExt as _, OpenOptionsExt as _};
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result};
use api::{AuditCategory, AuditEvent, AuditSink};
use ledger::durable::create_private_folder;
use serde::Serialize;
use tracing::{Level, enabled};
use tracing_appender::rolling::{RollingFileAppender, Rotation};
use txfamilies::container::timestamp;

use super::lines::LogQueue;
use crate::clock;

/// The daily files of one node's audit log. Dropping them writes the lines that still wait.
pub struct AuditFiles(LogQueue);

impl AuditFiles {
    /// `kept` is the number of files, or 0 for all. `log` is the queue of the ordinary log.
    pub fn open(folder: &Path, kept: usize, log: Option<LogQueue>) -> Result<Self> {
        let context = || format!("log.audit: cannot write to {}", folder.display());
        let files = DailyFiles::open(folder, kept).with_context(context)?;
        Ok(Self(LogQueue::to(AuditWriter { files, log }).with_context(context)?))
    }

    pub fn lines(&self) -> LogQueue {
        self.0.clone()
    }
}

impl Drop for AuditFiles {
    fn drop(&mut self) {
        self.0.close();
    }
}

struct DailyFiles {
    folder: PathBuf,
    kept: usize,
    appender: RollingFileAppender,
    /// The inode of the file that the appender has open.
    inode: Option<u64>,
}

impl DailyFiles {
    fn open(folder: &Path, kept: usize) -> Result<Self> {
        create_private_folder(folder)?;
        // The appender would let all users read its file. An operator can set up the folder for the group of a log
        // shipper.
        let mode = crate::group_access::file_mode(folder);
        File::options().append(true).create(true).mode(mode).open(folder.join(Self::todays_name()))?;
        for name in Self::daily_names(folder).unwrap_or_default() {
            // The file may belong to another user.
            let _ = crate::group_access::restrict(&folder.join(name), folder);
        }
        let appender = RollingFileAppender::builder()
            .rotation(Rotation::DAILY)
            .filename_prefix("audit")
            .filename_suffix("jsonl")
            .build(folder)?;
        if kept > 0
            && let Err(error) = Self::delete_all_but(kept, folder)
        {
            tracing::warn!(%error, "cannot delete the old files of the audit log");
        }
        Ok(Self { folder: folder.to_owned(), kept, appender, inode: Self::todays_inode(folder) })
    }

    /// Goes by the dates in the names. The appender would go by when the files were created, which a copy changes.
    fn delete_all_but(kept: usize, folder: &Path) -> io::Result<()> {
        let mut days = Self::daily_names(folder)?;
        days.sort();
        days.iter().rev().skip(kept).try_for_each(|name| std::fs::remove_file(folder.join(name)))
    }

    /// The names of the files up to today's.
    fn daily_names(folder: &Path) -> io::Result<Vec<String>> {
        let today = Self::todays_name();
        let names = folder.read_dir()?.flatten().filter_map(|entry| entry.file_name().into_string().ok());
        let is_daily = |name: &String| {
            name.len() == today.len() && name.starts_with("audit.") && name.contains(".jsonl")
        };
        Ok(names.filter(is_daily).filter(|name| *name <= today).collect())
    }

    fn todays_name() -> String {
        format!("audit.{:.10}.jsonl", clock::utc(clock::wall_ms()))
    }

    fn todays_inode(folder: &Path) -> Option<u64> {
        folder.join(Self::todays_name()).metadata().ok().map(|it| it.ino())
    }

    /// On a new day, or if today's file was renamed, compressed or deleted, the lines go to a new one.
    fn write(&mut self, lines: &[u8]) -> Result<()> {
        if Self::todays_inode(&self.folder) != self.inode {
            *self = Self::open(&self.folder, self.kept)?;
        }
        Ok(self.appender.write_all(lines)?)
    }
}

/// The audit files. If a write fails, for example because the disk is full, the lines go to the ordinary log so that
/// they are not lost.
struct AuditWriter {
    files: DailyFiles,
    log: Option<LogQueue>,
}

impl Write for AuditWriter {
    fn write(&mut self, lines: &[u8]) -> io::Result<usize> {
        if let Err(error) = self.files.write(lines) {
            tracing::error!(%error, "cannot write to the audit log; writing its lines to this log instead");
            self.log.as_ref().map_or_else(|| emit(lines), |log| log.put(lines));
        }
        Ok(lines.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        self.files.appender.flush()
    }
}

pub struct AuditLog {
    /// Identifies this node when the logs of several nodes are merged.
    pub node: String,
    pub lines: Option<LogQueue>,
}

#[derive(Serialize)]
struct AuditLine<'a, Event> {
    time: String,
    target: &'static str,
    node: &'a str,
    #[serde(flatten)]
    event: &'a Event,
}

impl AuditLog {
    pub(super) fn write(&self, time_ms: u64, event: &impl Serialize, is_important: bool) {
        let time = timestamp::format(time_ms.cast_signed());
        let line = AuditLine { time, target: "audit", node: &self.node, event };
        let mut line = serde_json::to_vec(&line).expect("invariant: an audit event is always serializable");
        line.push(b'\n');
        let put = if is_important { LogQueue::put_important } else { LogQueue::put };
        self.lines.as_ref().map_or_else(|| emit(&line), |log| put(log, &line));
    }
}

impl AuditSink for AuditLog {
    fn is_enabled(&self, category: AuditCategory) -> bool {
        match category {
            // Ignore the log filter, so that an operator cannot hide these requests by changing it.
            AuditCategory::Admin | AuditCategory::Private => true,
            AuditCategory::Connect => enabled!(target: "audit::connect", Level::DEBUG),
            AuditCategory::Write => enabled!(target: "audit::write", Level::DEBUG),
            AuditCategory::Query => enabled!(target: "audit::query", Level::DEBUG),
        }
    }

    fn is_full(&self) -> bool {
        self.lines.as_ref().is_some_and(LogQueue::is_backlogged)
    }

    fn record(&self, event: &AuditEvent) {
        self.write(clock::wall_ms(), event, event.is_important());
    }
}

/// Passes lines to the subscriber of a program that has a log of its own.
fn emit(lines: &[u8]) {
    String::from_utf8_lossy(lines).lines().for_each(|line| tracing::info!(target: "audit", "{line}"));
}
