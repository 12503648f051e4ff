//! An indexed form of a policy, so that a key can be checked without scanning the policy's entries.

use std::collections::HashMap;

use ledger_types::PublicKey;
use ledger_types::identity::ANY_KEY;
use ledger_types::proto::families::policy::{Entry, EntryType};

#[derive(Debug, Default)]
pub(super) struct KeyFilter {
    /// Whether each listed key is permitted.
    listed: HashMap<PublicKey, bool>,
    permits_others: bool,
}

impl KeyFilter {
    /// The first entry that matches a key decides whether that key is permitted. As in Sawtooth, an entry with no type
    /// or with an invalid key matches nothing.
    pub(super) fn new(entries: &[Entry]) -> Self {
        let mut filter = Self::default();
        for entry in entries.iter().filter(|entry| entry.r#type() != EntryType::Unset) {
            let permits = entry.r#type() == EntryType::PermitKey;
            if entry.key == ANY_KEY {
                filter.permits_others = permits;
                break;
            }
            if let Ok(key) = entry.key.parse() {
                filter.listed.entry(key).or_insert(permits);
            }
        }
        filter
    }

    pub(super) fn permits(&self, key: &PublicKey) -> bool {
        self.listed.get(key).copied().unwrap_or(self.permits_others)
    }
}
