//! What keys own, and what they have left open. A removal or a vote takes away a key's rights, but nothing that it owns,
//! and on a closed network the key can then no longer hand that over. Its offers, holds and approvals stay in force, too.
//!
//! Every revocation gets its list from [`of_keys`].

use std::collections::{BTreeMap, BTreeSet};

use anyhow::Result;
use dgt_client::api::KeyKind;
use ledger_types::acting::role_key;
use ledger_types::user::{self, UserRecord};
use ledger_types::{PublicKey, Rule};
use txfamilies::dec::{AccountId, DecRecord, Owners, RecordName};

use crate::ask::{NoDoubt, tell, warn};
use crate::connection::client::Connection;
use crate::connection::pages::read_pages;
use crate::outcome::{Outcome, Report};
use crate::output::printable;
use crate::parties::inventory::Inventory;
use crate::parties::names::{self, with_names};
use crate::parties::users::{self, COUNTED};

/// So many possessions of one key are named.
pub(super) const NAMED: usize = 20;
/// So many open orders of one key are named. Each may need an action.
const NAMED_OPEN: usize = 1_000;
/// For so many of a member's users or roles, a request of its own is made.
const ASKED: usize = 200;
/// So many earlier records of one user are read.
const REVISIONS: u64 = 100;

const CLOSING: &str = "\
The change is in force, but offers, holds and approvals outlast it. Close each one that you do not want:
  an offer, or an approved order:  dgt dec reject ID --by ACCOUNT
  an approved payout:              dgt dec reject ID --payout
  a target that is for sale:       dgt dec sell ID --withdraw
  a hold, as its payee or arbiter: dgt dec refund NAME
A user in the role closes a role's items, with --as ROLE. See docs/operate/users.md#what-a-key-leaves-open";

/// Keys by their names.
pub(crate) type NamedKeys = BTreeMap<PublicKey, String>;

#[derive(Default)]
pub(crate) struct Belongings {
    /// One for each key that has something. It begins with the key's name.
    pub(crate) sentences: Vec<String>,
    /// Why the sentences may be incomplete.
    pub(crate) gaps: Vec<String>,
    /// The first accounts that have a revoked key among their owners.
    shared_accounts: BTreeSet<AccountId>,
    has_possessions: bool,
    /// Whether coins or tokens can still move. Votes do not count.
    has_open_orders: bool,
}

impl Belongings {
    /// Prints the list after the revocation has taken effect. The revocation is incomplete if anything may be open.
    fn print(&self) -> Report {
        self.sentences.iter().for_each(|sentence| tell(format_args!("note: {sentence}")));
        self.gaps.iter().for_each(|gap| warn(NoDoubt::TooLate, gap));
        // Nothing is closed here: the list also has the orders of a role's other users, and a rejection is final.
        if self.has_open_orders {
            tell(CLOSING);
        }
        if self.has_open_orders || !self.gaps.is_empty() {
            Report::of(Outcome::Incomplete)
        } else {
            Report::default()
        }
    }
}

/// Lists all that the `revoked` keys own or have left open. `kept` are the keys of roles or members that stay in use, but
/// for which a revoked key could act. Of those, only what is open is listed.
pub(crate) fn of_keys(node: &Connection, revoked: &NamedKeys, kept: &NamedKeys) -> Result<Belongings> {
    if revoked.is_empty() && kept.is_empty() {
        return Ok(Belongings::default());
    }
    let inventory = Inventory::read(node, revoked.keys().chain(kept.keys()).copied().collect())?;
    let mut belongings = Belongings { gaps: inventory.gaps.clone(), ..Belongings::default() };
    for (key, name) in revoked.iter().chain(kept) {
        let is_revoked = revoked.contains_key(key);
        let (mut open, mut possessions) = (inventory.open_orders(key), Vec::new());
        belongings.has_open_orders |= !open.is_empty();
        if is_revoked {
            possessions = inventory.possessions(key);
            let room = ASKED.saturating_sub(belongings.shared_accounts.len());
            belongings.shared_accounts.extend(inventory.shared_accounts(key).take(room));
        } else {
            // A member that is voted out loses its votes. One that replaces its key keeps them.
            open.extend(inventory.votes(key));
        }
        belongings.has_possessions |= !possessions.is_empty();
        let unnamed = possessions.len().saturating_sub(NAMED) + open.len().saturating_sub(NAMED_OPEN);
        let mut things =
            Vec::from_iter(possessions.into_iter().take(NAMED).chain(open.into_iter().take(NAMED_OPEN)));
        things.sort();
        things.extend((unnamed > 0).then(|| format!("and {unnamed} more")));
        if !things.is_empty() {
            belongings.sentences.push(printable(&format!("{name} still {}", things.join("; "))));
        }
    }
    belongings.sentences.sort();
    Ok(belongings)
}

