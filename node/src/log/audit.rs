//! The audit log: one line of JSON for each request, in daily files or on standard error.

use std::io::{self, Write};
use std::path::Path;
use std::time::{Duration, UNIX_EPOCH};

use anyhow::{Context as _, Result};
use api::{AuditCategory, AuditEvent, AuditSink};
use serde::Serialize;
use tracing::{Level, enabled};
use tracing_appender::rolling::{RollingFileAppender, Rotation};

use super::lines::LogQueue;
use super::{AUDIT_LINES, LINES};
use crate::clock;

const FILES_KEPT: usize = 30;

/// Sends the audit log to daily files in a folder instead of standard error.
pub(crate) fn audit_to(folder: &Path) -> Result<()> {
    let context = || format!("log.audit: cannot write to {}", folder.display());
    std::fs::create_dir_all(folder).with_context(context)?;
    let appender = RollingFileAppender::builder()
        .rotation(Rotation::DAILY)
        .filename_prefix("audit")
        .filename_suffix("jsonl")
        .max_log_files(FILES_KEPT)
        .build(folder)
        .with_context(context)?;
    let _ = AUDIT_LINES.set(LogQueue::to(AuditFiles(appender)).with_context(context)?);
    Ok(())
}

/// The audit files. If a write fails, for example because the disk is full, the lines go to the ordinary log so that
/// they are not lost.
struct AuditFiles(RollingFileAppender);

impl Write for AuditFiles {
    fn write(&mut self, lines: &[u8]) -> io::Result<usize> {
        if let Err(error) = self.0.write_all(lines) {
            tracing::error!(%error, "cannot write to the audit log; writing its lines here instead");
            LINES.get().into_iter().for_each(|log| log.put(lines));
        }
        Ok(lines.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        self.0.flush()
    }
}

pub(crate) struct AuditLog {
    /// Identifies this node when the logs of several nodes are merged.
    pub node: String,
}

#[derive(Serialize)]
struct AuditLine<'a> {
    time: String,
    target: &'static str,
    node: &'a str,
    #[serde(flatten)]
    event: &'a AuditEvent,
}

impl AuditSink for AuditLog {
    fn is_enabled(&self, category: AuditCategory) -> bool {
        match category {
            // Ignore the log filter, so that an operator cannot hide admin requests by changing it.
            AuditCategory::Admin => true,
            AuditCategory::Connect => enabled!(target: "audit::connect", Level::DEBUG),
            AuditCategory::Write => enabled!(target: "audit::write", Level::DEBUG),
            AuditCategory::Query => enabled!(target: "audit::query", Level::DEBUG),
        }
    }

    fn record(&self, event: &AuditEvent) {
        let time = humantime::format_rfc3339_millis(UNIX_EPOCH + Duration::from_millis(clock::wall_ms()));
        let line = AuditLine { time: time.to_string(), target: "audit", node: &self.node, event };
        let mut line = serde_json::to_vec(&line).expect("invariant: an audit event is always serializable");
        line.push(b'\n');
        let put = if event.has_operator() { LogQueue::put_important } else { LogQueue::put };
        AUDIT_LINES.get().or(LINES.get()).into_iter().for_each(|log| put(log, &line));
    }
}
