//! Extends [the guards against a forgotten `--by` or `--as`](super::guards) to the lines of payment runs.
//!
//! A run's id does not identify its payments: files overlap, and a corrected file gets a new id. And the ledger shows a
//! line's id as free until its run has paid.

use std::collections::BTreeSet;

use anyhow::Result;
use dgt_client::api::PendingOrder;
use txfamilies::dec::{AccountId, Label, Payer, RecordGroup, RecordName};

use super::key_accounts::{LOOKED_AT, doubt_payer, own_and_role_accounts, personal_account};
use super::lookup::Lookup;
use super::namesakes::PendingNames;
use super::payers::{EXAMINED, approvals_in};
use crate::connection::pages::{Window, read_list};
use crate::parties::acting::Signer;
use crate::parties::record_lists;

/// How many of an owner's pending orders are searched for runs.
const SEARCHED_ORDERS: u64 = 5_000;

/// The pending runs that have a line with this id, in the other accounts for which the key or one of its roles signs.
pub(super) fn runs_with_line(node: Lookup<'_>, key: &Signer, tid: &Label) -> Result<Vec<(AccountId, Label)>> {
    let mut accounts = BTreeSet::new();
    for owner in own_and_role_accounts(node, key)? {
        let (owner, window) = (owner.to_string(), Window::first(SEARCHED_ORDERS));
        let end =
            read_list(node.0, "/dec/pending", &[("owner", &owner)], &window, |orders: Vec<PendingOrder>| {
                for order in orders.iter().filter(|order| order.run.is_some()) {
                    accounts.insert(order.account.parse()?);
                }
                Ok(())
            })?;
        end.gap("pending orders").map_or(Ok(()), doubt_payer)?;
    }
    let mut runs = Vec::new();
    for account in examined(accounts, key)? {
        let names = PendingNames::of(node, account);
        match names.run_with_line(tid) {
            Some(run) => runs.push((account, run.clone())),
            None => names.gap.map_or(Ok(()), doubt_payer)?,
        }
    }
    Ok(runs)
}

/// The accounts for which the key or one of its roles signs, except the key's own.
pub(super) fn other_accounts(node: Lookup<'_>, key: &Signer) -> Result<Vec<AccountId>> {
    let (coin, owners) = (node.coin()?, own_and_role_accounts(node, key)?);
    let mut records = Vec::from_iter(node.any_record(&RecordName::Account(coin.charter.consortium))?);
    for owner in &owners {
        let (accounts, window) = ((*owner, RecordGroup::Accounts.prefix()), Window::first(LOOKED_AT as u64));
        let end = record_lists::naming(node.0, accounts, &window, |page| {
            records.extend(page);
            Ok(())
        })?;
        end.gap("accounts that name this key as an owner").map_or(Ok(()), doubt_payer)?;
    }
    let mut accounts = BTreeSet::new();
    if let Some(personal) = personal_account(key)
        && node.has_account(personal)?
    {
        accounts.insert(personal);
    }
    for (payer, signers, _) in records.iter().filter_map(|record| approvals_in(record, &coin)) {
        if let Payer::Account(account) = payer
            && owners.iter().any(|owner| signers.terms.contains_key(owner))
        {
            accounts.insert(account);
        }
    }
    examined(accounts, key)
}

/// Leaves out the key's own account, and limits the rest, because anyone can open accounts that name a key as an owner.
fn examined(mut accounts: BTreeSet<AccountId>, key: &Signer) -> Result<Vec<AccountId>> {
    accounts.remove(&AccountId::of_key(&key.seen));
    if accounts.len() > EXAMINED {
        doubt_payer(format!(
            "dgt compared the lines of runs in only {EXAMINED} of this key's other accounts"
        ))?;
    }
    Ok(accounts.into_iter().take(EXAMINED).collect())
}
