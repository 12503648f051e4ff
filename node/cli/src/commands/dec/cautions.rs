//! What a signer should know before it gives or approves a command that the ledger would take. Scripts get a warning, and a
//! person is asked as well.

use anyhow::Result;
use ledger_types::Protocol;
use txfamilies::dec::{
    Account, AccountId, Command, ContractCall, Hold, Holding, Instruction, Label, Order, Owners, Quantity,
    RecordName, Settlement, TokenItem, Trade, TradeTerms, TransferStatus, is_hold_name,
};

use super::claim;
use super::lookup::Lookup;
use crate::ask::{confirm, doubt, tell};
use crate::output::printable;
use crate::parties::contract_keys;
use crate::parties::names::Names;

const GO_ON: &str = "Go on anyway?";
/// How many of an account's pending orders, and of its offers, a warning names.
const NAMED: u64 = 5;
pub(super) const EXPECTED_ISSUER: &str = "Is that the issuer that you expect? (--issuer names it)";

/// Says what is at stake in an order. Returns the question for a person, if there is one. `call` is the one that the
/// signer has seen with a hold.
pub(super) fn tell_of_order(
    node: Lookup<'_>,
    (account, tid): (AccountId, Option<&Label>),
    instruction: &Instruction,
    call: Option<&ContractCall>,
) -> Result<Option<&'static str>> {
    if let Some(tid) = tid.filter(|_| instruction.command() == Some(&Command::Cancel)) {
        // No lookup may keep anybody from stopping a payment.
        return Ok(of_cancel(node, account, tid).unwrap_or_default().map(warn));
    }
    if !instruction.is_order() {
        return Ok(None);
    }
    claim::warn_of(node, account)?;
    let warning = match (instruction, instruction.order()) {
        (Instruction::Trade(Trade::Accept { terms, .. }), _) => {
            let issuer = node.token(&terms.token)?.issuer.to_string();
            let issuer = Names::of(node.0, [&issuer]).beside(&issuer);
            tell(format_args!("the issuer of {} is {issuer}", terms.token));
            return Ok(Some(EXPECTED_ISSUER));
        }
        (Instruction::Trade(Trade::Offer { terms, .. }), _) => {
            of_offer(node, account, tid, terms)?
        }
        (_, Some(Order::Hold { name, .. })) if is_hold_name(name) => call.is_none().then(|| {
            format!(
                "{name} is the name of a hold for one call of a contract, and this command does not show that call. \
                 `dgt dec approve` does"
            )
        }),
        (_, Some(Order::Hold { payee, arbiter, .. })) => of_hold(node, account, *payee, *arbiter)?,
        (_, Some(Order::Settle { how: Settlement::Release, name, payer, .. })) => {
            of_release(node, *payer, name)?
        }
        (_, Some(Order::TokenTransfer { price: Some(price), .. })) => Some(unpaid_price(price)),
        (_, Some(Order::Pay { to, .. })) if *to == account => {
            return doubt(format_args!("{account} is both payer and payee, so this moves nothing")).map(|()| None);
        }
        (_, Some(Order::Pay { to, purchase: None, .. })) => of_payment(node, *to),
        _ => None,
    };
    Ok(warning.map(warn))
}

fn warn(warning: impl std::fmt::Display) -> &'static str {
    tell(format_args!("warning: {warning}"));
    GO_ON
}

/// A cancellation succeeds with any id, so a mistyped one would pass for the end of a trade.
fn of_cancel(node: Lookup<'_>, account: AccountId, tid: &Label) -> Result<Option<String>> {
    let transfer = node.transfer(account.into(), tid)?;
    if transfer.status() != TransferStatus::Free || !node.has_lists()? {
        return Ok(None);
    }
    let client = node.0.client()?;
    let mut live = Vec::new();
    for order in client.pending_orders(Some(&account), None).at_most(NAMED) {
        live.push(order?.id);
    }
    for offer in client.offers(Some(&account)).at_most(NAMED) {
        live.extend(Some(offer?).filter(|it| it.seller == account.to_string()).map(|it| it.id));
    }
    Ok((!live.is_empty()).then(|| {
        format!(
            "{account} has no pending order and no open offer under {tid}, so this stops none of them. It has: {}",
            printable(&live.join(", "))
        )
    }))
}

