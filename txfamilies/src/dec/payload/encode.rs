//! Encodes payloads, omitting the legacy client's redundant fields. The `legacy` module also uses these functions,
//! because the legacy client's records embed parts of payloads.

use std::collections::BTreeMap;

use ledger_types::TransactionId;

use super::{Additions, Payload, arguments_key};
use crate::cbor::{Item, Map};
use crate::cbor_writer::{encode, map, merged};
use crate::dec::address::{DID, RecordName};
use crate::dec::approvals::Signers;
use crate::dec::command::{AccountOptions, Charter, Command, Invoice, Listing, Order, Quantity};
use crate::dec::contract_call::ContractCall;
use crate::dec::decimal::Decimal;
use crate::dec::names::{AccountId, Label};
use crate::dec::rejection::Reject;

impl Payload {
    /// Encodes the payload. `signer` is the account of the key that will sign it.
    pub fn encode(&self, signer: AccountId) -> Vec<u8> {
        self.encode_with(signer, &Additions::default())
    }

    pub(in crate::dec) fn encode_with(&self, signer: AccountId, additions: &Additions) -> Vec<u8> {
        let verb = self.command.verb();
        let common = map! { "by" => self.by, "now" => self.now.then_some(true), "tid" => self.tid.as_ref() };
        let own = additions.reject.as_ref().map_or_else(|| arguments(&self.command), Reject::fields);
        let arguments = merged(own, common);
        let arguments = if verb == "faucet" {
            arguments
        } else {
            map! { arguments_key(verb) => arguments }
        };
        let validity = map! {
            "approves" => additions.approves.map(|id| id.to_string()),
            "call" => additions.call.as_ref().map(ContractCall::fields),
            "emitter" => self.emitter.clone(),
            "network" => self.network.map(|id| id.to_string()),
            "record_only" => additions.is_record_only.then_some(true),
            "timestamp" => Numbers::Exact.seconds(self.timestamp_ms),
            "valid" => self.valid,
        };
        let (name, to) = subject(&self.command, self.by.unwrap_or(signer));
        let val = map! {
            "Name" => reference(&name),
            "To" => to.map(|to| Item::from_iter([reference(&RecordName::Account(to))])),
            "Value" => merged(arguments, validity),
            "Verb" => verb,
        };
        encode(&map! { "val" => Item::Bytes(encode(&val).into()) })
    }
}

fn reference(record: &RecordName) -> Item<'static> {
    let (group, name) = record.in_group();
    Item::Array(vec![name.into(), group.as_str().into(), DID.into()])
}

/// Returns the values of the payload's `Name` and `To` fields: a record name and an optional account.
fn subject(command: &Command, by: AccountId) -> (RecordName, Option<AccountId>) {
    match command {
        Command::Emission(_) | Command::Appoint(_) | Command::CancelPayout => (RecordName::Coin, None),
        Command::Payout { to, .. } => (RecordName::Coin, Some(*to)),
        Command::Faucet { to, .. } => (RecordName::Account(*to), None),
        Command::Open { .. } | Command::Cancel => (RecordName::Account(by), None),
        Command::Alias { alias, .. } => (RecordName::Alias(*alias), None),
        Command::Invoice { target, .. } => (RecordName::Target(*target), None),
        Command::Order(order) => match order {
            Order::Options(_) => (RecordName::Account(by), None),
            Order::Pay { to, .. } => (RecordName::Account(by), Some(*to)),
            Order::Target { id, .. } => (RecordName::Target(*id), None),
            Order::Burn { .. } => (RecordName::Coin, None),
            Order::Govern { account, .. } => (RecordName::Account(*account), None),
            Order::Hold { name, payee, .. } => (RecordName::Hold(by, name.clone()), Some(*payee)),
            Order::Settle { name, payer, payee, .. } => {
                (RecordName::Hold(*payer, name.clone()), Some(*payee))
            }
            Order::TokenDefine { token, .. } | Order::TokenBurn { token, .. } => {
                (RecordName::Token(token.clone()), None)
            }
            Order::TokenMint { token, to, .. } | Order::TokenTransfer { token, to, .. } => {
                (RecordName::Token(token.clone()), Some(*to))
            }
        },
    }
}

