//! The node's part of logging: the syntax of filters, the audit log, and a queue for lines. The program that runs the
//! node decides where the log goes.

mod audit;
mod commands;
mod lines;

use std::sync::Arc;

use api::LogLevels;
use tracing::level_filters::LevelFilter;
use tracing_subscriber::EnvFilter;

pub use audit::{AuditFiles, AuditLog};
pub(crate) use commands::CommandAuditor;
pub use commands::CommandRecord;
pub use lines::LogQueue;

/// The maximum length of a log filter, in bytes.
const LEVEL_BYTES: usize = 1024;

/// Parses a log filter: a single level such as `warn`, or levels by target such as `info,consensus=debug`.
pub fn parse_filter(text: &str) -> Result<EnvFilter, String> {
    let wrong =
        || "expected error, warn, info, debug, trace or off, or a list such as info,api=debug".to_owned();
    // Check the levels here, because `EnvFilter` would treat a misspelt level as the name of a target.
    let is_level = |part: &str| part.contains('=') || part.parse::<LevelFilter>().is_ok();
    if text.len() > LEVEL_BYTES || !text.split(',').all(|part| !part.is_empty() && is_level(part)) {
        return Err(wrong());
    }
    EnvFilter::try_new(text).map_err(|_| wrong())
}

/// A node's access to the log of its process.
#[derive(Clone)]
pub struct ProcessLog {
    /// Takes the lines of the audit log that go to no files. Without it, they become events with the target `audit`.
    pub lines: Option<LogQueue>,
    /// Lets the admin port show and change the filter.
    pub levels: Arc<dyn LogLevels>,
}

impl Default for ProcessLog {
    fn default() -> Self {
        Self { lines: None, levels: Arc::new(FixedLevels) }
    }
}

struct FixedLevels;

impl LogLevels for FixedLevels {
    fn filter(&self) -> String {
        String::new()
    }

    fn set_filter(&self, _filter: &str) -> Result<(), String> {
        Err("this node is embedded in another program, which controls the log".to_owned())
    }
}
