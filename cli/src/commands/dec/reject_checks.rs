//! What `dgt dec reject` checks before it signs. The ledger closes any id, and that cannot be undone.

use anyhow::{Error, Result, bail};
use txfamilies::dec::{Label, Payer, Transfer, TransferStatus};

use super::cautions;
use super::lookup::Lookup;
use super::namesakes::{PendingNames, has_order, open_hold};
use super::standing;
use crate::ask::{confirm_at_terminal, confirm_or_refuse, tell};
use crate::outcome::{self, RefusalCode};
use crate::parties::names::with_names;
use crate::writing::signing::ProtocolTooOld;

/// How many ids a message names.
const NAMED: usize = 10;

/// Somebody who wants to stop an order cannot wait for an upgrade.
pub(super) fn advise_withdrawal(error: Error) -> Error {
    if !error.is::<ProtocolTooOld>() {
        return error;
    }
    outcome::refusal(
        RefusalCode::Usage,
        format_args!(
            "{error}\nthe order can still pay. To stop it on this network, each signer who has approved it, such as \
             the maker, runs `dgt dec cancel --withdraw` with the transfer id and --by or --payout"
        ),
    )
}

/// Refuses a text that names something which its rejection would not stop as the user expects. Then shows what is about
/// to be rejected, and asks a person. Returns why an id without an order may still be part of a pending one.
pub(super) fn before_rejecting(
    node: Lookup<'_>,
    payer: Payer,
    transfers: &[Transfer],
) -> Result<Option<String>> {
    let mut gap = None;
    let unknown = Vec::from_iter(transfers.iter().filter(|transfer| !has_order(transfer)));
    if let Payer::Account(account) = payer
        && !unknown.is_empty()
    {
        // A failed search must not keep anybody from stopping a payment. The outcome lists the ids without an order.
        let pending = PendingNames::of(node, account);
        for transfer in unknown {
            let hold = open_hold(node, account, &transfer.tid)?;
            if let Some(meant) = hold.or_else(|| pending.describe(node, account, &transfer.tid)) {
                bail!("nothing was sent: {meant}");
            }
        }
        gap = pending.gap;
    }
    if let [transfer] = transfers
        && let Some(risk) = cautions::of_mistyped_id(node, payer, &transfer.tid)
    {
        tell(format_args!("note: {risk}"));
    }
    show_pending(node, transfers);
    confirm_closing(payer, transfers)?;
    Ok(gap)
}

/// A pending order has not paid, so its id is in a list of paid ids either by mistake or because the order is a duplicate.
/// Only the user's own records show which.
pub(super) fn before_sealing(
    node: Lookup<'_>,
    payer: Payer,
    transfers: &[Transfer],
    is_confirmed: bool,
) -> Result<()> {
    show_pending(node, transfers);
    if is_confirmed {
        return Ok(());
    }
    let pending = match payer {
        Payer::Account(account) => PendingNames::of(node, account),
        Payer::Pools => PendingNames::default(),
    };
    let is_open = |transfer: &&Transfer| {
        matches!(transfer.status(), TransferStatus::Pending | TransferStatus::Offered)
            || pending.run_with_line(&transfer.tid).is_some()
    };
    let open = Vec::from_iter(transfers.iter().filter(is_open).map(|transfer| transfer.tid.clone()));
    let danger = if !open.is_empty() {
        format!(
            "these transfer ids belong to pending orders or open offers, which have NOT paid: {}. A seal would mark \
             them as already used. Leave them out, unless your own records show an earlier payment under the same id",
            some_of(&open)
        )
    } else if let Some(gap) = &pending.gap {
        format!("cannot check whether an id is part of a pending order: {gap}")
    } else {
        return confirm_closing(payer, transfers);
    };
    confirm_or_refuse(
        &format!("{danger}.\nSeal them anyway?"),
        format_args!("nothing was sent: {danger}. To seal them anyway, add --yes"),
    )
}

/// The first ids of a list, and the number of the others.
pub(super) fn some_of(tids: &[Label]) -> String {
    let named = Vec::from_iter(tids.iter().take(NAMED).map(Label::as_str)).join(", ");
    if tids.len() > NAMED { format!("{named} and {} more", tids.len() - NAMED) } else { named }
}

fn show_pending(node: Lookup<'_>, transfers: &[Transfer]) {
    if let [transfer] = transfers
        && let Some(order) = standing::pending(transfer)
    {
        tell(with_names(node.0, &format!("pending: {}", order.asks(None))));
    }
}

fn confirm_closing(payer: Payer, transfers: &[Transfer]) -> Result<()> {
    let question = match transfers {
        [transfer] => format!("Close the transfer id {} of {payer} for ever?", transfer.tid),
        _ => format!("Close {} transfer ids of {payer} for ever?", transfers.len()),
    };
    confirm_at_terminal(&question)
}
