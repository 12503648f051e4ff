//! Stops a signer who has forgotten `--by` or `--as` from using the wrong account.

use anyhow::Result;
use dgt_client::api::{AccountSummary, PendingOrder, TransferIdUse};
use ledger_types::acting::Actor;
use txfamilies::dec::{Account, AccountId, Label, Payer, RecordName};

use super::id_uses;
use super::lookup::Lookup;
use super::payers::EXAMINED;
use super::standing::command_line;
use crate::outcome::{RefusalCode, refusal};
use crate::output::printable;
use crate::parties::acting::Signer;

/// Refuses an order without `--by` if another account for which the key has signed has one of these ids pending or used.
/// `tids` has the order's id, followed for a run by the ids of its lines.
pub(super) fn check_payer(node: Lookup<'_>, key: &Signer, tids: &[Label]) -> Result<()> {
    let own = AccountId::of_key(&key.seen);
    let uses = id_uses::find(node, key, tids)?;
    let is_retry = uses.iter().any(|(payer, _)| *payer == Payer::Account(own));
    if is_retry {
        return Ok(());
    }
    // An executed payout is no sign of a slip: no flag turns an account's order into one.
    let mut others = uses.iter().filter(|(payer, found)| *payer != Payer::Pools || found.pending);
    let Some((payer, found)) = others.next() else { return Ok(()) };
    let tid: Label = found.id.parse()?;
    let stage = match &found.run {
        Some(run) => format!("a line of the pending run {} of", printable(run)),
        None if found.pending => "pending for".to_owned(),
        None => "already used by".to_owned(),
    };
    let acting = acting_flag(found, own, key);
    let mut lines = vec![format!(
        "nothing was sent: --by may be missing. The transfer id {tid} is {stage} {payer}, for which this key signs"
    )];
    if let Payer::Account(account) = payer {
        lines.push(format!("To use that account, run the command with --by {account}{acting}"));
    }
    let own_acting = match key.actor() {
        Some(Actor::Role { role, .. }) => format!(" --as {role}"),
        Some(Actor::LaterKey(later)) => format!(" --as {later}"),
        None => String::new(),
    };
    lines.push(format!("To use the signer's own account, run the command with --by {own}{own_acting}"));
    if found.pending && found.run.is_none() {
        lines.push(format!(
            "To approve the pending order:\n  {}",
            command_line(node, "approve", *payer, &tid)
        ));
    }
    Err(refusal(RefusalCode::Usage, lines.join("\n")))
}

/// What follows `--by ACCOUNT` so that the key signs as that account's owner.
fn acting_flag(found: &TransferIdUse, own: AccountId, key: &Signer) -> String {
    match &found.role {
        Some(role) => format!(" --as {}", printable(role)),
        None if key.actor().is_some() && found.owner != own.to_string() => ", and without --as".to_owned(),
        None => String::new(),
    }
}

/// The payer that a rejection without `--by` means. A rejection succeeds on any account of the signer, so a wrong guess
/// would pass for a stopped payment.
pub(super) fn only_payer(node: Lookup<'_>, key: &Signer, tid: &Label) -> Result<Payer> {
    let own = AccountId::of_key(&key.seen);
    let uses = id_uses::find(node, key, std::slice::from_ref(tid))?;
    let mut payers: Vec<Payer> = uses.iter().map(|(payer, _)| *payer).collect();
    if !payers.contains(&own.into()) && has_had_coins(node, own)? {
        payers.insert(0, own.into());
    }
    if payers.is_empty() {
        // A checker's first act for an account may be a rejection.
        payers = awaiting_owner(node, own, tid)?;
    }
    let problem = match payers[..] {
        [payer] => return Ok(payer),
        [] => format!(
            "no account for which this key signs has an order with the transfer id {tid}, and the key's own account has \
             never had coins. Check --key and --as, and name the paying account with --by"
        ),
        _ => {
            let lines: Vec<String> =
                payers.iter().take(EXAMINED).map(|payer| command_line(node, "reject", *payer, tid)).collect();
            format!(
                "{tid} may belong to {} payers; choose one with --by or --payout, and keep --key and --as:\n  {}",
                payers.len(),
                lines.join("\n  ")
            )
        }
    };
    Err(refusal(RefusalCode::Usage, format_args!("nothing was sent: {problem}")))
}

fn has_had_coins(node: Lookup<'_>, account: AccountId) -> Result<bool> {
    let Some(account) = node.record::<Account>(&RecordName::Account(account))? else { return Ok(false) };
    Ok(account.last_transaction.is_some())
}

/// Accounts that name this owner and have the id pending. Anybody can open such accounts, so only one page is read.
fn awaiting_owner(node: Lookup<'_>, owner: AccountId, tid: &Label) -> Result<Vec<Payer>> {
    let (owner, limit) = (owner.to_string(), EXAMINED.to_string());
    let query = [("owner", owner.as_str()), ("id", tid.as_str()), ("limit", limit.as_str())];
    let orders: Vec<PendingOrder> = node.0.data("/dec/pending", &query)?;
    orders.iter().map(|order| Ok(Payer::Account(order.account.parse()?))).collect()
}

/// Describes another account that a rejection without `--by` may have meant, because the key is an owner of it, and it has
/// the id pending or has coins. It may be a stranger's, so this is checked only after the key has closed its own id.
pub(super) fn other_candidate(node: Lookup<'_>, key: &Signer, tid: &Label) -> Result<Option<String>> {
    let own = AccountId::of_key(&key.seen);
    for owner in id_uses::owners(node, key)? {
        let mut payers = awaiting_owner(node, owner, tid)?;
        payers.extend(funded_accounts(node, owner)?);
        if let Some(payer) = payers.into_iter().find(|payer| *payer != Payer::Account(own)) {
            return Ok(Some(format!(
                "this command is for the signer's own account, and does not stop an order {tid} of {payer}, which this \
                 key or one of its roles owns. To close the id for that account, run this with the same --key, and \
                 --as if needed:\n  {}\nIf you meant the signer's own account, add --by {own}",
                command_line(node, "reject", payer, tid)
            )));
        }
    }
    Ok(None)
}

/// Accounts that name this owner and have coins. Anybody can open such accounts, so only one page is read.
fn funded_accounts(node: Lookup<'_>, owner: AccountId) -> Result<Vec<Payer>> {
    let (owner, limit) = (owner.to_string(), EXAMINED.to_string());
    let accounts: Vec<AccountSummary> =
        node.0.data("/dec/accounts", &[("owner", &owner), ("limit", &limit)])?;
    let funded = accounts.iter().filter(|summary| summary.balance != "0");
    funded.map(|summary| Ok(Payer::Account(summary.account.parse()?))).collect()
}
