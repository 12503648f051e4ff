//! Finds out whether a change of a policy or a role lets in every key where only known keys were permitted.

use std::collections::{BTreeMap, BTreeSet};

use ledger_types::identity::{
    ANY_KEY, BATCH_SIGNER, DEFAULT_POLICY, TRANSACTION_SIGNER, TRANSACTOR, family_role,
};
use ledger_types::proto::families::policy::EntryType;
use ledger_types::proto::families::{Policy, Role};

/// Whether a policy permits a key that none of its entries names.
pub(crate) fn permits_strangers<'a>(entries: impl IntoIterator<Item = (EntryType, &'a str)>) -> bool {
    entries.into_iter().find(|(_, key)| *key == ANY_KEY).is_some_and(|(kind, _)| kind == EntryType::PermitKey)
}

pub(crate) fn is_open(policy: &Policy) -> bool {
    permits_strangers(policy.entries.iter().map(|entry| (entry.r#type(), entry.key.as_str())))
}

/// A network's roles and policies, as far as they concern strangers.
#[derive(Clone)]
pub(crate) struct Permissions {
    /// The name of each role's policy.
    pub(crate) roles: BTreeMap<String, String>,
    /// Whether each policy permits strangers.
    pub(crate) policies: BTreeMap<String, bool>,
}

impl Permissions {
    pub(crate) fn of(roles: &[Role], policies: &[Policy]) -> Self {
        Self {
            roles: roles.iter().map(|role| (role.name.clone(), role.policy_name.clone())).collect(),
            policies: policies.iter().map(|policy| (policy.name.clone(), is_open(policy))).collect(),
        }
    }

    /// What any key can sign under `next`, but not now, such as "batches".
    pub(crate) fn opened_by(&self, next: &Self) -> Vec<String> {
        let prefix = family_role("");
        let mut signed = vec![
            ("batches".to_owned(), vec![BATCH_SIGNER, TRANSACTOR]),
            ("transactions".to_owned(), vec![TRANSACTION_SIGNER, TRANSACTOR]),
        ];
        for role in BTreeSet::from_iter(self.roles.keys().chain(next.roles.keys())) {
            if let Some(family) = role.strip_prefix(&prefix) {
                signed.push((
                    format!("transactions of {family}"),
                    vec![role.as_str(), TRANSACTION_SIGNER, TRANSACTOR],
                ));
            }
        }
        signed.retain(|(_, roles)| !self.admits(roles) && next.admits(roles));
        signed.into_iter().map(|(what, _)| what).collect()
    }

    /// The first of the `roles` that exists decides, and otherwise the default policy.
    fn admits(&self, roles: &[&str]) -> bool {
        match roles.iter().find_map(|role| self.roles.get(*role)) {
            // The ledger rejects a role whose policy does not exist.
            Some(policy) => self.policies.get(policy) == Some(&true),
            None => self.policies.get(DEFAULT_POLICY) != Some(&false),
        }
    }
}
