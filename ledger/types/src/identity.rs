//! The addresses of policies and roles, and the policy and role names that the ledger itself reads. A policy is a list
//! of permitted and denied keys; a role says what a policy applies to.

use prost::Message as _;

use crate::address::Address;
use crate::hash::sha256;
use crate::proto::families::{Policy, PolicyList, Role, RoleList};
use crate::protocol::Protocol;
use crate::rule::Rule;

pub const FAMILY: &str = "sawtooth_identity";
pub const TOPOLOGY_FAMILY: &str = "dgt_topology";
pub const NAMESPACE: &str = "00001d";
pub const POLICY_PREFIX: &str = "00001d00";
pub const ROLE_PREFIX: &str = "00001d01";

/// The setting that lists the public keys allowed to change policies and roles. The keys are separated by commas.
pub const ALLOWED_KEYS: &str = "sawtooth.identity.allowed_keys";
/// The wildcard for policy entries. It matches every key.
pub const ANY_KEY: &str = "*";
/// The policy that is used when no role applies.
pub const DEFAULT_POLICY: &str = "default";
/// The fallback role for signers to whom no more specific role applies.
pub const TRANSACTOR: &str = "transactor";
/// The role for signers of batches.
pub const BATCH_SIGNER: &str = "transactor.batch_signer";
/// The role for signers of transactions whose family has no [role of its own](family_role).
pub const TRANSACTION_SIGNER: &str = "transactor.transaction_signer";

/// The role for signers of one family's transactions.
pub fn family_role(family: &str) -> String {
    format!("{TRANSACTION_SIGNER}.{family}")
}

/// Whether the family governs the network. Roles and the list of permitted families do not apply to these families;
/// otherwise a mistake in a role or in the list could never be corrected. Each governance family checks its signers
/// itself.
pub fn is_governance(family: &str, version: &str) -> bool {
    matches!((family, version), ("sawtooth_settings" | "dgt_settings" | FAMILY | TOPOLOGY_FAMILY, "1.0"))
}

/// Like [`is_governance`], with the removal of users where the protocol has that.
pub fn is_governance_under(protocol: Protocol, family: &str, version: &str) -> bool {
    is_governance(family, version)
        || protocol.has(Rule::UnblockedRemovals) && (family, version) == ("dgt_user", "1.1")
}

/// Splits the value of [`ALLOWED_KEYS`].
pub fn allowed_keys(value: &str) -> impl Iterator<Item = &str> {
    value.split(',').map(str::trim).filter(|key| !key.is_empty())
}

pub fn policy_address(name: &str) -> Address {
    address(POLICY_PREFIX, [(name, 62)])
}

/// The address of a role. The name is split into four parts, like [a setting's key](crate::setting::address).
pub fn role_address(name: &str) -> Address {
    let mut parts = name.splitn(4, '.');
    address(ROLE_PREFIX, [14, 16, 16, 16].map(|length| (parts.next().unwrap_or(""), length)))
}

/// Builds an address from `prefix` and the SHA-256 hash of each part, truncated to the given number of hex characters.
fn address<const N: usize>(prefix: &str, parts: [(&str, usize); N]) -> Address {
    let mut address = prefix.to_owned();
    for (part, length) in parts {
        address.push_str(&sha256(&[part.as_bytes()]).to_string()[..length]);
    }
    address.parse().expect("invariant: the prefix and parts total 70 hex characters")
}

/// Looks up a policy in `state_value`, the value stored at the policy's address. An undecodable value is treated as
/// absent. Such a value should not occur, because only the identity family writes to these addresses.
pub fn policy_of(name: &str, state_value: &[u8]) -> Option<Policy> {
    PolicyList::decode(state_value).ok()?.policies.into_iter().find(|policy| policy.name == name)
}

/// Like [`policy_of`], but for a role.
pub fn role_of(name: &str, state_value: &[u8]) -> Option<Role> {
    RoleList::decode(state_value).ok()?.roles.into_iter().find(|role| role.name == name)
}
