//! Checks that the steps change every argument of each call, and every field of each order in the ledger.

use std::collections::{BTreeMap, BTreeSet};

use dgt_client::Client;
use serde_json::Value;
use tests::user::User;
use txfamilies::dec::{AccountId, AccountOptions, Instruction, Order, Purchase, Trade, TradeTerms};

/// The arguments that set the fields of an order. No pattern has `..`, so a new field or kind of order does not compile
/// until it is listed here. The test then fails until `steps.json` changes it.
fn arguments_of(instruction: &Instruction) -> &'static [&'static str] {
    if let Instruction::Trade(trade) = instruction {
        return match trade {
            Trade::Offer { buyer: _, terms: TradeTerms { token: _, quantity: _, price: _ }, until_ms: _ } => {
                &["to", "token", "amount", "item", "price", "until", "lasts_ms"]
            }
            Trade::Accept { seller: _, offer: _, terms: _ } => {
                &["to", "offer", "token", "amount", "item", "price"]
            }
        };
    }
    match instruction.order().expect("only orders have transfer ids of an account") {
        Order::Options(AccountOptions { limit: _, spend_period: _, is_on: _ }) => {
            &["limit", "spend_period", "status"]
        }
        Order::Pay { to: _, amount: _, purchase: None } => &["to", "amount"],
        Order::Pay { to: _, amount: _, purchase: Some(Purchase { target: _, number: _ }) } => {
            &["target", "amount", "invoice"]
        }
        Order::Target { id: _, listing: _, invoice: _ } => panic!("`dgt dec sell` takes no transfer id"),
        Order::Burn { amount: _ } => &["amount"],
        Order::Govern { account: _, limit: _, frozen: _ } => &["to", "limit", "frozen"],
        Order::Hold { name: _, payee: _, amount: _, until_ms: _, arbiter: _ } => {
            &["name", "to", "amount", "until", "lasts_ms", "arbiter"]
        }
        // The clients look `payee` and `made_by` up.
        Order::Settle { how: _, name: _, payer: _, payee: _, made_by: _ } => &["do", "name", "payer"],
        Order::TokenDefine { token: _, kind: _, cap: _ } => &["token", "decimals", "cap"],
        // Only `dgt dec exchange` sets `price`, in a file that both parties sign.
        Order::TokenMint { token: _, to: _, quantity: _ }
        | Order::TokenTransfer { token: _, to: _, quantity: _, price: _ } => {
            &["token", "to", "amount", "item"]
        }
        Order::TokenBurn { token: _, quantity: _ } => &["token", "amount", "item"],
    }
}

fn names_in(fields: &Value) -> impl Iterator<Item = &str> {
    fields.as_object().unwrap().keys().map(String::as_str)
}

/// The user must have played the steps.
pub(super) fn assert_complete(steps: &[Value], user: &User, url: &str) {
    let node = Client::builder(url).no_proxy().build().unwrap();
    // By the name of a call, and by the ledger's verb.
    let mut needed: BTreeMap<String, BTreeSet<&str>> = BTreeMap::new();
    let mut changed = needed.clone();
    for step in steps.iter().filter(|step| step.get("order").is_some()) {
        let order = &step["order"];
        let call = format!("the call {}", order["do"]);
        let arguments = names_in(order).filter(|name| !["do", "id", "as", "account"].contains(name));
        needed.entry(call.clone()).or_default().extend(arguments);
        let Some(changes) = step["changes"].as_array() else { continue };
        changed.entry(call).or_default().extend(changes.iter().flat_map(names_in));

        let key = user.read(&format!("{}.pub", order["as"].as_str().unwrap_or("m0")));
        let id = order["id"].as_str().unwrap().parse().unwrap();
        for account in [AccountId::of_key(&key.parse().unwrap()), AccountId::of_text("consortium")] {
            let transfer = node.transfer(account, &id).unwrap();
            let Some(execution) = transfer.offer.or(transfer.execution) else { continue };
            let verb = format!("the verb {}", execution.instruction.verb());
            needed.entry(verb.clone()).or_default().extend(arguments_of(&execution.instruction));
            changed.entry(verb).or_default().extend(changes.iter().flat_map(names_in));
        }
    }
    for (what, arguments) in &needed {
        let forgotten = arguments - &changed.remove(what).unwrap_or_default();
        assert!(forgotten.is_empty(), "no step changes {forgotten:?} of {what}");
    }
}
