//! Finds the policy that applies to a role.

use std::collections::HashMap;
use std::fmt;
use std::sync::Arc;

use bytes::Bytes;
use ledger_types::Address;
use ledger_types::identity::{self, DEFAULT_POLICY, TRANSACTION_SIGNER, TRANSACTOR};

use super::key_filter::KeyFilter;
use crate::store::StoreError;

/// The maximum number of cached roles. Each family name has its own role and clients can invent family names, so the
/// cache needs a limit.
pub(super) const CACHED_ROLES: usize = 256;

pub(super) type ReadState<'a> = &'a dyn Fn(&Address) -> Result<Option<Bytes>, StoreError>;

/// A policy, and the role through which it applies.
#[derive(Debug)]
pub(super) struct Restriction {
    /// `None` if no role matched and the default policy applies.
    role: Option<String>,
    policy: String,
    pub(super) filter: Arc<KeyFilter>,
}

impl fmt::Display for Restriction {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "policy \"{}\"", self.policy)?;
        self.role.iter().try_for_each(|role| write!(f, " of role \"{role}\""))
    }
}

/// Caches role and policy lookups for one version of the state, including lookups that found nothing.
#[derive(Debug, Default)]
pub(super) struct RoleCache {
    roles: HashMap<String, Option<Arc<Restriction>>>,
    policies: HashMap<String, Option<Arc<KeyFilter>>>,
}

impl RoleCache {
    /// The restriction for `role`. If the role does not exist, falls back to the next more general role. `None` means
    /// that every key is permitted.
    pub(super) fn restriction(
        &mut self,
        role: &str,
        state: ReadState<'_>,
    ) -> Result<Option<Arc<Restriction>>, StoreError> {
        if let Some(cached) = self.roles.get(role) {
            return Ok(cached.clone());
        }
        let stored = state(&identity::role_address(role))?.and_then(|value| identity::role_of(role, &value));
        let restriction = match (stored, more_general(role)) {
            (Some(stored), _) => self.with_policy(Some(stored.name), stored.policy_name, state)?,
            (None, Some(general)) => self.restriction(general, state)?,
            (None, None) => self.with_policy(None, DEFAULT_POLICY.to_owned(), state)?,
        };
        if self.roles.len() < CACHED_ROLES {
            self.roles.insert(role.to_owned(), restriction.clone());
        }
        Ok(restriction)
    }

    fn with_policy(
        &mut self,
        role: Option<String>,
        policy: String,
        state: ReadState<'_>,
    ) -> Result<Option<Arc<Restriction>>, StoreError> {
        Ok(self.filter(&policy, state)?.map(|filter| Arc::new(Restriction { role, policy, filter })))
    }

    fn filter(&mut self, policy: &str, state: ReadState<'_>) -> Result<Option<Arc<KeyFilter>>, StoreError> {
        if let Some(cached) = self.policies.get(policy) {
            return Ok(cached.clone());
        }
        let value = state(&identity::policy_address(policy))?;
        let stored = value.and_then(|value| identity::policy_of(policy, &value));
        let filter = stored.map(|stored| Arc::new(KeyFilter::new(&stored.entries)));
        self.policies.insert(policy.to_owned(), filter.clone());
        Ok(filter)
    }
}

/// The more general role to fall back on if `role` is not defined.
fn more_general(role: &str) -> Option<&'static str> {
    [TRANSACTION_SIGNER, TRANSACTOR].into_iter().find(|general| role != *general && role.starts_with(general))
}
