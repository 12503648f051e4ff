//! No client reports an order as done whose transfer id was used for another one. All four play `reuse/steps.json`.
//!
//! A step runs a `shell` script, or gives an `order` of the [back office](super::office), which must have the
//! [outcome](outcome_of) in `is`, by default `done`. A step with `changes` then gives the order again with each of them:
//! that must be `id used`, and at last the unchanged order must be `repeated`. A change to null removes the argument.
//!
//! A step or a change may be for `only` the `libraries` or the `commands`. `HOLD_OF_N` is the name of the hold for the
//! call with the payload N. The commands refuse to make such a hold without its call, so that step is `by_library`.

mod commands;
mod coverage;

use std::path::Path;

use ledger_types::contract::{self, Callee, Contract};
use serde_json::Value;
use tests::money::{Payer, batches, commit_everywhere, emission, payout};
use tests::notes::{define, definition, module, store};
use tests::testnet::Testnet;
use tests::wait::now_ms;
use tests::workspace;
use txfamilies::dec::{AccountId, Command, ContractCall, Label, Order, Payload, Settlement};

use super::customer::Customer;
use super::drivers::{self, CLIENTS, Driver, Kind, Options};
use super::office::with_values;

/// The contracts `notes` and `memos` accept any call, and leave the coins in the hold.
const IDLE: &str = r#"(module (memory 1) (func (export "apply")))"#;
/// The payload for which a client's own contract `TAKER` takes the hold.
const TAKEN: u8 = 4;

fn hold_name(payload: u8) -> Label {
    let payload = payload.to_string().into_bytes();
    ContractCall { contract: String::new(), version: "1.0".to_owned(), payload }.hold_name()
}

fn account_of_contract(name: &str) -> AccountId {
    AccountId::of_key(&contract::signer(name))
}

fn taker_of(kind: Kind) -> String {
    format!("taker{kind:?}").to_lowercase()
}

/// A contract that releases the payer's hold for the call [`TAKEN`].
fn taker_code(name: &str, payer: AccountId) -> String {
    let payee = account_of_contract(name);
    let release =
        Order::Settle { how: Settlement::Release, name: hold_name(TAKEN), payer, payee, made_by: None };
    let payload = Payload::new(release, now_ms()).transaction(payee).payload;
    let (length, bytes) =
        (payload.len(), String::from_iter(payload.iter().map(|byte| format!("\\{byte:02x}"))));
    format!(
        r#"(module
            (import "dgt1" "call" (func $call (param i32 i32 i32 i32) (result i32)))
            (memory 1)
            (data (i32.const 0) "dec{bytes}")
            (func (export "apply")
                (drop (call $call (i32.const 0) (i32.const 3) (i32.const 3) (i32.const {length})))))"#
    )
}

fn deploy(network: &Testnet, names: &[&str], text: &str) {
    let code = module(text);
    store(network, &code);
    for name in names {
        let versions = vec!["1.0".to_owned(), "2.0".to_owned()];
        define(network, name, &Contract { calls: vec![Callee::Dec], versions, ..definition(name, &code) });
    }
}

/// Issues the coin, and gives each client a funded account and its contract.
fn open_bank(network: &Testnet) -> [(Kind, Customer); 4] {
    let admin = Payer::voter_of(network);
    let Command::Emission(mut charter) = emission(admin.account) else { unreachable!() };
    (charter.foundation_share, charter.burns) = (10.into(), 3);
    let customers = CLIENTS.map(|kind| (kind, Customer::at(network.client(0))));
    let funds = customers.iter().map(|(_, customer)| payout(customer.payer.account, 1_000));
    let commands = [Command::Emission(charter)].into_iter().chain(funds);
    commit_everywhere(network, &batches(commands.map(|command| admin.gives(command))));
    deploy(network, &["notes", "memos"], IDLE);
    for (kind, customer) in &customers {
        let name = taker_of(*kind);
        deploy(network, &[&name], &taker_code(&name, customer.payer.account));
    }
    customers
}

