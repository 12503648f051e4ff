//! What keys own. A removal or a vote takes away a key's rights, but nothing that it owns, and on a closed network the
//! key can then no longer hand that over.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::Result;
use dgt_client::api::{Container, KeyKind};
use ledger_types::acting::role_key;
use ledger_types::user::{self, UserRecord};
use ledger_types::{Protocol, PublicKey};
use txfamilies::dec::{self, AccountId, DecRecord, Owners, RecordName, Signers};

use crate::ask::tell;
use crate::connection::client::Connection;
use crate::connection::pages::{Window, read_list, read_pages, read_values};
use crate::output::printable;
use crate::parties::names::{self, with_names};
use crate::parties::users::{self, COUNTED};

/// So many things of one key are named.
const NAMED: usize = 20;
/// For so many of a member's users or roles, a request of its own is made.
const ASKED: usize = 200;
/// So many earlier records of one user are read.
const REVISIONS: u64 = 100;

#[derive(Default)]
pub(crate) struct Belongings {
    /// One for each key that has something. It begins with the key's name.
    pub(crate) sentences: Vec<String>,
    /// The first accounts that have one of the keys among their owners.
    shared_accounts: BTreeSet<AccountId>,
}

/// Warns of what keys of a member keep after their removal, and of what belongs to those of its `roles` that have no user
/// any more. The change is already made, so a failure is only a warning.
pub(crate) fn review_departure(
    node: &Connection,
    member: (PublicKey, &str),
    removed: BTreeMap<PublicKey, String>,
    roles: BTreeSet<String>,
) {
    if let Err(error) = tell_of_departure(node, member, removed, roles) {
        tell(format_args!("warning: cannot tell what the users and their roles still have: {error:#}"));
    }
}

fn tell_of_departure(
    node: &Connection,
    (member, name): (PublicKey, &str),
    mut keys: BTreeMap<PublicKey, String>,
    roles: BTreeSet<String>,
) -> Result<()> {
    for role in without_users(node, member, roles)? {
        keys.insert(role_key(&member, &role), format!("member:{name}:{role}, which has no user left,"));
    }
    let Belongings { sentences, shared_accounts } =
        if keys.is_empty() { Belongings::default() } else { of_keys(node, &keys)? };
    if sentences.is_empty() {
        return Ok(());
    }
    sentences.iter().for_each(|sentence| tell(format_args!("warning: {sentence}")));
    let how = if node.protocol()? < Protocol::V6 { "once the network runs dgt.protocol 6, " } else { "" };
    for account in names::of_accounts(node, &Vec::from_iter(shared_accounts)).unwrap_or_default() {
        if matches!(account.kind, KeyKind::Role | KeyKind::Member) {
            let (id, name) = (printable(&account.key), printable(&account.name));
            tell(format_args!(
                "note: {id} is the account of {name}. If too few of its owners are left, {how}its member regains it by:\n  \
                 dgt dec account claim {id} --owners M ACCOUNT...{}",
                node.flag()
            ));
        }
    }
    tell(
        "note: what is the company's should belong to a role that has users: docs/operate/users.md#what-a-role-owns",
    );
    Ok(())
}

fn without_users(
    node: &Connection,
    member: PublicKey,
    mut roles: BTreeSet<String>,
) -> Result<BTreeSet<String>> {
    if roles.is_empty() {
        return Ok(roles);
    }
    let now_ms = node.now_ms()?;
    let seen = users::scan(node, COUNTED, |user| {
        if user.member == member && !user.removed && user.expires_ms.is_none_or(|end_ms| now_ms <= end_ms) {
            roles.retain(|role| !user.roles.contains(role));
        }
    })?;
    // A role's user may be among those that were not read.
    Ok(if seen < COUNTED { roles } else { BTreeSet::new() })
}

/// The keys behind a member, by their names: its id, its roles, and the users that it has not removed.
pub(crate) fn keys_of_member(
    node: &Connection,
    id: PublicKey,
    name: &str,
) -> Result<BTreeMap<PublicKey, String>> {
    let mut keys = BTreeMap::from([(id, name.to_owned())]);
    let (mut roles, mut changed) = (BTreeSet::new(), Vec::new());
    users::scan(node, COUNTED, |user| {
        if user.member == id {
            keys.extend((!user.removed).then(|| (user.key, format!("the key of {name}/{}", user.label))));
            changed.extend((user.sequence > 1).then_some(user.key));
            roles.extend(user.roles);
        }
    })?;
    // A role that its last user has lost is only in that user's earlier records.
    for key in changed.iter().take(ASKED) {
        let address = user::address(key);
        read_pages(node, node.client()?.revisions(&address).at_most(REVISIONS), |revisions| {
            for value in revisions.iter().filter_map(|revision| revision.value.as_ref()) {
                node.check_record(&address, &value.0)?;
                let record = UserRecord::decode(&value.0).filter(|record| record.member == id);
                roles.extend(record.into_iter().flat_map(|record| record.roles));
            }
            Ok(())
        })?;
    }
    keys.extend(roles.iter().map(|role| (role_key(&id, role), format!("member:{name}:{role}"))));
    Ok(keys)
}

