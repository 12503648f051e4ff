//! Reasons why a node refuses to start. `dgt start` reports them. `dgt doctor` runs the same checks, so that an
//! operator can find these problems before starting the node.

use thiserror::Error;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Subject {
    Folder,
    Keys,
    Network,
}

#[derive(Clone, Debug, Error)]
#[error("{what}: {fix}")]
pub(crate) struct Refusal {
    pub(crate) subject: Subject,
    /// What is wrong.
    pub(crate) what: String,
    /// How to fix it.
    pub(crate) fix: String,
}

impl Refusal {
    pub(crate) fn new(subject: Subject, what: impl Into<String>, fix: impl Into<String>) -> Self {
        Self { subject, what: what.into(), fix: fix.into() }
    }
}
