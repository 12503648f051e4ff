//! The public keys that are authorized to vote on settings, and the changes that they may make.

use ledger_types::family::{ApplyError, Context};
use ledger_types::setting;

use super::entries;
use super::values::{FIXED_AT_GENESIS, authorized_keys, check_value, is_topology_change};
use crate::topology;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Electorate {
    /// The authorized public keys in hex, as the setting lists them.
    pub(super) keys: Vec<String>,
    /// The number of votes needed to accept a proposal, or to reject it.
    pub(super) threshold: usize,
}

impl Electorate {
    /// Reads the authorized keys and the threshold, which is 1 if it is not set.
    pub(super) fn read(context: &mut dyn Context) -> Result<Self, ApplyError> {
        let keys = entries::read(context, setting::AUTHORIZED_KEYS)?.unwrap_or_default();
        let threshold = match entries::read(context, setting::APPROVAL_THRESHOLD)? {
            None => 1,
            Some(text) => {
                text.parse().map_err(|_| ApplyError::invalid("approval_threshold must be an integer"))?
            }
        };
        Ok(Self { keys: authorized_keys(&keys).map(str::to_owned).collect(), threshold })
    }

    /// Whether a key may propose and vote. While there are no authorized keys, any key may do so.
    pub(super) fn admits(&self, key: &str) -> bool {
        self.keys.is_empty() || self.is_member(key)
    }

    pub(super) fn is_member(&self, key: &str) -> bool {
        self.keys.iter().any(|known| known == key)
    }

    /// Checks whether a setting may take a new value in the current state.
    pub(super) fn check_change(
        &self,
        context: &mut dyn Context,
        key: &str,
        value: &str,
    ) -> Result<(), ApplyError> {
        if self.keys.is_empty() && key != setting::AUTHORIZED_KEYS {
            return Err(ApplyError::invalid(format!("Cannot set \"{key}\" until authorized_keys is set.")));
        }
        if is_topology_change(key, context.protocol()) {
            return topology::check_proposal(context, value);
        }
        check_value(key, value, context.protocol()).map_err(ApplyError::Invalid)?;
        if FIXED_AT_GENESIS.contains(&key) && entries::read(context, key)?.is_some() {
            return Err(ApplyError::invalid(format!("Setting {key} is fixed at genesis")));
        }
        if key == setting::AUTHORIZED_KEYS && authorized_keys(value).count() < self.threshold {
            return Err(ApplyError::invalid(format!(
                "authorized_keys must be at least as many as the approval_threshold of {}",
                self.threshold
            )));
        }
        let is_beyond = |threshold: usize| threshold > self.keys.len();
        if key == setting::APPROVAL_THRESHOLD && value.parse().is_ok_and(is_beyond) {
            return Err(ApplyError::invalid(
                "approval_threshold must be less than or equal to number of authorized_keys",
            ));
        }
        Ok(())
    }
}
