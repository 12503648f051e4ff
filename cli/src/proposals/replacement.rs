//! What a proposal of `dgt.admin_keys` does, in words.

use anyhow::Result;
use ledger_types::admin_keys::Step;
use ledger_types::{PublicKey, Rule, identity, setting};

use crate::ask::tell;
use crate::connection::client::Connection;
use crate::outcome::Report;
use crate::parties::belongings;
use crate::parties::member_ids::admin_keys;
use crate::parties::names::Names;
use crate::reading::voters::Voters;

const CLAIMS: &str =
    "pending orders and claims: dgt dec approvals. `dgt dec account claim` gives an account other owners";

/// If the protocol cannot be read, a step counts as one, so that no warning is lost.
fn step_in(node: &Connection, key: &str, value: &str) -> Option<Step> {
    let step = value.parse().ok().filter(|_| key == setting::ADMIN_KEYS);
    step.filter(|_| !node.protocol().is_ok_and(|protocol| !protocol.has(Rule::ReplacedAdminKeys)))
}

pub(crate) fn name_of(node: &Connection, id: &PublicKey) -> String {
    let id = id.to_string();
    Names::of(node, [&id]).get(&id).unwrap_or(id)
}

/// `None` for any other proposal.
pub(super) fn summary(node: &Connection, key: &str, value: &str) -> Option<String> {
    let Step { id, new } = step_in(node, key, value)?;
    Some(match (name_of(node, &id), new) {
        (name, Some((key, _))) => format!("the admin key {key} for {name}"),
        (name, None) => format!("that the other members can replace the admin key of {name}"),
    })
}

/// Prints what is at stake. Returns whether a person should confirm it.
pub(super) fn describe(node: &Connection, key: &str, value: &str) -> bool {
    let Some(Step { id, new: Some((new, _)) }) = step_in(node, key, value) else { return false };
    let name = name_of(node, &id);
    tell(format_args!(
        "note: whoever has the key {new} becomes {name}, and controls that member's coins, containers, users and vote. \
         Confirm that key with {name} in person, or by a channel that you trust"
    ));
    true
}

/// A later key signs as its member's id, so a list that has it gives no right.
pub(super) fn slip(node: &Connection, key: &str, list: &str) -> Result<Option<String>> {
    if ![identity::ALLOWED_KEYS, setting::CONTAINER_ADMINS].contains(&key) {
        return Ok(None);
    }
    let all = admin_keys(node)?;
    let later = identity::allowed_keys(list).filter_map(|key| key.parse().ok()).find(|key| all.is_later(key));
    Ok(later.map(|key: PublicKey| {
        format!(
            "{key} has no effect here, because this setting lists members by their ids, and not by their later admin \
             keys. Replace the key with its member's id {}",
            all.id_of(&key)
        )
    }))
}

/// What remains to be done after a key was replaced.
pub(super) fn advise(node: &Connection, key: &str, value: &str) -> Report {
    let Some(Step { id, new: Some((new, _)) }) = step_in(node, key, value) else { return Report::default() };
    let name = name_of(node, &id);
    let last = admin_keys(node).map(|all| all.line(&id).and_then(|line| line.last().copied()));
    // If that cannot be read, a vote may have replaced a stolen key.
    if last.map_or(true, |last| last.is_some_and(|last| last.key == new && last.voted_ms.is_some())) {
        let accounts = match belongings::accounts_of_member(node, id, &name) {
            Ok(lines) if lines.is_empty() => lines,
            Ok(lines) => [lines, vec![CLAIMS.to_owned()]].concat(),
            Err(error) => vec![format!("its accounts, which could not be listed: {error:#}")],
        };
        let accounts = String::from_iter(accounts.iter().flat_map(|line| ["  ", line, "\n"]));
        tell(format_args!(
            "Everything that the old key has signed stays in effect. {name} should therefore review the following \
             with its new key:\n  its users: dgt member users {name}\n  its nodes: dgt member list\n  its votes: dgt \
             proposal list\n  its containers' writers and holders: dgt container list\n{accounts}Then each operator \
             of a node with private values runs: dgt private accept {new}"
        ));
    }
    belongings::warn_of_open_for_member(node, id, &name)
}

/// Says who could take a member over once its line is open. Returns whether that takes less than a majority, which
/// a person should confirm.
pub(crate) fn warn_of_opening(node: &Connection, id: &PublicKey) -> Result<bool> {
    let (voters, name) = (Voters::read(node)?, name_of(node, id));
    if admin_keys(node)?.line(id).is_none() {
        let others = Vec::from_iter(voters.keys.iter().filter(|key| **key != id.to_string()));
        let names = Names::of(node, &others);
        let others =
            Vec::from_iter(others.iter().map(|key| names.get(key).unwrap_or_else(|| format!("{key:.16}"))));
        let who = match voters.threshold {
            _ if others.is_empty() => "any two members that are admitted later".to_owned(),
            1 => {
                format!("any one of {} (by first admitting a second admin key of its own)", others.join(", "))
            }
            needed if others.len() > 1 => {
                format!("any {} of {}", needed.min(others.len() as _), others.join(", "))
            }
            _ => format!("{} and a member that is admitted later", others.join(", ")),
        };
        tell(format_args!(
            "note: from now on and permanently, {who} can replace the admin key of {name}, and spend its coins"
        ));
        return Ok(!voters.needs_a_majority());
    }
    Ok(false)
}
