//! The rules of the identity family, with Sawtooth's error messages.

use bytes::Bytes;
use ledger_types::family::{ApplyError, Context, FamilyDescription, TransactionFamily};
use ledger_types::identity::{ALLOWED_KEYS, FAMILY, NAMESPACE, allowed_keys, policy_address, role_address};
use ledger_types::proto::families::policy::{Entry, EntryType};
use ledger_types::proto::families::{Policy, PolicyList, Role, RoleList};
use ledger_types::user::Group;
use ledger_types::{Address, Protocol, Rule, Transaction, setting};
use prost::Message;

use super::payload::Payload;
use crate::named_value::unreadable_state;

#[derive(Clone, Copy, Debug)]
pub struct IdentityFamily;

impl TransactionFamily for IdentityFamily {
    fn describe(&self) -> FamilyDescription {
        FamilyDescription {
            names: &[FAMILY],
            version: "1.0",
            namespaces: &[NAMESPACE],
            commands: &["policy", "role"],
        }
    }

    fn since(&self) -> Protocol {
        Rule::Permissions.since()
    }

    fn apply(&self, transaction: &Transaction, context: &mut dyn Context) -> Result<(), ApplyError> {
        check_signer(context, &transaction.header.signer_public_key)?;
        let payload = Payload::decode(&transaction.payload)?;
        let (Payload::Policy(Policy { name, .. }) | Payload::Role(Role { name, .. })) = &payload;
        context.add_event("identity/update", vec![("updated".to_owned(), name.clone())], Bytes::new())?;
        match payload {
            Payload::Policy(policy) => set_policy(context, policy),
            Payload::Role(role) => set_role(context, role),
        }
    }
}

fn check_signer(context: &mut dyn Context, signer: &str) -> Result<(), ApplyError> {
    // Read the current state directly, because `Context::setting` reads the parent block's state. As in Sawtooth,
    // adding or removing a key must take effect immediately, even within a block.
    let value = context.get(&setting::address(ALLOWED_KEYS))?;
    let allowed = value.and_then(|value| setting::value_of(ALLOWED_KEYS, &value)).unwrap_or_default();
    if allowed_keys(&allowed).any(|key| key == signer) {
        return Ok(());
    }
    Err(ApplyError::invalid(format!(
        "The transaction signer is not authorized to submit transactions: \"{signer}\""
    )))
}

fn set_policy(context: &mut dyn Context, policy: Policy) -> Result<(), ApplyError> {
    if context.protocol().has(Rule::Users) {
        policy.entries.iter().try_for_each(check_group).map_err(ApplyError::Invalid)?;
    }
    let address = policy_address(&policy.name);
    let mut list: PolicyList = load(context, &address)?;
    insert_sorted(&mut list.policies, policy, |policy| &policy.name);
    Ok(context.set(address, list.encode_to_vec().into())?)
}

/// A group cannot be denied: its member decides who is in it, and could take the key out.
fn check_group(entry: &Entry) -> Result<(), String> {
    match entry.r#type() {
        _ if !entry.key.starts_with(Group::PREFIX) => Ok(()),
        EntryType::PermitKey => entry.key.parse::<Group>().map(drop),
        EntryType::DenyKey | EntryType::Unset => Err("a group can only be permitted".to_owned()),
    }
}

fn set_role(context: &mut dyn Context, role: Role) -> Result<(), ApplyError> {
    let Role { name, policy_name } = &role;
    let PolicyList { policies } = load(context, &policy_address(policy_name))?;
    if !policies.iter().any(|policy| policy.name == *policy_name) {
        return Err(ApplyError::invalid(format!(
            "Cannot set Role: {name}, the Policy: {policy_name} is not set."
        )));
    }
    let address = role_address(name);
    let mut list: RoleList = load(context, &address)?;
    insert_sorted(&mut list.roles, role, |role| &role.name);
    Ok(context.set(address, list.encode_to_vec().into())?)
}

/// Loads the list of policies or roles at an address. It is a list because several names may map to the same address.
fn load<L: Message + Default>(context: &mut dyn Context, address: &Address) -> Result<L, ApplyError> {
    L::decode(context.get(address)?.unwrap_or_default()).map_err(|_| unreadable_state())
}

/// Inserts an item into a list that is sorted by name, replacing any item with the same name.
fn insert_sorted<T>(list: &mut Vec<T>, item: T, name: fn(&T) -> &str) {
    match list.binary_search_by(|other| name(other).cmp(name(&item))) {
        Ok(index) => list[index] = item,
        Err(index) => list.insert(index, item),
    }
}