/// Lists what keys of a member keep after their removal, and what they may have left open in the `roles` that they
/// have lost. The change is already made, so a failure only makes it incomplete.
pub(crate) fn review_departure(
    node: &Connection,
    member: (PublicKey, &str),
    removed: NamedKeys,
    roles: &BTreeSet<String>,
) -> Report {
    tell_of_departure(node, member, removed, roles).unwrap_or_else(|error| {
        warn(
            NoDoubt::TooLate,
            format_args!("cannot list what the users and their roles still own: {error:#}"),
        );
        Report::of(Outcome::Incomplete)
    })
}

fn tell_of_departure(
    node: &Connection,
    (member, name): (PublicKey, &str),
    mut revoked: NamedKeys,
    roles: &BTreeSet<String>,
) -> Result<Report> {
    let (vacant, mut kept) = (without_users(node, member, roles.clone())?, NamedKeys::new());
    for role in roles {
        let key = role_key(&member, role);
        if vacant.contains(role) {
            revoked.insert(key, format!("member:{name}:{role}, which has no user left,"));
        } else {
            kept.insert(key, format!("member:{name}:{role}"));
        }
    }
    let belongings = of_keys(node, &revoked, &kept)?;
    let report = belongings.print();
    if !belongings.has_possessions {
        return Ok(report);
    }
    let how = if node.protocol()?.has(Rule::Claims) { "" } else { "once the network runs dgt.protocol 6, " };
    for account in names::of_accounts(node, &Vec::from_iter(belongings.shared_accounts)).unwrap_or_default() {
        if matches!(account.kind, KeyKind::Role | KeyKind::Member) {
            let (id, name) = (printable(&account.key), printable(&account.name));
            tell(format_args!(
                "note: {id} is the account of {name}. Too few of the account's owners may be left to approve its \
                 orders. In that case, {how}the member can regain the account with:\n  dgt dec account claim \
                 {id} --owners M ACCOUNT...{}",
                node.flag()
            ));
        }
    }
    tell(
        "note: a company's assets should belong to a role that has users: \
         docs/operate/users.md#what-a-role-owns",
    );
    Ok(report)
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
    let end = users::scan_until(node, COUNTED, |user| {
        if user.member == member && !user.removed && user.expires_ms.is_none_or(|end_ms| now_ms <= end_ms) {
            roles.retain(|role| !user.roles.contains(role));
        }
    })?;
    // A role's user may be among those that were not read.
    if end.gap("users").is_some() {
        roles.clear();
    }
    Ok(roles)
}

/// Warns of what the earlier owners of a key's account have left open. The change is already made.
pub(crate) fn warn_of_open(node: &Connection, key: PublicKey, name: &str) {
    let _ = print_after_change(
        name,
        of_keys(node, &NamedKeys::new(), &NamedKeys::from([(key, name.to_owned())])),
    );
}

