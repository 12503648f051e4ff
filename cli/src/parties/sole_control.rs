//! Finds the users who alone can give all the approvals that an account needs.
//!
//! The ledger counts an approval for each owner, and an owner may be a role. A key that has the roles of both maker and
//! checker therefore pays alone, although the order's record names two approvers.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::{Context as _, Result};
use clap::Args;
use dgt_client::api::KeyKind;
use ledger_types::PublicKey;
use ledger_types::acting::role_key;
use ledger_types::user::UserRecord;
use txfamilies::dec::{AccountId, Coin, DecRecord, Payer, RecordName, Signers};

use super::names::{self, Names};
use super::record_lists::accounts_of_owners;
use super::users;
use crate::ask::confirm_or_refuse;
use crate::connection::client::Connection;

/// How many payers or users a message names. Anybody can open accounts that have a member's roles as owners.
const NAMED: usize = 5;

/// The flag of the commands that can let one key give all approvals.
#[derive(Clone, Copy, Debug, Args)]
pub(crate) struct SoleApproval {
    /// Allow one key to give all the approvals that a payment needs, for example as both maker and checker.
    #[arg(long = "allow-sole-approval")]
    pub(crate) is_allowed: bool,
}

#[derive(Default)]
pub(crate) struct SoleControl {
    /// For each such user's key, the payers whose orders it can approve alone.
    found: BTreeMap<PublicKey, Vec<Payer>>,
    /// Why payers may be missing.
    pub(crate) gap: Option<String>,
}

/// A payer that needs several approvals.
struct SharedPayer {
    payer: Payer,
    needed: usize,
    owners: BTreeSet<AccountId>,
}

impl SoleControl {
    pub(crate) fn find<'a>(
        node: &Connection,
        users: impl IntoIterator<Item = &'a UserRecord>,
    ) -> Result<Self> {
        // A key is only one owner by itself, so it needs a role to be two.
        let users = Vec::from_iter(users.into_iter().filter(|user| !user.removed && !user.roles.is_empty()));
        let roles = BTreeSet::from_iter(users.iter().flat_map(|user| role_accounts(user)));
        let (shared, gap) = shared_payers(node, &roles)?;
        let mut found = BTreeMap::new();
        for user in users {
            let own = accounts_of(user);
            let is_controlled =
                |payer: &&SharedPayer| payer.owners.intersection(&own).count() >= payer.needed;
            let payers = Vec::from_iter(shared.iter().filter(is_controlled).map(|shared| shared.payer));
            if !payers.is_empty() {
                found.insert(user.key, payers);
            }
        }
        let gap =
            gap.map(|gap| format!("cannot check whether one key can act as both maker and checker: {gap}"));
        Ok(Self { found, gap })
    }

    pub(crate) fn payers(&self, key: &PublicKey) -> &[Payer] {
        self.found.get(key).map_or(&[], Vec::as_slice)
    }

    /// The end of a sentence about the key, unless it controls nothing.
    pub(crate) fn in_words(&self, node: &Connection, key: &PublicKey) -> Option<String> {
        let payers = self.found.get(key)?;
        Some(format!("can give all the approvals that are needed to pay from {}", named(node, payers)))
    }
}

impl SoleApproval {
    /// Refuses signers whose approvals one existing user could give alone. Each group of signers comes with its name in
    /// the message, such as "owners".
    pub(crate) fn check_signers(self, node: &Connection, groups: &[(&str, Option<&Signers>)]) -> Result<()> {
        if self.is_allowed {
            return Ok(());
        }
        let mut dangers = Vec::new();
        for (noun, signers) in groups {
            let Some(signers) = signers else { continue };
            let keys = controlling_keys(node, signers)
                .with_context(|| format!("cannot check whether one key can act as several {noun}"))?;
            if !keys.is_empty() {
                let keys = named(node, &keys);
                dangers.push(format!("one key can give all the approvals of these {noun}: {keys}"));
            }
        }
        refuse(&dangers).context("nothing was sent")
    }
}

