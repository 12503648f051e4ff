//! Errors from the state tree and its records.

use thiserror::Error;

use super::key::NodeKey;

/// A failed read or update of the state. The cause is always this node's storage, never a client's input.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
pub enum StateError {
    #[error("no state for version {version}: it was pruned or never stored")]
    NoVersion { version: u64 },
    #[error("state node {key} is missing")]
    MissingNode { key: NodeKey },
    #[error("state node {key} is damaged: {reason}")]
    DamagedNode { key: NodeKey, reason: &'static str },
    #[error("state presence record {key} is damaged: {reason}")]
    DamagedPresence { key: String, reason: &'static str },
    #[error("record {record} is damaged: {reason}")]
    DamagedRecord { record: String, reason: String },
    #[error("state store: {0}")]
    Store(String),
}
