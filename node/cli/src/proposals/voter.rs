//! The keys that can vote on the network's settings.

use anyhow::Result;
use ledger_types::setting;
use txfamilies::settings::authorized_keys;

use crate::client::Connection;
use crate::governance::read_setting;

pub(crate) struct Voters {
    /// Public keys in hex.
    pub(crate) keys: Vec<String>,
    /// How many of them must accept a proposal.
    pub(crate) threshold: u64,
}

impl Voters {
    pub(crate) fn read(connection: &Connection) -> Result<Self> {
        let keys = read_setting(connection, setting::AUTHORIZED_KEYS)?.unwrap_or_default();
        let threshold = read_setting(connection, setting::APPROVAL_THRESHOLD)?;
        Ok(Self { keys: split(&keys), threshold: threshold.and_then(|text| text.parse().ok()).unwrap_or(1) })
    }
}

/// Splits a list of authorized keys.
pub(super) fn split(keys: &str) -> Vec<String> {
    authorized_keys(keys).map(str::to_owned).collect()
}