/// Stops a change that has any of these dangers, unless a person confirms it.
pub(crate) fn refuse(dangers: &[String]) -> Result<()> {
    if dangers.is_empty() {
        return Ok(());
    }
    let dangers = dangers.join("; ");
    confirm_or_refuse(
        &format!("{dangers}.\nLet one key approve alone?"),
        format_args!(
            "{dangers}. To keep four-eyes approval, give the roles to different users. If one key should approve \
             alone, add --allow-sole-approval"
        ),
    )
}

/// The keys of the active users who can sign for enough of the `signers`.
fn controlling_keys(node: &Connection, signers: &Signers) -> Result<Vec<PublicKey>> {
    if signers.needed < 2 {
        return Ok(Vec::new());
    }
    node.require_current()?;
    // Without a role among the signers, nobody needs to read all users.
    if !names::of_accounts(node, &signers.members)?.iter().any(|name| name.kind == KeyKind::Role) {
        return Ok(Vec::new());
    }
    let (members, now_ms) = (users::members(node)?, node.now_ms()?);
    let (owners, mut keys) = (BTreeSet::from_iter(signers.members.iter().copied()), Vec::new());
    users::scan(node, |user| {
        let is_active = members.lapse(&user, now_ms).is_none();
        if is_active && owners.intersection(&accounts_of(&user)).count() >= signers.needed {
            keys.push(user.key);
        }
    })?;
    Ok(keys)
}

/// The first payers or keys with their names, and how many more there are.
fn named(node: &Connection, parties: &[impl ToString]) -> String {
    let texts = Vec::from_iter(parties.iter().take(NAMED).map(ToString::to_string));
    let names = Names::of(node, &texts);
    let first = Vec::from_iter(texts.iter().map(|text| names.beside(text))).join(", ");
    let more = parties.len() - texts.len();
    if more == 0 { first } else { format!("{first} and {more} more") }
}

/// The accounts for which a user's key can sign.
fn accounts_of(user: &UserRecord) -> BTreeSet<AccountId> {
    role_accounts(user).chain([AccountId::of_key(&user.key)]).collect()
}

fn role_accounts(user: &UserRecord) -> impl Iterator<Item = AccountId> {
    user.roles.iter().map(|role| AccountId::of_key(&role_key(&user.member, role)))
}

/// The payers that need several approvals, among them at least all that one of the `roles` owns. Also returns why the
/// list may be incomplete.
fn shared_payers(
    node: &Connection,
    roles: &BTreeSet<AccountId>,
) -> Result<(Vec<SharedPayer>, Option<String>)> {
    if roles.is_empty() {
        return Ok((Vec::new(), None));
    }
    let Some(coin) = node.state(&RecordName::Coin.address())? else { return Ok((Vec::new(), None)) };
    let coin: Coin = DecRecord::decode_as(&coin)?;
    let (accounts, gap) = accounts_of_owners(node, roles)?;
    let charter = &coin.charter;
    let mut shared = vec![
        SharedPayer::new(Payer::Pools, charter.issuers.needed, &charter.issuers.members),
        // This account has no record before its first payment.
        SharedPayer::new(charter.consortium.into(), charter.signers.needed, &charter.signers.members),
    ];
    for account in accounts.iter().filter(|account| account.id != charter.consortium) {
        let owners = account.signers(|| anyhow::Ok(coin.clone()))?;
        shared.push(SharedPayer::new(account.id.into(), owners.needed, owners.terms.keys()));
    }
    shared.retain(|payer| payer.needed > 1);
    Ok((shared, gap))
}

impl SharedPayer {
    fn new<'a>(payer: Payer, needed: usize, owners: impl IntoIterator<Item = &'a AccountId>) -> Self {
        Self { payer, needed, owners: owners.into_iter().copied().collect() }
    }
}
