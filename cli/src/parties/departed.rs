//! Recognises the names of removed users and of members that have left. What they are given may be stuck for ever.
//!
//! An account's id is never checked, and so is the deliberate way to pay them.

use anyhow::{Error, Result};
use dgt_client::api::KeyKind;
use ledger_types::PublicKey;
use ledger_types::acting::role_key;
use ledger_types::admin_keys::AdminKeys;
use ledger_types::user::Group;
use txfamilies::dec::AccountId;
use txfamilies::member::{self, MemberRecord};

use crate::connection::client::Connection;
use crate::connection::pages::{Window, read_values};
use crate::outcome::{RefusalCode, Report, refusal};
use crate::output::printable;
use crate::parties::member_ids::admin_keys;
use crate::parties::{holders, names, users};

const FORMER_MEMBER: &str = "a member that has left";

/// A name stands for the `account` of an owner who was removed or has left, or of a role without users.
#[derive(Debug, thiserror::Error)]
#[error("{message}")]
pub(crate) struct Departed {
    pub(crate) account: AccountId,
    pub(crate) message: String,
}

/// The refusal of `name`, which stands for the `account` of `owner`.
pub(crate) fn refuse(name: &str, owner: &str, account: AccountId) -> Error {
    let message = format!(
        "nothing was sent: {name:?} belongs to {owner}, so what the account receives may be stuck. To use the account \
         anyway, write its id {account}"
    );
    Report::refused(RefusalCode::Usage).failing(Departed { account, message }.into())
}

/// Describes the owner of a key, if that is a removed user, a member that has left, or a user of such a member.
pub(crate) fn owner_of_key(
    node: &Connection,
    admin_keys: &AdminKeys,
    key: &PublicKey,
) -> Result<Option<String>> {
    let id = admin_keys.id_of(key);
    let user = users::record(node, &id)?;
    let is_proven_member = admin_keys.is_in_a_line(&id);
    if user.is_none() && !is_proven_member && holders::record_of(node, &id)?.is_none() {
        return Ok(None);
    }
    let members = users::members(node)?.0;
    if members.contains(&id) {
        return Ok(None);
    }
    Ok(match user {
        Some(user) if user.removed => Some(removed_user(&user.label)),
        Some(user) if !members.contains(&user.member) => Some(void_user(&user.label)),
        Some(_) => None,
        None if is_proven_member => Some(FORMER_MEMBER.to_owned()),
        // Any key can record a member's name.
        None => Some(format!("{FORMER_MEMBER}, or has not joined yet")),
    })
}

/// Like [`owner_of_key`], for the account behind an alias.
pub(crate) fn owner_of_account(
    node: &Connection,
    admin_keys: &AdminKeys,
    account: AccountId,
) -> Result<Option<String>> {
    if let Some((id, _)) = admin_keys.lines().find(|(id, _)| AccountId::of_key(id) == account) {
        return owner_of_key(node, admin_keys, id);
    }
    let Some(found) = names::of_accounts(node, &[account])?.pop() else { return Ok(None) };
    Ok(match found.kind {
        KeyKind::Removed => Some(removed_user(&found.name)),
        KeyKind::Void => Some(void_user(&found.name)),
        _ => None,
    })
}

/// Like [`owner_of_key`], for `member:KEY` and `member:KEY:ROLE`. Only present members are found by their names.
pub(crate) fn owner_of_group(node: &Connection, text: &str) -> Result<Option<String>> {
    match member_and_role(text) {
        Some((member, _)) if names::is_key_or_file(member) => {
            owner_of_key(node, &admin_keys(node)?, &holders::member_key(member)?)
        }
        _ => Ok(None),
    }
}

/// The refusal of `member:NAME` or `member:NAME:ROLE`, if only keys that are no members have recorded that name.
pub(crate) fn refusal_of_name(node: &Connection, text: &str) -> Result<Option<Error>> {
    let Some((name, role)) = member_and_role(text) else { return Ok(None) };
    let mut keys = Vec::new();
    // The text is refused in any case, so a list that is cut short only costs the better message.
    let _end = read_values(node, member::NAMESPACE, &Window::first(users::COUNTED), |values| {
        let records = values.iter().filter_map(|value| MemberRecord::decode(&value.data.0).ok());
        keys.extend(records.filter(|record| record.name == name).map(|record| record.key));
        Ok(())
    })?;
    let members = users::members(node)?.0;
    if keys.is_empty() || keys.iter().any(|key| members.contains(key)) {
        return Ok(None);
    }
    // Any key can record any name, so the advice names only the account of a key that has provably been a member.
    let admin_keys = admin_keys(node)?;
    keys.retain(|key| admin_keys.is_in_a_line(key));
    let [member] = keys[..] else {
        return Ok(Some(refusal(
            RefusalCode::Usage,
            format_args!(
                "nothing was sent: no present member is called {name:?}. To use the account of {FORMER_MEMBER}, write \
                 the account's id, which `dgt dec account id` prints for the member's key"
            ),
        )));
    };
    let key = match role {
        Some(role) => role_key(&member, role),
        None => member,
    };
    Ok(Some(refuse(text, FORMER_MEMBER, AccountId::of_key(&key))))
}

fn member_and_role(text: &str) -> Option<(&str, Option<&str>)> {
    let rest = text.strip_prefix(Group::PREFIX)?;
    Some(match rest.split_once(':') {
        Some((member, role)) => (member, Some(role)),
        None => (rest, None),
    })
}

fn removed_user(name: &str) -> String {
    format!("{}, a user who has been removed", printable(name))
}

fn void_user(name: &str) -> String {
    format!("{}, a user of {FORMER_MEMBER}", printable(name))
}
