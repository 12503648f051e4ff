//! Reasons why a node refuses to start. `dgt start` reports them. `dgt doctor` runs the same checks, so that an
//! operator can find these problems before starting the node.

use thiserror::Error;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Subject {
    Folder,
    Keys,
    Network,
    Settings,
}

#[derive(Clone, Debug, Error)]
#[error("{what}: {fix}")]
pub struct Refusal {
    pub subject: Subject,
    /// What is wrong.
    pub what: String,
    /// How to fix it.
    pub fix: String,
}

impl Refusal {
    pub fn new(subject: Subject, what: impl Into<String>, fix: impl Into<String>) -> Self {
        Self { subject, what: what.into(), fix: fix.into() }
    }
}