fn steps_of(kind: Kind) -> Vec<Value> {
    let path = workspace::root().join("tests/it/clients/guarantees/reuse/steps.json");
    let mut text = std::fs::read_to_string(path)
        .unwrap()
        .replace("OWN", &format!("{kind:?}").to_uppercase())
        .replace("NOTES_ACCOUNT", &account_of_contract("notes").to_string())
        .replace("TAKER_ACCOUNT", &account_of_contract(&taker_of(kind)).to_string())
        .replace("TAKER", &taker_of(kind));
    for payload in 0..10 {
        text = text.replace(&format!("HOLD_OF_{payload}"), hold_name(payload).as_str());
    }
    serde_json::from_str(&text).unwrap()
}

fn is_for(kind: Kind, part: &Value) -> bool {
    part.get("only").is_none_or(|only| only == if kind == Kind::Commands { "commands" } else { "libraries" })
}

fn changed(order: &Value, change: &Value) -> Value {
    let mut fields = order.as_object().unwrap().clone();
    fields.extend(change.as_object().unwrap().clone());
    fields.retain(|name, value| name != "only" && !value.is_null());
    assert_ne!(Some(&fields), order.as_object(), "{change} changes nothing");
    fields.into()
}

/// `done`, `repeated`, `id used`, `held` without its call, or another word of the driver.
fn outcome_of(answer: &Value) -> &str {
    match answer["ok"].as_str().or(answer["error"].as_str()).unwrap() {
        "paid" | "offered" if answer["is_repeat"] == true => "repeated",
        "paid" | "offered" => "done",
        "failed" if answer["text"].as_str().unwrap().contains("coins are held") => "held",
        other => other,
    }
}

/// Returns the orders that had another outcome than they should.
fn play(kind: Kind, customer: &Customer, node: &str, keys: &Path) -> Vec<String> {
    let user = customer.user.clone().with("KEYS", keys);
    let options = Options { urls: vec![node.to_owned()], ..Options::default() };
    let mut driver: Driver = if kind == Kind::Commands {
        commands::start(user.clone().with("DGT_API_URL", node))
    } else {
        drivers::start(kind, &user, &options)
    };
    let mut failures = Vec::new();
    let mut expect = |order: &Value, outcome: &str| {
        let answer = driver(order);
        if outcome_of(&answer) != outcome {
            failures.push(format!("{kind:?}: {order} should be {outcome}, but gave {answer}"));
        }
    };
    for step in steps_of(kind).iter().filter(|step| is_for(kind, step)) {
        if let Some(script) = step["shell"].as_str() {
            user.ok(script);
            continue;
        }
        let order = with_values(&step["order"], &user);
        if kind == Kind::Commands && step["by_library"] == true {
            assert_eq!(outcome_of(&drivers::start(Kind::Rust, &user, &options)(&order)), "done");
            continue;
        }
        expect(&order, step["is"].as_str().unwrap_or("done"));
        let Some(changes) = step["changes"].as_array() else { continue };
        for change in changes.iter().filter(|change| is_for(kind, change)) {
            expect(&changed(&order, &with_values(change, &user)), "id used");
        }
        expect(&order, "repeated");
    }
    failures
}

#[test]
#[ignore = "needs the libraries' tools"]
fn no_client_reports_another_order_with_a_used_id_as_done() {
    let network = &Testnet::start(1, 1);
    let customers = open_bank(network);
    let (node, keys) = (network.client(0).url(), &network.path().join("keys"));
    let failures = std::thread::scope(|scope| {
        let players = customers
            .each_ref()
            .map(|(kind, customer)| scope.spawn(move || play(*kind, customer, node, keys)));
        players.map(|player| player.join().unwrap_or_else(|_| vec!["a panic".to_owned()])).concat()
    });
    assert!(failures.is_empty(), "{}", failures.join("\n"));
    // The commands can give every kind of order.
    let (_, customer) = customers.iter().find(|(kind, _)| *kind == Kind::Commands).unwrap();
    coverage::assert_complete(&steps_of(Kind::Commands), &customer.user, node);
}
