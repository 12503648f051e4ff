//! Progress reports, through which the caller can also cancel the work.

use super::error::SetError;

/// The progress of the work on one file.
#[derive(Clone, Copy, Debug)]
pub struct SetProgress<'a> {
    /// The action in progress, such as `writing`.
    pub action: &'static str,
    pub file: &'a str,
    pub unit: &'static str,
    pub done: u64,
    pub total: u64,
}

/// Receives progress reports while a set is created or checked. Returning an error cancels that operation.
pub type OnProgress<'a> = dyn FnMut(SetProgress<'_>) -> Result<(), SetError> + 'a;

impl<'a> SetProgress<'a> {
    pub(super) fn records(action: &'static str, file: &'a str, done: u64, total: u64) -> Self {
        Self { action, file, unit: "records", done, total }
    }

    pub fn task(&self) -> String {
        format!("{} {}", self.action, self.file)
    }
}
