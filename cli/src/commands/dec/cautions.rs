//! What a signer should know before it gives or approves a command that the ledger would take. Scripts get a warning, and a
//! person is asked as well.

use anyhow::Result;
use txfamilies::dec::{
    Account, AccountId, Command, ContractCall, Hold, Holding, Instruction, Label, Order, Owners, Payer,
    Quantity, RecordName, Settlement, TokenItem, Trade, TradeTerms, TransferRecord, TransferStatus,
    is_hold_name,
};

use super::claim;
use super::lookup::Lookup;
use super::namesakes::{has_order, open_hold};
use super::standing::{can_reject, command_line};
use crate::ask::{NoDoubt, confirm, doubt, tell, warn};
use crate::output::printable;
use crate::parties::contract_keys;
use crate::parties::names::Names;
use dgt::clock::utc;

const GO_ON: &str = "Go on anyway?";
/// How many of an account's pending orders and offers a warning names.
const NAMED: usize = 10;
/// For how long an order without `once` uses its transfer id, less a margin for the time until this order is signed.
const ID_IN_USE_MS: u64 = 7 * 86_400_000 - 600_000;
/// The ends of the warning about what a contract gets without a call.
const COINS: &str = "coins. To pay as part of a call, use `dgt contract call --pay`";
const TOKENS: &str = "tokens. The contract keeps them unless its code transfers them";
pub(super) const EXPECTED_ISSUER: &str = "Is that the issuer that you expect? (--issuer skips this prompt)";

/// Says what is at stake in an order. Returns the question for a person, if there is one. `call` is the one that the
/// `signer` has seen with a hold.
pub(super) fn tell_of_order(
    node: Lookup<'_>,
    (account, tid): (AccountId, Option<&Label>),
    signer: AccountId,
    instruction: &Instruction,
    call: Option<&ContractCall>,
) -> Result<Option<&'static str>> {
    if let Some((payer, tid)) = Payer::of(instruction, account).zip(tid).filter(|_| instruction.is_cancel()) {
        return match of_checkers_cancel(node, payer, tid, signer)? {
            Some(warning) => Ok(Some(caution(warning))),
            None => match of_holds_name(node, payer, tid)? {
                Some(warning) => Ok(Some(caution(warning))),
                None => of_mistyped_id(node, payer, tid, "cancellation"),
            },
        };
    }
    if let Some(Command::Payout { to, .. } | Command::Faucet { to, .. }) = instruction.command() {
        return Ok(of_gift(node, *to, COINS)?.map(caution));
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
        (Instruction::Trade(Trade::Offer { terms, .. }), _) => of_offer(node, account, tid, terms)?,
        (_, Some(Order::Hold { name, .. })) if is_hold_name(name) => call.is_none().then(|| {
            format!(
                "the hold {name} pays for one specific contract call, which this command cannot show you. \
                 To see the call before you approve it, use `dgt dec approve`"
            )
        }),
        (_, Some(Order::Hold { payee, arbiter, .. })) => of_hold(node, account, *payee, *arbiter)?,
        (_, Some(Order::Settle { how: Settlement::Release, name, payer, .. })) => {
            of_release(node, *payer, name)?
        }
        (_, Some(Order::TokenTransfer { price: Some(price), .. })) => Some(unpaid_price(price)),
        (_, Some(Order::Pay { to, .. })) if *to == account => {
            return doubt(format_args!("{account} is both payer and payee, so this moves nothing"))
                .map(|()| None);
        }
        (_, Some(Order::Pay { to, purchase: None, .. })) => of_gift(node, *to, COINS)?,
        (_, Some(Order::TokenTransfer { to, .. } | Order::TokenMint { to, .. })) => {
            of_gift(node, *to, TOKENS)?
        }
        _ => None,
    };
    Ok(warning.map(caution))
}

fn caution(warning: impl std::fmt::Display) -> &'static str {
    warn(NoDoubt::Asked, warning);
    GO_ON
}

