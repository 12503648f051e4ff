//! What a proposal of `sawtooth.settings.vote.authorized_keys` changes. A member is its admin key, so more than a vote
//! goes with that key.

use std::collections::BTreeMap;

use anyhow::Result;
use dgt_client::api::Container;
use ledger_types::identity::POLICY_PREFIX;
use ledger_types::proto::families::PolicyList;
use ledger_types::user::Group;
use ledger_types::{PublicKey, Rule};
use prost::Message as _;

use crate::ask::{NoDoubt, tell, warn};
use crate::connection::client::Connection;
use crate::connection::pages::{Window, read_list, read_values};
use crate::connection::settings::read_setting;
use crate::output::printable;
use crate::parties::belongings::{self, Belongings};
use crate::parties::names::Names;
use crate::parties::remaining_rights::RemainingRights;
use crate::parties::users::{self, COUNTED};
use crate::reading::voters::{Voters, split};

/// Of a member that leaves, so many keys that still have something are named.
const NAMED: usize = 20;

/// What depends on one admin key.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
struct Dependents {
    users: u64,
    policy_entries: u64,
    writer_entries: u64,
    /// The containers that it owns, or whose private values it holds.
    containers: u64,
}

/// Shows what a list of keys changes. Nobody sees that in the list itself, which may be older than the present one.
/// Returns whether a person should confirm the change.
pub(super) fn describe(connection: &Connection, value: &str) -> Result<bool> {
    let (present, proposed) = (Voters::read(connection)?.keys, split(value));
    let lacking = |these: &[String], others: &[String]| {
        Vec::from_iter(these.iter().filter(|it| !others.contains(it)).cloned())
    };
    let (added, removed) = (lacking(&proposed, &present), lacking(&present, &proposed));
    let names = Names::of(connection, added.iter().chain(&removed));
    let mut counts =
        BTreeMap::from_iter(added.iter().chain(&removed).map(|key| (key.clone(), Dependents::default())));
    let has_users = connection.protocol()?.has(Rule::Users);
    let mut has_warned = false;
    if has_users && !counts.is_empty() {
        // The member that is to go can make this slow, and must not be able to stop the vote that way.
        let gaps = count(connection, &mut counts).unwrap_or_else(|error| {
            vec![format!("cannot count everything that depends on these keys: {error:#}")]
        });
        gaps.iter().for_each(|gap| warn(NoDoubt::Certain, gap));
        has_warned = !gaps.is_empty();
    }
    for key in &added {
        eprintln!("note: the proposal adds the admin key {}", printable(&names.beside(key)));
        if counts[key].users > 0 {
            tell(format_args!(
                "note: that key was a member before. Adding the key again would make its {} active again",
                counted(counts[key].users, "user")
            ));
            has_warned = true;
        }
    }
    for key in &removed {
        eprintln!("note: the proposal removes the admin key {}", printable(&names.beside(key)));
        for list in lists_with(connection, &[key.as_str()])? {
            tell(format_args!("note: {}", list.describe("that key")));
            has_warned = true;
        }
        let all @ Dependents { users, policy_entries, writer_entries, containers } = counts[key];
        let has_things = has_users && print_belongings(connection, key, &names);
        if has_things || all != Dependents::default() {
            tell(format_args!(
                "note: removing the key invalidates {}, {policy_entries} of the policies' entries and {writer_entries} \
                     of the containers' writers. The key is also the owner or a holder of {}. To replace a key, \
                     see docs/operate/users.md#replacing-an-admin-key. If a company is leaving, see \
                     docs/operate/runbook.md#leaving",
                counted(users, "user"),
                counted(containers, "container")
            ));
            has_warned = true;
        }
    }
    Ok(has_warned)
}

/// The settings in which the keys that this list of admin keys removes would keep their rights.
pub(super) fn remaining_rights(connection: &Connection, value: &str) -> Result<Vec<RemainingRights>> {
    let (present, proposed) = (Voters::read(connection)?.keys, split(value));
    let removed: Vec<&str> =
        present.iter().filter(|key| !proposed.contains(key)).map(String::as_str).collect();
    lists_with(connection, &removed)
}

fn lists_with(connection: &Connection, keys: &[&str]) -> Result<Vec<RemainingRights>> {
    RemainingRights::find(keys, |setting| read_setting(connection, setting))
}

/// Names what a member, its roles and its users have not handed over. Returns whether there is anything.
fn print_belongings(connection: &Connection, key: &str, names: &Names) -> bool {
    let Ok(id) = key.parse() else { return false };
    let name = names.get(key).unwrap_or_else(|| format!("{key:.16}"));
    let (sentences, gaps) = match belongings::of_member(connection, id, &name) {
        Ok(Belongings { sentences, gaps, .. }) => (sentences, gaps),
        Err(error) => (Vec::new(), vec![format!("cannot list what {name} still owns: {error:#}")]),
    };
    sentences.iter().take(NAMED).for_each(|sentence| tell(format_args!("note: {sentence}")));
    if sentences.len() > NAMED {
        tell(format_args!(
            "note: {} more of the member's roles and users still have assets or rights",
            sentences.len() - NAMED
        ));
    }
    gaps.iter().for_each(|gap| warn(NoDoubt::Certain, gap));
    !sentences.is_empty() || !gaps.is_empty()
}

/// Returns which lists were cut short.
fn count(connection: &Connection, counts: &mut BTreeMap<String, Dependents>) -> Result<Vec<String>> {
    let mut add = |key: &str, field: fn(&mut Dependents) -> &mut u64| {
        counts.get_mut(key).into_iter().for_each(|it| *field(it) += 1);
    };
    let member_in = |text: &str| text.parse::<Group>().ok()?.member.as_ref().map(PublicKey::to_string);
    let users_end = users::scan_until(connection, COUNTED, |record| {
        if !record.removed {
            add(&record.member.to_string(), |it| &mut it.users);
        }
    })?;
    let policies_end = read_values(connection, POLICY_PREFIX, &Window::first(COUNTED), |values| {
        let policies = values.iter().filter_map(|value| PolicyList::decode(&value.data.0[..]).ok());
        let entries = policies.flat_map(|list| list.policies).flat_map(|policy| policy.entries);
        entries
            .filter_map(|entry| member_in(&entry.key))
            .for_each(|key| add(&key, |it| &mut it.policy_entries));
        Ok(())
    })?;
    let window = Window::first(COUNTED);
    let containers_end = read_list(connection, "/containers", &[], &window, |containers: Vec<Container>| {
        for Container { owner, writers, private, .. } in containers {
            writers
                .iter()
                .filter_map(|it| member_in(it))
                .for_each(|key| add(&key, |it| &mut it.writer_entries));
            // The holders include the owner.
            private
                .map_or(vec![owner], |it| it.holders)
                .iter()
                .for_each(|key| add(key, |it| &mut it.containers));
        }
        Ok(())
    })?;
    let gaps = [users_end.gap("users"), policies_end.gap("policies"), containers_end.gap("containers")];
    Ok(gaps.into_iter().flatten().collect())
}

fn counted(count: u64, noun: &str) -> String {
    format!("{count} {noun}{}", if count == 1 { "" } else { "s" })
}