fn arguments(command: &Command) -> Item<'static> {
    match command {
        Command::Emission(charter) => charter_fields(charter, Numbers::Exact),
        Command::Appoint(appointment) => map! {
            "admin" => appointment.admin,
            "issuers" => appointment.issuers.as_ref().map(owners_fields),
            "signers" => appointment.signers.as_ref().map(owners_fields),
        },
        Command::Payout { pool, amount, .. } => map! { "pool" => pool.to_string(), "val" => *amount },
        Command::CancelPayout | Command::Cancel => Item::Map(Map::new()),
        Command::Faucet { amount, .. } => val(*amount),
        Command::Open { options, owners } => {
            merged(option_fields(options), map! { "owner_pub_key" => owners.as_ref().map(owners_fields) })
        }
        Command::Alias { account, .. } => map! { "addr" => *account, "disable" => account.is_none() },
        Command::Invoice { invoice, .. } => invoice_fields(invoice, "val", Numbers::Exact),
        Command::Order(order) => order_fields(order),
    }
}

fn order_fields(order: &Order) -> Item<'static> {
    match order {
        Order::Options(options) => option_fields(options),
        Order::Pay { amount, purchase, .. } => map! {
            "provement_key" => purchase.as_ref().and_then(|purchase| purchase.number.as_ref()),
            "target_info" => purchase.as_ref().map(|purchase| purchase.target),
            "val" => *amount,
        },
        Order::Target { listing, invoice, .. } => listing_fields(listing, invoice.as_ref(), Numbers::Exact),
        Order::Burn { amount } => map! { "supply_total" => *amount },
        Order::Govern { limit, frozen, .. } => map! { "frozen" => *frozen, "limit" => *limit },
        Order::Hold { amount, until_ms, arbiter, .. } => {
            map! { "arbiter" => *arbiter, "until" => Numbers::Exact.seconds(*until_ms), "val" => *amount }
        }
        Order::Settle { payer, made_by, .. } => {
            map! { "made_by" => made_by.map(|id| TransactionId(id).to_string()), "payer" => *payer }
        }
        Order::TokenDefine { kind, cap, .. } => {
            map! { "cap" => *cap, "decimals" => u64::from(kind.decimals()), "kind" => kind.as_str() }
        }
        Order::TokenMint { quantity, .. } | Order::TokenBurn { quantity, .. } => quantity_fields(quantity),
        Order::TokenTransfer { quantity, price, .. } => {
            merged(quantity_fields(quantity), map! { "price" => *price })
        }
    }
}

pub(crate) fn quantity_fields(quantity: &Quantity) -> Item<'static> {
    match quantity {
        Quantity::Amount(amount) => val(*amount),
        Quantity::Item(item) => map! { "item" => item },
    }
}

fn option_fields(options: &AccountOptions) -> Item<'static> {
    map! { "limit" => options.limit, "spend_period" => options.spend_period, "status" => options.is_on.map(status) }
}

fn invoice_fields(invoice: &Invoice, price: &'static str, numbers: Numbers) -> Item<'static> {
    map! {
        "available_till" => invoice.until_ms.map(|until_ms| numbers.seconds(until_ms)),
        "customer" => invoice.customer,
        "provement_key" => invoice.number.as_ref(),
        price => numbers.of(invoice.price),
    }
}

pub(crate) fn listing_fields(
    listing: &Listing,
    invoice: Option<&Invoice>,
    numbers: Numbers,
) -> Item<'static> {
    let fixed = map! {
        "invoice" => invoice.map(|invoice| invoice_fields(invoice, "target_price", numbers)),
        "name" => &listing.name,
        "target_price" => numbers.of(listing.price),
    };
    merged(table(&listing.texts, |text| text.clone().into()), fixed)
}

