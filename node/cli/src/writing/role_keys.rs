//! Finds the writes that a user has made for its roles, for a command without `--as`.
//!
//! An idempotency key belongs to one signer, so the ledger takes a retry without `--as` for a new request.

use anyhow::Result;
use dgt_client::api::{IdempotencyKey, KeyStatus};
use ledger_types::PublicKey;
use ledger_types::acting::role_key;
use txfamilies::dec::Label;

use crate::connection::client::Connection;
use crate::parties::users;

/// The status of one idempotency key for each of a user's roles.
#[derive(Default)]
pub(crate) struct RoleKeys(Vec<(String, KeyStatus)>);

impl RoleKeys {
    /// The reads are fresh, because a node that is behind would report a used key as unused.
    pub(crate) fn read(node: &Connection, user: PublicKey, key: &Label) -> Result<Self> {
        let node = Connection::of(&node.client()?.fresh());
        let Some(record) = users::record(&node, &user)? else { return Ok(Self::default()) };
        let mut statuses = Vec::new();
        for role in &record.roles {
            let signer = role_key(&record.member, role).to_string();
            let found: IdempotencyKey =
                node.data("/idempotency_key", &[("signer", &signer), ("key", key.as_str())])?;
            statuses.push((role.clone(), found.status));
        }
        Ok(Self(statuses))
    }

    /// The first role for which the key has this status.
    pub(crate) fn role_with(&self, wanted: KeyStatus) -> Option<&str> {
        self.0.iter().find(|(_, status)| *status == wanted).map(|(role, _)| role.as_str())
    }

    /// Describes the first role that has used or cancelled the key.
    pub(crate) fn describe_use(&self, key: &Label) -> Option<String> {
        let done = self.role_with(KeyStatus::Done).map(|role| (role, "used"));
        let (role, verb) = done.or(self.role_with(KeyStatus::Cancelled).map(|role| (role, "cancelled")))?;
        Some(format!("--as {role} may be missing: that role has already {verb} the idempotency key {key}"))
    }
}