/// Like [`warn_of_open`], after a member has replaced its admin key. That key could act for all its roles.
pub(crate) fn warn_of_open_for_member(node: &Connection, id: PublicKey, name: &str) -> Report {
    let search = |(keys, gaps): (NamedKeys, Vec<String>)| {
        let mut belongings = of_keys(node, &NamedKeys::new(), &keys)?;
        belongings.gaps.extend(gaps);
        Ok(belongings)
    };
    print_after_change(name, keys_of_member(node, id, name).and_then(search))
}

fn print_after_change(name: &str, belongings: Result<Belongings>) -> Report {
    match belongings {
        Ok(belongings) => belongings.print(),
        Err(error) => {
            warn(NoDoubt::TooLate, format_args!("cannot tell what {name} has left open: {error:#}"));
            Report::of(Outcome::Incomplete)
        }
    }
}

/// What a member that leaves, its roles and its users have not handed over.
pub(crate) fn of_member(node: &Connection, id: PublicKey, name: &str) -> Result<Belongings> {
    let (keys, gaps) = keys_of_member(node, id, name)?;
    let mut belongings = of_keys(node, &keys, &NamedKeys::new())?;
    belongings.gaps.extend(gaps);
    Ok(belongings)
}

/// The keys behind a member: its id, its roles, and the users that it has not removed. Also returns why some may be
/// missing.
fn keys_of_member(node: &Connection, id: PublicKey, name: &str) -> Result<(NamedKeys, Vec<String>)> {
    let mut keys = BTreeMap::from([(id, name.to_owned())]);
    let (mut roles, mut changed) = (BTreeSet::new(), Vec::new());
    let end = users::scan_until(node, COUNTED, |user| {
        if user.member == id {
            keys.extend((!user.removed).then(|| (user.key, format!("the key of {name}/{}", user.label))));
            changed.extend((user.sequence > 1).then_some(user.key));
            roles.extend(user.roles);
        }
    })?;
    let mut history_gap = (changed.len() > ASKED)
        .then(|| format!("only {ASKED} of {} changed users were searched", changed.len()));
    // A role that its last user has lost is only in that user's earlier records.
    for key in changed.iter().take(ASKED) {
        let address = user::address(key);
        let end = read_pages(node, node.client()?.revisions(&address).at_most(REVISIONS), |revisions| {
            for value in revisions.iter().filter_map(|revision| revision.value.as_ref()) {
                node.check_record(&address, &value.0)?;
                let record = UserRecord::decode(&value.0).filter(|record| record.member == id);
                roles.extend(record.into_iter().flat_map(|record| record.roles));
            }
            Ok(())
        })?;
        history_gap = history_gap.or(end.gap("changes of a user"));
    }
    keys.extend(roles.iter().map(|role| (role_key(&id, role), format!("member:{name}:{role}"))));
    let history_gap =
        history_gap.map(|gap| format!("this list may omit roles that {name} no longer uses: {gap}"));
    Ok((keys, end.gap("users").into_iter().chain(history_gap).collect()))
}

/// A line for each account of a member or of its roles, with its owners. Whoever had the admin key could reach them all.
pub(crate) fn accounts_of_member(node: &Connection, id: PublicKey, name: &str) -> Result<Vec<String>> {
    // `warn_of_open_for_member` reports the gaps.
    let (mut keys, _) = keys_of_member(node, id, name)?;
    keys.retain(|key, name| *key == id || name.starts_with(user::Group::PREFIX));
    let mut lines = Vec::new();
    for (key, name) in keys.iter().take(ASKED) {
        let value = node.state(&RecordName::Account(AccountId::of_key(key)).address())?;
        if let Some(DecRecord::Account(account)) = value.map(|it| DecRecord::decode(&it)).transpose()? {
            let owners = match &account.owners {
                Owners::Several(owners) => with_names(node, &format!(", whose owners are {owners}")),
                _ => String::new(),
            };
            lines.push(printable(&format!("the account of {name}{owners}: dgt dec history {}", account.id)));
        }
    }
    lines.extend((keys.len() > ASKED).then(|| format!("the accounts of {} more roles", keys.len() - ASKED)));
    Ok(lines)
}