/// A line for each account of a member or of its roles, with its owners. Whoever had the admin key could reach them all.
pub(crate) fn accounts_of_member(node: &Connection, id: PublicKey, name: &str) -> Result<Vec<String>> {
    let keys = keys_of_member(node, id, name)?;
    let own = keys.iter().filter(|(key, name)| **key == id || name.starts_with(user::Group::PREFIX));
    let mut lines = Vec::new();
    for (key, name) in own.take(ASKED) {
        let value = node.state(&RecordName::Account(AccountId::of_key(key)).address())?;
        if let Some(DecRecord::Account(account)) = value.map(|it| DecRecord::decode(&it)).transpose()? {
            let owners = match &account.owners {
                Owners::Several(owners) => with_names(node, &format!(", whose owners are {owners}")),
                _ => String::new(),
            };
            lines.push(printable(&format!("the account of {name}{owners}: dgt dec history {}", account.id)));
        }
    }
    Ok(lines)
}

pub(crate) fn of_keys(node: &Connection, names: &BTreeMap<PublicKey, String>) -> Result<Belongings> {
    let keys = BTreeMap::from_iter(names.iter().map(|(key, name)| (key.to_string(), name)));
    let accounts = BTreeMap::from_iter(names.iter().map(|(key, name)| (AccountId::of_key(key), name)));
    let (mut found, mut seen) = (BTreeMap::<&String, Vec<String>>::new(), [0; 2]);
    let mut shared_accounts = BTreeSet::new();
    read_values(node, dec::NAMESPACE, &Window::first(COUNTED), |values| {
        seen[0] += values.len() as u64;
        for record in values.iter().filter_map(|it| DecRecord::decode(&it.data.0).ok()) {
            if let DecRecord::Account(account) = &record
                && let Owners::Several(owners) = &account.owners
                && owners.members.iter().any(|owner| accounts.contains_key(owner))
                && shared_accounts.len() < ASKED
            {
                shared_accounts.insert(account.id);
            }
            for (account, what) in claims_on_record(record) {
                if let Some(name) = accounts.get(&account) {
                    found.entry(name).or_default().push(what);
                }
            }
        }
        Ok(())
    })?;
    read_list(node, "/containers", &[], &Window::first(COUNTED), |containers: Vec<Container>| {
        seen[1] += containers.len() as u64;
        for (key, what) in containers.into_iter().flat_map(claims_on_container) {
            if let Some(name) = keys.get(&key) {
                found.entry(name).or_default().push(what);
            }
        }
        Ok(())
    })?;
    if seen.iter().any(|count| *count >= COUNTED) {
        tell(format_args!("note: only the first {COUNTED} accounts and containers were searched"));
    }
    let sentence = |(name, mut things): (&String, Vec<String>)| {
        let more = things.len().checked_sub(NAMED).filter(|more| *more > 0);
        things.truncate(NAMED);
        things.sort();
        things.extend(more.map(|more| format!("and {more} more")));
        printable(&format!("{name} still {}", things.join("; ")))
    };
    Ok(Belongings { sentences: found.into_iter().map(sentence).collect(), shared_accounts })
}

/// The accounts that have a claim on a record, each with that claim in words.
fn claims_on_record(record: DecRecord) -> Vec<(AccountId, String)> {
    let each = |signers: &Signers, what: &str| {
        Vec::from_iter(signers.members.iter().map(|member| (*member, what.to_owned())))
    };
    match record {
        DecRecord::Account(account) => {
            let coins = format!("has {} coins", account.amount(account.balance));
            let mut claims = Vec::from_iter((account.balance > 0).then_some((account.id, coins)));
            if let Owners::Several(owners) = &account.owners {
                claims.extend(each(owners, &format!("is an owner of the account {}", account.id)));
            }
            claims
        }
        DecRecord::Coin(coin) => [
            vec![(coin.charter.admin, "is the coin's admin".to_owned())],
            each(&coin.charter.issuers, "is an issuer of the coin"),
            each(&coin.charter.signers, "is a signer of the consortium's account"),
        ]
        .concat(),
        DecRecord::Hold(hold) => [
            (hold.payer, format!("gets the hold {} back if that is refunded", hold.name)),
            (hold.payee, format!("is the payee of the hold {}", hold.name)),
        ]
        .into_iter()
        .chain(hold.arbiter.map(|arbiter| (arbiter, format!("is the arbiter of the hold {}", hold.name))))
        .collect(),
        DecRecord::Holding(holding) => vec![(holding.account, format!("has tokens of {}", holding.token))],
        DecRecord::Token(token) => vec![(token.issuer, format!("issues the token {}", token.id))],
        DecRecord::Target(target) => vec![(target.owner, format!("owns the target {}", target.id))],
        _ => Vec::new(),
    }
}

fn claims_on_container(Container { name, owner, writers, private, .. }: Container) -> Vec<(String, String)> {
    let holders = private.into_iter().flat_map(|it| it.holders).filter(|key| *key != owner);
    let holders = holders.map(|key| (key, format!("holds the private values of {name}")));
    let writers = writers.into_iter().map(|key| (key, format!("writes the container {name}")));
    holders.chain(writers).chain([(owner.clone(), format!("owns the container {name}"))]).collect()
}
