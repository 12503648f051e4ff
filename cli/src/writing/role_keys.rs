//! Finds the writes that a user has made with `--as` for a command without that flag, and the other way round.
//!
//! An idempotency key belongs to one signer, so the ledger takes such a retry for a new request.

use anyhow::Result;
use dgt_client::api::{IdempotencyKey, KeyStatus};
use ledger_types::PublicKey;
use ledger_types::acting::role_key;
use txfamilies::request::Key;

use crate::connection::client::Connection;
use crate::parties::users;

/// The status of one idempotency key for the other signers that a user may mean. `None` is the user without a role.
#[derive(Default)]
pub(crate) struct RoleKeys(Vec<(Option<String>, KeyStatus)>);

impl RoleKeys {
    /// `signer` is the command's signer: the user, or one of its roles. Roles are not compared with each other, because
    /// each may take its own step of a workflow under one key.
    pub(crate) fn read(node: &Connection, user: PublicKey, signer: PublicKey, key: &Key) -> Result<Self> {
        // A node that is behind would report a used key as unused.
        let node = Connection::of(&node.client()?.fresh());
        let Some(record) = users::record(&node, &user)? else { return Ok(Self::default()) };
        let others = if signer == user {
            Vec::from_iter(
                record.roles.iter().map(|role| (Some(role.clone()), role_key(&record.member, role))),
            )
        } else {
            vec![(None, user)]
        };
        let mut statuses = Vec::new();
        for (role, other) in others {
            let found: IdempotencyKey =
                node.data("/idempotency_key", &[("signer", &other.to_string()), ("key", key.as_str())])?;
            statuses.push((role, found.status));
        }
        Ok(Self(statuses))
    }

    /// The first role for which the key has this status.
    pub(crate) fn role_with(&self, wanted: KeyStatus) -> Option<&str> {
        self.0.iter().find(|(_, status)| *status == wanted).and_then(|(role, _)| role.as_deref())
    }

    /// Describes the first of the other signers for which the key has this status, if that is a use or a cancellation.
    pub(crate) fn describe(&self, key: &Key, wanted: KeyStatus) -> Option<String> {
        let (role, _) = self.0.iter().find(|(_, status)| *status == wanted)?;
        let verb = if wanted == KeyStatus::Cancelled { "cancelled" } else { "used" };
        Some(match role {
            Some(role) => {
                format!("--as {role} may be missing: that role has already {verb} the idempotency key {key}")
            }
            None => format!(
                "--as may be a mistake: this user has already {verb} the idempotency key {key} without --as"
            ),
        })
    }

    /// Describes the first of the other signers that has used or cancelled the key.
    pub(crate) fn describe_use(&self, key: &Key) -> Option<String> {
        self.describe(key, KeyStatus::Done).or_else(|| self.describe(key, KeyStatus::Cancelled))
    }
}
