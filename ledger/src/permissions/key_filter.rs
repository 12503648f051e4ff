//! An indexed form of a policy, so that a key can be checked without scanning the policy's entries.

use std::collections::HashMap;

use ledger_types::PublicKey;
use ledger_types::identity::ANY_KEY;
use ledger_types::proto::families::policy::{Entry, EntryType};
use ledger_types::user::{Group, User};

#[derive(Debug, Default)]
pub(super) struct KeyFilter {
    listed: HashMap<PublicKey, KeyRule>,
    others: KeyRule,
    /// The permitted groups, numbered in the order of their entries.
    groups: HashMap<Group, usize>,
}

/// What the entries say about a key.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum KeyRule {
    Permit,
    /// It is denied unless one of this many groups, whose entries come earlier, includes it.
    DenyAfter(usize),
}

impl Default for KeyRule {
    fn default() -> Self {
        Self::DenyAfter(0)
    }
}

impl KeyFilter {
    /// The first entry that matches a key decides whether that key is permitted. As in Sawtooth, an entry with no type
    /// or with an invalid key matches nothing.
    pub(super) fn new(entries: &[Entry]) -> Self {
        let mut filter = Self::default();
        for entry in entries.iter().filter(|entry| entry.r#type() != EntryType::Unset) {
            let groups = filter.groups.len();
            let permits = entry.r#type() == EntryType::PermitKey;
            let rule = if permits { KeyRule::Permit } else { KeyRule::DenyAfter(groups) };
            if entry.key == ANY_KEY {
                return Self { others: rule, ..filter };
            }
            if let Ok(key) = entry.key.parse() {
                filter.listed.entry(key).or_insert(rule);
            } else if permits && let Ok(group) = entry.key.parse() {
                filter.groups.entry(group).or_insert(groups);
            }
        }
        Self { others: KeyRule::DenyAfter(filter.groups.len()), ..filter }
    }

    pub(super) fn rule(&self, key: &PublicKey) -> KeyRule {
        self.listed.get(key).copied().unwrap_or(self.others)
    }

    /// The rule of an entry that denies this very key.
    pub(super) fn denial_of(&self, key: &PublicKey) -> Option<KeyRule> {
        self.listed.get(key).copied().filter(|rule| *rule != KeyRule::Permit)
    }

    /// Whether one of the first `groups` includes the user.
    pub(super) fn admits(&self, user: &User, groups: usize) -> bool {
        user.groups().any(|group| self.groups.get(&group).is_some_and(|number| *number < groups))
    }
}
