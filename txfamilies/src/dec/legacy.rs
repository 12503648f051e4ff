//! Records in the form that the legacy client displays.

use super::address::DID;
use super::approvals::DAY_MS;
use super::decimal::Decimal;
use super::names::COIN_CODE;
use super::payload::encode::{Numbers, charter_fields, listing_fields, owners_fields, status, val};
use super::records::{Account, Coin, DecRecord, Owners, Target};
use crate::cbor::Item;
use crate::cbor_writer::{map, merged};

/// Two minting parameters of the original DGT. `dec tokeninfo` displays them, but they have no effect in this
/// implementation.
const MINT_PERIOD: u64 = 120;
const MINT_DELAY_MS: u64 = 3 * DAY_MS;

pub(super) fn whole_coins(record: &DecRecord) -> u32 {
    let amount = match record {
        DecRecord::Account(account) => account.amount(account.balance),
        DecRecord::Target(target) => target.listing.price,
        _ => Decimal::default(),
    };
    u32::try_from(amount.rounded()).unwrap_or(u32::MAX)
}

pub(super) fn fields(record: &DecRecord) -> Item<'static> {
    match record {
        DecRecord::Coin(coin) => of_coin(coin),
        DecRecord::Account(account) => of_account(account),
        DecRecord::Target(target) => of_target(target),
        DecRecord::Alias(alias) => map! {
            "create_timestamp" => seconds(alias.created_ms),
            "did" => DID,
            "opts" => map! { "alias" => alias.id, "addr" => alias.account, "status" => status(alias.account.is_some()) },
            "supply_total" => 0,
        },
        DecRecord::CoinVotes(votes) => map! { "signers" => Item::from_iter(votes.0.keys().copied()) },
        DecRecord::PayoutApprovals(payout) => {
            let signers = payout.approvals.pending.values().flat_map(|pending| pending.approved_by.keys());
            map! { "signers" => Item::from_iter(signers.copied()) }
        }
        DecRecord::Hold(_) | DecRecord::Token(_) | DecRecord::Holding(_) | DecRecord::TokenItem(_) => {
            map! { "did" => DID }
        }
    }
}

fn of_coin(coin: &Coin) -> Item<'static> {
    let coins = |units| number(coin.amount(units));
    let [foundation_total, mint_total, sale_total] = coin.shares.map(coins);
    let [foundation, mint, sale] = coin.pools.map(coins);
    let mint_param = Numbers::Displayed.table(&coin.charter.details.mint_param);
    let current = map! {
        "foundation_balance" => foundation,
        "foundation_total" => foundation_total,
        "mint_balance" => mint,
        "mint_param" => val(merged(map! { "mint_period" => MINT_PERIOD }, mint_param)),
        "mint_total" => mint_total,
        "nBurn" => val(coin.burns_left),
        "sale_balance" => sale,
        "sale_total" => sale_total,
        "timestamp" => seconds(coin.issued_ms),
        "wait_to_date" => val(seconds(coin.issued_ms.saturating_add(MINT_DELAY_MS))),
    };
    merged(charter_fields(&coin.charter, Numbers::Displayed), current)
}

fn of_account(account: &Account) -> Item<'static> {
    let (role, addr, owners) = match &account.owners {
        Owners::Key => ("def_role", Some(account.id), None),
        Owners::Several(owners) => ("def_role", Some(account.id), Some(owners_fields(owners))),
        Owners::Consortium => ("corp_role", None, None),
    };
    map! {
        "cashin_amount" => account.last_income.map(|(_, units)| number(account.amount(units))),
        "cashin_timestamp" => account.last_income.map(|(time_ms, _)| seconds(time_ms)),
        "create_timestamp" => seconds(account.created_ms),
        "did" => DID,
        "opts" => map! {
            "addr" => addr,
            "limit" => number(account.amount(account.limits.limit)),
            "owner_pub_key" => owners,
            "role" => Item::from_iter([role]),
            "spend_period" => account.limits.spend_period,
            "status" => status(account.is_on),
            "token" => COIN_CODE,
        },
        "spend_timestamp" => account.last_payment_ms.map(seconds),
        "supply_total" => number(account.amount(account.balance)),
    }
}

fn of_target(target: &Target) -> Item<'static> {
    let listing = listing_fields(&target.listing, target.invoice.as_ref(), Numbers::Displayed);
    map! {
        "create_timestamp" => seconds(target.created_ms),
        "did" => DID,
        "emitter" => target.creator,
        "target" => merged(listing, map! { "addr" => target.id, "owner" => target.owner }),
    }
}

fn number(value: Decimal) -> Item<'static> {
    Numbers::Displayed.of(value)
}

fn seconds(time_ms: u64) -> Item<'static> {
    Numbers::Displayed.seconds(time_ms)
}
