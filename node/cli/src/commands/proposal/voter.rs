//! The keys that can vote on the network's settings.

use anyhow::Result;
use ledger_types::setting;
use txfamilies::settings::authorized_keys;

use crate::client::Connection;
use crate::commands::settings::read_setting;

pub(super) struct Voters {
    /// Public keys in hex.
    pub(super) keys: Vec<String>,
    /// How many of them must accept a proposal.
    pub(super) threshold: u64,
}

impl Voters {
    pub(super) fn read(connection: &Connection) -> Result<Self> {
        let keys = read_setting(connection, setting::AUTHORIZED_KEYS)?.unwrap_or_default();
        let threshold = read_setting(connection, setting::APPROVAL_THRESHOLD)?;
        Ok(Self { keys: split(&keys), threshold: threshold.and_then(|text| text.parse().ok()).unwrap_or(1) })
    }
}

/// Splits a list of authorized keys.
pub(super) fn split(keys: &str) -> Vec<String> {
    authorized_keys(keys).map(str::to_owned).collect()
}
