//! The libraries and the commands play the [scenarios](super::suite) in the folder `payments`, at several kinds of node.
//!
//! A scenario has a new customer with 100 coins, whose account must have `paid` so many coins at the end. With `is_shop`, it is played
//! by the [shop](Bank::shop), which is frozen. A scenario in `day-8.json` goes on with the scenario `later`, once
//! the node's clock has jumped.

use parking_lot::Mutex;
use serde_json::Value;
use tests::client::Client;

use super::bank::Bank;
use super::customer::Customer;
use super::drivers::{CLIENTS, Kind};
use super::office;
use super::suite::{run, scenarios_in};

const OUTCOMES: &str = "payments/outcomes.json";
const LOOKUPS: &str = "payments/lookups.json";
const ATTEMPTS: &str = "payments/attempts.json";
const STATES: &str = "payments/states.json";
const GATEWAYS: &str = "payments/gateways.json";
const BUSY: &str = "payments/busy.json";
const PRUNED: &str = "payments/pruned.json";
const ONCE: &str = "payments/once.json";
const CHECKERS: &str = "payments/checkers.json";
const DAY_8: &str = "payments/day-8.json";
const BEFORE_PROTOCOL_7: &str = "payments/before-protocol-7.json";
const REJECTIONS: &str = "payments/rejections.json";
const RUNS: &str = "payments/runs.json";
const COSTLY_PROTOCOL_7: &str = "payments/costly-protocol-7.json";

/// So many scenarios run at once, because some mostly wait.
const PLAYERS: usize = 8;
/// More than one page of an account's history.
const SOME_PAYMENTS: usize = 150;

fn all_play(bank: &Bank, files: &[&str]) {
    let scenarios = Vec::from_iter(files.iter().flat_map(|file| scenarios_in(file)));
    assert!(!scenarios.is_empty(), "DGT_SCENARIO selects nothing in {files:?}");
    let customers = bank.new_customers(scenarios.len() * CLIENTS.len());
    let turns = scenarios.iter().flat_map(|scenario| CLIENTS.map(|kind| (scenario, kind)));
    let turns = Mutex::new(turns.zip(&customers));
    let next_turn = || turns.lock().next();
    let (names, shop, node) = (&bank.names(), &bank.shop.user, bank.client());
    let failures = Mutex::new(Vec::new());
    let play_turns = || {
        while let Some(((scenario, kind), customer)) = next_turn() {
            let played = match scenario["is_shop"] == true {
                true => run(kind, shop, names, scenario).map(drop),
                false => run(kind, &customer.user, names, scenario)
                    .and_then(|answers| check_history(node, customer, scenario, &answers)),
            };
            if let Err(failure) = played {
                failures.lock().push(format!("{kind:?}, {}: {failure}", scenario["name"]));
            }
        }
    };
    std::thread::scope(|scope| {
        let players = [(); PLAYERS].map(|()| scope.spawn(play_turns));
        let panics = players.into_iter().filter_map(|player| player.join().err()).count();
        let failures = failures.lock();
        assert!(failures.is_empty() && panics == 0, "{panics} panics, and:\n{}", failures.join("\n"));
    });
}

fn check_history(
    node: &Client,
    customer: &Customer,
    scenario: &Value,
    answers: &[(Value, Value)],
) -> Result<(), String> {
    let history = node.get(&format!("/dec/accounts/{}/history?limit=1000", customer.payer.account));
    let changes = history["data"].as_array().unwrap();
    let amounts = changes.iter().filter_map(|change| change["change"].as_str()?.strip_prefix('-'));
    if scenario["paid"] != amounts.map(|amount| amount.parse::<u64>().unwrap()).sum::<u64>() {
        return Err(format!("the account should have paid {}: {history}", scenario["paid"]));
    }
    for (order, answer) in answers.iter().filter(|(_, answer)| answer.get("transaction").is_some()) {
        let is_its_change = |change: &&Value| {
            change["tid"] == order["id"] && change["transaction_id"] == answer["transaction"]
        };
        let Some(change) = changes.iter().find(is_its_change) else {
            return Err(format!("{order} gave {answer}, which the history lacks: {history}"));
        };
        // A command prints whole seconds.
        let told_second = answer["first_time_ms"].as_u64().map(|time_ms| time_ms / 1_000);
        let paid_second = change["time_ms"].as_str().unwrap().parse::<u64>().unwrap() / 1_000;
        let first_second = if answer["is_repeat"] == true { Some(paid_second) } else { None };
        if told_second != first_second {
            return Err(format!("{order} gave {answer}, but its first time should be {first_second:?}"));
        }
    }
    Ok(())
}

