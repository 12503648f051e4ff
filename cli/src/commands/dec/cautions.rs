//! Checks of a command that the ledger would take. An order that would lose coins is refused.

use anyhow::{Result, bail};
use txfamilies::dec::{
    Account, AccountId, Command, Hold, Instruction, Label, Order, Owners, Payer, RecordName, Settlement,
    Trade, TradeTerms, TransferStatus, is_hold_name,
};

use super::claim;
use super::lookup::Lookup;
use super::wallet::Wallet;
use crate::ask::{confirm_or_refuse, tell};
use crate::outcome::{RefusalCode, refusal};
use crate::output::printable;
use crate::parties::contract_keys;
use crate::parties::names::Names;

const GO_ON: &str = "Go on anyway?";
/// How many of an account's pending orders and offers a prompt names.
const NAMED: usize = 10;
/// The ends of the refusal about what a contract gets without a call.
const COINS: &str = "coins. To pay as part of a call, use `dgt contract call --pay`";
const TOKENS: &str = "tokens, and keeps them unless its code transfers them";
const HELD_COINS: &str = "coins. To take them back, use `dgt dec refund` once the hold has ended";

pub(super) fn check_order(wallet: &Wallet<'_>, instruction: &Instruction) -> Result<()> {
    let (node, account) = (wallet.node, wallet.account());
    if let Some((payee, what)) = gift_in(node, instruction)?
        && !wallet.without_call
    {
        refuse_contract(node, payee, what)?;
    }
    if !instruction.is_order() {
        return Ok(());
    }
    claim::warn_of(node, account)?;
    match (instruction, instruction.order()) {
        (Instruction::Trade(Trade::Accept { terms, .. }), _) => confirm_issuer(wallet, terms),
        (_, Some(Order::Hold { name, .. })) if is_hold_name(name) && wallet.approved_call().is_none() => {
            bail!(
                "nothing was sent: the hold {name} pays for one specific contract call, which this command cannot show \
             you. To see the call before you approve it, use `dgt dec approve`"
            )
        }
        (_, Some(Order::Hold { name, payee, arbiter, .. })) if !is_hold_name(name) => {
            check_hold(wallet, *payee, *arbiter)
        }
        (_, Some(Order::TokenTransfer { price: Some(price), .. })) => {
            bail!("nothing was sent: {}", unpaid_price(price))
        }
        (_, Some(Order::Pay { to, .. } | Order::TokenTransfer { to, .. })) if *to == account => {
            bail!("nothing was sent: {account} is both payer and payee, so this would move nothing")
        }
        _ => Ok(()),
    }
}

/// Anybody can issue a token under an unused id, so a buyer must have seen who has issued this one.
fn confirm_issuer(wallet: &Wallet<'_>, terms: &TradeTerms) -> Result<()> {
    let issuer = wallet.node.token(&terms.token)?.issuer.to_string();
    let issuer = Names::of(wallet.node.0, [&issuer]).beside(&issuer);
    if wallet.knows_issuer {
        if wallet.approves.is_some() {
            tell(format_args!("the issuer of {} is {issuer}", terms.token));
        }
        return Ok(());
    }
    confirm_or_refuse(
        &format!("The issuer of {} is {issuer}. Is that the issuer that you expect?", terms.token),
        format_args!(
            "nothing was sent: anybody can issue a token under an unused id, so name the issuer that you expect with \
             --issuer ACCOUNT. The issuer of {} is {issuer}",
            terms.token
        ),
    )
}

/// The account to which a command gives something without a call, and the end of the refusal if that is a contract.
fn gift_in(node: Lookup<'_>, instruction: &Instruction) -> Result<Option<(AccountId, &'static str)>> {
    if let Some(Command::Payout { to, .. } | Command::Faucet { to, .. }) = instruction.command() {
        return Ok(Some((*to, COINS)));
    }
    Ok(match instruction.order() {
        Some(Order::Pay { to, purchase: None, .. }) => Some((*to, COINS)),
        Some(Order::TokenTransfer { to, .. } | Order::TokenMint { to, .. }) => Some((*to, TOKENS)),
        Some(Order::Settle { how: Settlement::Release, name, payer, .. }) => {
            node.record::<Hold>(&RecordName::Hold(*payer, name.clone()))?.map(|hold| (hold.payee, HELD_COINS))
        }
        _ => None,
    })
}