/// Without `once`, an id pays again after 7 days, and an outage can delay a retry for that long. Returns the question for
/// a person, if there is one.
pub(super) fn of_reused_id(node: Lookup<'_>, payer: Payer, tid: &Label) -> Result<Option<&'static str>> {
    let look_up = || {
        let Some(value) = node.0.state(&TransferRecord::address(payer.account(), tid))? else {
            return Ok(None);
        };
        let record = TransferRecord::decode(&value)?;
        let Some(execution) = record.execution.as_ref().filter(|_| !record.is_used_for_ever()) else {
            return Ok(None);
        };
        let used_ms = record.cancellation.map_or(execution.time_ms, |cancellation| cancellation.time_ms);
        // After an outage the newest block is old, so the id's status does not show yet that the id is free.
        let is_free = used_ms.saturating_add(ID_IN_USE_MS) <= node.0.signing_ms()?;
        anyhow::Ok(is_free.then(|| execution.clone()))
    };
    match look_up() {
        Ok(earlier) => Ok(earlier.map(|earlier| {
            caution(format_args!(
                "the transfer id {tid} was already used at {} to {}. An id prevents a repeat for only 7 days, so this \
                 order would be executed as well. If this is a retry, add --once; otherwise choose a new id",
                utc(earlier.time_ms),
                printable(&earlier.instruction.to_string())
            ))
        })),
        Err(error) => doubt(format_args!("cannot check whether {tid} has paid before: {error:#}")).map(|()| None),
    }
}

/// A cancellation withdraws only the signer's own approval, but commits even if there is none.
fn of_checkers_cancel(
    node: Lookup<'_>,
    payer: Payer,
    tid: &Label,
    signer: AccountId,
) -> Result<Option<String>> {
    let pending = match node.transfer(payer, tid) {
        Ok(transfer) => transfer.pending,
        // Without --strict, no lookup may keep anybody from stopping a payment.
        Err(error) => {
            return doubt(format_args!("cannot check whether {tid} is pending: {error:#}")).map(|()| None);
        }
    };
    let Some(pending) = pending else { return Ok(None) };
    if pending.needed == 1 || pending.approved_by.contains(&signer) {
        return Ok(None);
    }
    let next_step = if can_reject(node) {
        format!("To stop the order, run:\n  {}", command_line(node, "reject", payer, tid))
    } else {
        "Each signer who has approved the order must cancel. `dgt dec reject` needs dgt.protocol 7".to_owned()
    };
    Ok(Some(format!(
        "this cancellation does NOT stop {tid}: it withdraws only your own approval, and you have given none. The order \
         stays pending, and can still be approved. {next_step}"
    )))
}

/// The cancellation of a hold's name commits, and leaves the hold open.
fn of_holds_name(node: Lookup<'_>, payer: Payer, tid: &Label) -> Result<Option<String>> {
    let Payer::Account(account) = payer else { return Ok(None) };
    let look_up = || match open_hold(node, account, tid)? {
        Some(hold) if !has_order(&node.transfer(payer, tid)?) => anyhow::Ok(Some(hold)),
        _ => Ok(None),
    };
    // Without --strict, no lookup may keep anybody from stopping a payment.
    look_up().or_else(|error| {
        doubt(format_args!("cannot check whether {tid} names a hold: {error:#}")).map(|()| None)
    })
}

/// A cancellation or rejection succeeds with any id, so a mistyped one would pass for the end of an order or a trade.
/// Returns the question for a person, if there is one.
pub(super) fn of_mistyped_id(
    node: Lookup<'_>,
    payer: Payer,
    tid: &Label,
    noun: &str,
) -> Result<Option<&'static str>> {
    let Payer::Account(account) = payer else { return Ok(None) };
    let mut live = match other_open_ids(node, account, tid) {
        Ok(live) if live.is_empty() => return Ok(None),
        Ok(live) => live,
        // Without --strict, no lookup may keep anybody from stopping a payment.
        Err(error) => {
            return doubt(format_args!("cannot check whether {tid} is mistyped: {error:#}")).map(|()| None);
        }
    };
    if live.len() > NAMED {
        live[NAMED] = "and more".to_owned();
    }
    Ok(Some(caution(format_args!(
        "{account} has no pending order and no open offer under {tid}, so this {noun} stops no order or offer. \
         These transfer ids are pending or open: {}",
        printable(&live.join(", "))
    ))))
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

/// A failed lookup is only a doubt, since a payment has never depended on it.
fn of_gift(node: Lookup<'_>, payee: AccountId, what: &str) -> Result<Option<String>> {
    match contract_among(node, payee, None) {
        Ok(contract) => Ok(contract.map(|contract| {
            format!(
                "this pays the contract {contract} without a call, so the contract records and delivers \
                 nothing for these {what}"
            )
        })),
        Err(error) => {
            doubt(format_args!("cannot check whether {payee} is a contract: {error:#}")).map(|()| None)
        }
    }
}

/// The warning for a transfer of tokens that has a price.
pub(super) fn unpaid_price(price: &impl std::fmt::Display) -> String {
    format!(
        "this transfer names a price of {price}, but nobody has to pay that price. The last approval transfers the \
         tokens without any payment. To sell the tokens, use `dgt dec trade offer`"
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
        "{seller} does not have {quantity} of {token}, so the buyer cannot accept the offer yet. If another \
         account is the seller, check --by and --as"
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
            "this holds a shared account's coins for the contract {contract}. The owners approve only the hold. \
             Someone who is not an owner could then call the contract and choose the terms. To have the owners \
             approve the call too, use:\n  dgt contract call {contract} JSON --pay AMOUNT --by {payer} --tid ID{}",
            node.0.flag()
        )
    }))
}

fn of_release(node: Lookup<'_>, payer: AccountId, name: &Label) -> Result<Option<String>> {
    let Some(hold) = node.record::<Hold>(&RecordName::Hold(payer, name.clone()))? else { return Ok(None) };
    Ok(contract_among(node, hold.payee, hold.arbiter)?.map(|contract| {
        format!(
            "the hold {name} is for the contract {contract}, and releasing it pays the contract without a call. The \
             contract then records and delivers nothing for these coins. To take the coins back, use `dgt dec \
             refund` once the hold has ended"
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
            warn(
                NoDoubt::Asked,
                format_args!(
                    "{party} needs {needed} approvals, but `dgt dec exchange` cannot collect approvals. Never \
                     approve one side separately: that side would pay or deliver, and receive nothing in return"
                ),
            );
            has_warned = true;
        }
    }
    if has_warned {
        tell("note: for accounts with several signers, use `dgt dec trade`");
        confirm(GO_ON)?;
    }
    Ok(())
}
