//! The settings that give rights to a key even after its member is removed. Only a vote takes the key out of them.

use anyhow::Result;

use super::inventory::LISTS_OF_KEYS;
use crate::output::{printable, shell_word};

/// A setting that lists the key of a member that is to be removed.
pub(crate) struct RemainingRights {
    pub(crate) setting: &'static str,
    /// The setting's other keys, separated by commas.
    others: String,
}

impl RemainingRights {
    /// `read` returns the value of a setting.
    pub(crate) fn find(removed: &[&str], read: impl Fn(&str) -> Result<Option<String>>) -> Result<Vec<Self>> {
        let mut found = Vec::new();
        for setting in LISTS_OF_KEYS {
            let value = read(setting)?.unwrap_or_default();
            let listed = value.split(',').map(str::trim).filter(|key| !key.is_empty());
            let (leaving, others): (Vec<&str>, Vec<&str>) = listed.partition(|key| removed.contains(key));
            if !leaving.is_empty() {
                found.push(Self { setting, others: others.join(",") });
            }
        }
        Ok(found)
    }

    /// The command that proposes the setting without the removed keys.
    pub(crate) fn proposal(&self) -> String {
        format!("dgt proposal create {}", shell_word(&format!("{}={}", self.setting, self.others)))
    }

    pub(crate) fn describe(&self, key: &str) -> String {
        format!(
            "{key} is still listed in {}, and keeps those rights until the members accept `{}`",
            self.setting,
            printable(&self.proposal())
        )
    }
}