fn refuse_contract(node: Lookup<'_>, payee: AccountId, what: &str) -> Result<()> {
    let Some(contract) = contract_among(node, payee, None)? else { return Ok(()) };
    let danger = format!(
        "this pays the contract {contract} without a call, so the contract records and delivers nothing for these {what}"
    );
    confirm_or_refuse(
        &format!("{danger}.\n{GO_ON}"),
        format_args!("nothing was sent: {danger}. If you mean that, add --without-call"),
    )
}

/// A rejection succeeds with any id, so a mistyped one would pass for the end of an order or a trade.
/// Describes that risk, if the id is free while others are open.
pub(super) fn of_mistyped_id(node: Lookup<'_>, payer: Payer, tid: &Label) -> Option<String> {
    let Payer::Account(account) = payer else { return None };
    // No lookup may keep anybody from stopping a payment.
    let mut live = other_open_ids(node, account, tid).ok()?;
    if live.is_empty() {
        return None;
    }
    if live.len() > NAMED {
        live[NAMED] = "and more".to_owned();
    }
    Some(format!(
        "{account} has no pending order and no open offer under {tid}, so this rejection stops no order or offer. \
         These transfer ids are pending or open: {}",
        printable(&live.join(", "))
    ))
}

/// If `tid` is free, the ids of the account's pending orders and offers: all, or one more than are named.
fn other_open_ids(node: Lookup<'_>, account: AccountId, tid: &Label) -> Result<Vec<String>> {
    if node.transfer(account.into(), tid)?.status() != TransferStatus::Free {
        return Ok(Vec::new());
    }
    let (client, seller) = (node.0.client()?, account.to_string());
    let orders = client.pending_orders(Some(&account), None).map(|order| order.map(|order| Some(order.id)));
    // The list also has the offers to the account, which anyone can make. So it has no limit that they could fill.
    let offers = client.offers(Some(&account));
    let offers = offers.map(|offer| offer.map(|offer| (offer.seller == seller).then_some(offer.id)));
    Ok(orders.chain(offers).filter_map(Result::transpose).take(NAMED + 1).collect::<Result<_, _>>()?)
}

/// The warning for a transfer of tokens that has a price.
pub(super) fn unpaid_price(price: &impl std::fmt::Display) -> String {
    format!(
        "this transfer names a price of {price}, but nobody has to pay that price. The last approval transfers the \
         tokens without any payment. To sell the tokens, use `dgt dec trade offer`"
    )
}

fn check_hold(wallet: &Wallet<'_>, payee: AccountId, arbiter: Option<AccountId>) -> Result<()> {
    // With a delivery, the call is in the hold's own batch.
    if wallet.without_call || wallet.delivery.is_some() {
        return Ok(());
    }
    let (node, payer) = (wallet.node, wallet.account());
    let account = node.record::<Account>(&RecordName::Account(payer))?;
    if account.is_none_or(|account| account.owners == Owners::Key) {
        return Ok(());
    }
    let Some(contract) = contract_among(node, payee, arbiter)? else { return Ok(()) };
    let danger = format!(
        "this holds a shared account's coins for the contract {contract}. The owners approve only the hold. \
         Someone who is not an owner could then call the contract and choose the terms. To have the owners \
         approve the call too, use:\n  dgt contract call {contract} JSON --pay AMOUNT --by {payer} --tid ID{}",
        node.0.flag()
    );
    confirm_or_refuse(
        &format!("{danger}\n{GO_ON}"),
        format_args!(
            "nothing was sent: {danger}\nIf the hold is meant to allow any call, add --without-call"
        ),
    )
}

fn contract_among(node: Lookup<'_>, payee: AccountId, arbiter: Option<AccountId>) -> Result<Option<String>> {
    contract_keys::of_account(node.0, &Vec::from_iter([payee].into_iter().chain(arbiter)))
}

/// An exchange by files has one signature of each side.
pub(super) fn check_exchange(node: Lookup<'_>, parties: [AccountId; 2]) -> Result<()> {
    for party in parties {
        let Some(account) = node.record::<Account>(&RecordName::Account(party))? else { continue };
        let needed = account.signers(|| node.coin())?.needed;
        if needed > 1 {
            return Err(refusal(
                RefusalCode::Usage,
                format_args!(
                    "{party} needs {needed} approvals, but `dgt dec exchange` cannot collect approvals. For \
                     accounts with several signers, use `dgt dec trade`"
                ),
            ));
        }
    }
    Ok(())
}