#[test]
#[ignore = "needs the libraries' tools"]
fn all_clients_report_the_payments_outcome() {
    let bank = Bank::under_protocol_7();
    bank.freeze_shop_after(SOME_PAYMENTS);
    all_play(&bank, &[LOOKUPS, ATTEMPTS, OUTCOMES, STATES, BUSY, ONCE, CHECKERS]);
}

#[test]
#[ignore = "needs the libraries' tools and faketime"]
fn no_client_pays_again_on_day_8_unless_it_asks_for_that() {
    let mut bank = Bank::under_protocol_7();
    let scenarios = scenarios_in(DAY_8);
    assert!(!scenarios.is_empty(), "DGT_SCENARIO selects nothing in {DAY_8}");
    let customers = bank.new_customers(scenarios.len() * CLIENTS.len());
    let turns = scenarios.iter().flat_map(|scenario| CLIENTS.map(|kind| (scenario, kind))).zip(&customers);
    let play = |bank: &Bank, kind: Kind, customer: &Customer, scenario: &Value| {
        let played = run(kind, &customer.user, &bank.names(), scenario)
            .and_then(|answers| check_history(bank.client(), customer, scenario, &answers));
        played.unwrap_or_else(|failure| panic!("{kind:?}: {failure}"));
    };
    for ((scenario, kind), customer) in turns.clone() {
        play(&bank, kind, customer, scenario);
    }
    bank.jump_8_days();
    for ((scenario, kind), customer) in turns {
        play(&bank, kind, customer, &scenario["later"]);
    }
}

#[test]
#[ignore = "needs the libraries' tools"]
fn under_protocol_6_all_clients_refuse_writes_but_withdraw_and_read() {
    let bank = Bank::under_protocol_6();
    all_play(&bank, &[BEFORE_PROTOCOL_7]);
    office::all_play_after(&bank, "office/before-protocol-7.json", |_| ());
}

mod long {
    use super::*;

    const MANY_PAYMENTS: usize = 10_100;

    #[test]
    #[ignore = "needs the libraries' tools; timed"]
    fn a_very_busy_account_still_finds_its_payments() {
        let bank = Bank::under_protocol_7();
        bank.freeze_shop_after(MANY_PAYMENTS);
        all_play(&bank, &[BUSY]);
    }

    #[test]
    #[ignore = "needs the libraries' tools; timed"]
    fn all_clients_report_split_runs_late_runs_and_failed_lookups_alike() {
        all_play(&Bank::under_protocol_7(), &[COSTLY_PROTOCOL_7]);
    }

    #[test]
    #[ignore = "needs the libraries' tools and the previous release"]
    fn all_clients_report_it_at_a_released_node() {
        let bank = Bank::released();
        bank.freeze_shop_after(SOME_PAYMENTS);
        all_play(&bank, &[LOOKUPS, OUTCOMES, STATES, BUSY, ONCE, REJECTIONS, RUNS]);
    }

    #[test]
    #[ignore = "needs the libraries' tools; timed"]
    fn all_clients_report_it_at_a_pruned_node() {
        let mut bank = Bank::under_protocol_7();
        bank.freeze_shop_after(1);
        bank.prune();
        all_play(&bank, &[PRUNED]);
    }

    #[test]
    #[ignore = "needs the libraries' tools"]
    fn all_clients_report_it_behind_gateways() {
        all_play(&Bank::under_protocol_7(), &[GATEWAYS]);
    }

    #[test]
    #[ignore = "needs the libraries' tools"]
    fn all_clients_report_rejections_and_runs_alike() {
        all_play(&Bank::under_protocol_7(), &[REJECTIONS, RUNS]);
    }
}