pub(crate) fn charter_fields(charter: &Charter, numbers: Numbers) -> Item<'static> {
    let Charter { details, issuers, signers, .. } = charter;
    let number = |value| val(numbers.of(value));
    let issuer = |id: &AccountId| details.issuer_keys.get(id).cloned().unwrap_or_else(|| id.to_string());
    map! {
        "account" => val(map! { "limit" => numbers.of(charter.limit), "spend_period" => charter.spend_period }),
        "admin_pub_key" => val(charter.admin),
        "corporate_account" => val(map! { "account" => charter.consortium, "sign_min" => signers.needed as u64 }),
        "corporate_pub_key" => val(Item::from_iter(signers.members.clone())),
        "corporate_share" => number(charter.foundation_share),
        "emission" => val(map! {
            "sign_min" => issuers.needed as u64,
            "signers_pub_key" => Item::from_iter(issuers.members.iter().map(issuer)),
        }),
        "fee" => details.fee.map(number),
        "granularity" => val(u64::from(charter.decimals)),
        "link" => details.link.clone().map(val),
        "mint_param" => val(numbers.table(&details.mint_param)),
        "minting_share" => number(charter.minting_share),
        "nBurn" => val(charter.burns),
        "name" => val(&charter.name),
        "nominal" => details.nominal.map(number),
        "nominal_name" => details.nominal_name.as_ref().map(val),
        "supply_total" => number(charter.total),
        "symbol" => details.symbol.as_ref().map(val),
        "tips" => val(numbers.table(&details.tips)),
    }
}

pub(crate) fn owners_fields(owners: &Signers) -> Item<'static> {
    map! { "sign_num" => owners.needed as u64, "signers" => Item::from_iter(owners.members.clone()) }
}

pub(crate) fn status(is_on: bool) -> &'static str {
    if is_on { "on" } else { "off" }
}

pub(crate) fn val(value: impl Into<Item<'static>>) -> Item<'static> {
    Item::Map([("val".into(), value.into())].into())
}

fn table<T>(entries: &BTreeMap<Label, T>, item: impl Fn(&T) -> Item<'static>) -> Item<'static> {
    Item::Map(entries.iter().map(|(key, value)| (key.as_str().to_owned().into(), item(value))).collect())
}

/// How numbers with a fractional part are encoded. Whole numbers are encoded as CBOR integers.
#[derive(Clone, Copy)]
pub(crate) enum Numbers {
    /// As text.
    Exact,
    /// As the nearest double, which the legacy client expects.
    Displayed,
}

impl Numbers {
    pub(crate) fn of(self, number: Decimal) -> Item<'static> {
        match (self, number.whole()) {
            // If the number may have been rounded, encode it as a double. If it were encoded as text, the decoder would
            // treat it as exact.
            _ if number.is_imprecise() => Item::Double(number.to_double()),
            (_, Some(whole)) => whole.into(),
            (Self::Exact, None) => number.to_string().into(),
            (Self::Displayed, None) => Item::Double(number.to_double()),
        }
    }

    pub(crate) fn seconds(self, time_ms: u64) -> Item<'static> {
        self.of(Decimal::of(time_ms, 3))
    }

    pub(crate) fn table(self, numbers: &BTreeMap<Label, Decimal>) -> Item<'static> {
        table(numbers, |number| self.of(*number))
    }
}

impl From<Decimal> for Item<'static> {
    fn from(number: Decimal) -> Self {
        Numbers::Exact.of(number)
    }
}

impl From<AccountId> for Item<'static> {
    fn from(id: AccountId) -> Self {
        id.to_string().into()
    }
}

impl From<&Label> for Item<'static> {
    fn from(label: &Label) -> Self {
        label.as_str().to_owned().into()
    }
}
