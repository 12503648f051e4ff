//! The keys that can vote on the network's settings.

use anyhow::Result;
use ledger_types::{Rule, setting};
use txfamilies::settings::{authorized_keys, needs_a_majority, votes_to_replace};

use crate::connection::client::Connection;
use crate::connection::settings::read_setting;

pub(crate) struct Voters {
    /// Public keys in hex.
    pub(crate) keys: Vec<String>,
    /// How many of them must accept a proposal.
    pub(crate) threshold: u64,
    /// Whether the protocol can replace admin keys.
    has_steps: bool,
}

impl Voters {
    pub(crate) fn read(connection: &Connection) -> Result<Self> {
        let keys = read_setting(connection, setting::AUTHORIZED_KEYS)?.unwrap_or_default();
        let threshold = read_setting(connection, setting::APPROVAL_THRESHOLD)?;
        let has_steps = connection.protocol()?.has(Rule::ReplacedAdminKeys);
        Ok(Self {
            keys: split(&keys),
            has_steps,
            threshold: threshold.and_then(|text| text.parse().ok()).unwrap_or(1),
        })
    }

    pub(crate) fn needs_a_majority(&self) -> bool {
        needs_a_majority(self.threshold as usize, self.keys.len())
    }

    /// How many votes a proposal for this setting needs.
    pub(crate) fn needed_for(&self, key: &str) -> u64 {
        let is_step = self.has_steps && key == setting::ADMIN_KEYS;
        if is_step {
            votes_to_replace(self.threshold as usize, self.keys.len()) as u64
        } else {
            self.threshold
        }
    }
}

/// Splits a list of authorized keys.
pub(crate) fn split(keys: &str) -> Vec<String> {
    authorized_keys(keys).map(str::to_owned).collect()
}