/// A failed lookup leaves out the warning, since a payment has never depended on it.
fn of_payment(node: Lookup<'_>, payee: AccountId) -> Option<String> {
    contract_among(node, payee, None).unwrap_or_default().map(|contract| {
        format!(
            "this pays the contract {contract} without a call, so it books and delivers nothing for these coins. \
             `dgt contract call --pay` pays within a call"
        )
    })
}

/// The warning for a transfer of tokens that has a price.
pub(super) fn unpaid_price(price: &impl std::fmt::Display) -> String {
    format!(
        "this transfer names a price of {price}, but nobody has to pay it: the last approval gives the tokens away. \
         To sell them, use `dgt dec trade offer`"
    )
}

fn of_offer(
    node: Lookup<'_>,
    seller: AccountId,
    tid: Option<&Label>,
    TradeTerms { token, quantity, .. }: &TradeTerms,
) -> Result<Option<String>> {
    let decimals = node.token(token)?.kind.decimals();
    let has_tokens = match quantity {
        Quantity::Amount(amount) => {
            let holding = node.record::<Holding>(&RecordName::Holding(seller, token.clone()))?;
            amount.units(decimals)? <= holding.map_or(0, |holding| holding.units)
        }
        Quantity::Item(item) => node
            .record::<TokenItem>(&RecordName::TokenItem(token.clone(), item.clone()))?
            .is_some_and(|item| item.holder == Some(seller)),
    };
    // The repeat of an offer that has sold them opens nothing.
    let is_repeat = |tid| anyhow::Ok(node.transfer(seller.into(), tid)?.offer.is_some());
    if has_tokens || tid.map_or(Ok(false), is_repeat)? {
        return Ok(None);
    }
    Ok(Some(format!(
        "{seller} does not have {quantity} of {token}, so the buyer cannot accept until it does. If another account \
         sells, check --by and --as"
    )))
}

fn of_hold(
    node: Lookup<'_>,
    payer: AccountId,
    payee: AccountId,
    arbiter: Option<AccountId>,
) -> Result<Option<String>> {
    let account = node.record::<Account>(&RecordName::Account(payer))?;
    if account.is_none_or(|account| account.owners == Owners::Key) {
        return Ok(None);
    }
    Ok(contract_among(node, payee, arbiter)?.map(|contract| {
        format!(
            "this holds a shared account's coins for the contract {contract}. Whoever calls that then chooses the \
             terms, and need not be an owner. To have the owners approve the call too, use:\n  \
             dgt contract call {contract} JSON --pay AMOUNT --by {payer} --tid ID{}",
            node.0.flag()
        )
    }))
}

fn of_release(node: Lookup<'_>, payer: AccountId, name: &Label) -> Result<Option<String>> {
    let Some(hold) = node.record::<Hold>(&RecordName::Hold(payer, name.clone()))? else { return Ok(None) };
    Ok(contract_among(node, hold.payee, hold.arbiter)?.map(|contract| {
        format!(
            "the hold {name} is for the contract {contract}, and a release pays it without a call. So the contract \
             books and delivers nothing for these coins. `dgt dec refund` takes them back once the hold has ended"
        )
    }))
}

fn contract_among(node: Lookup<'_>, payee: AccountId, arbiter: Option<AccountId>) -> Result<Option<String>> {
    contract_keys::of_account(node.0, &Vec::from_iter([payee].into_iter().chain(arbiter)))
}

/// An exchange by files has one signature of each side.
pub(super) fn check_exchange(node: Lookup<'_>, parties: [AccountId; 2]) -> Result<()> {
    let mut has_warned = false;
    for party in parties {
        let Some(account) = node.record::<Account>(&RecordName::Account(party))? else { continue };
        let needed = account.signers(|| node.coin())?.needed;
        if needed > 1 {
            tell(format_args!(
                "warning: {party} needs {needed} approvals, but an exchange by files collects none. Never approve one \
                 side by itself: it would move without the other"
            ));
            has_warned = true;
        }
    }
    if has_warned {
        let remark = if node.0.protocol()? < Protocol::V6 { ", which needs dgt.protocol 6" } else { "" };
        tell(format_args!("note: such accounts use `dgt dec trade`{remark}"));
        confirm(GO_ON)?;
    }
    Ok(())
}
