//! The libraries do a back office's work: each plays the [scenarios](super::suite) in the folder `office`.
//!
//! An order names the library's call in `do`, and has its arguments. It is signed with the key file `as`, or else with
//! `m0`, and for a `role` of the member alpha if it names one. A wallet's order may name an `account`, and a row to `book`
//! in its batch. In orders and answers, `@NAME` is the account of `NAME.pub`, and `<FILE>` a file's text. `OWN` differs
//! between the libraries, which share one network.
//!
//! Answers are as for [payments](super::wallets), and also `offered`. A read gives a `list` of lines, in any order.
//! An enrolment or removal that the library refuses is the `error` `refused`.

mod rust_driver;

use serde_json::Value;
use tests::user::User;
use txfamilies::dec::AccountId;

pub(super) use self::rust_driver::by_rust;
use super::bank::Bank;
use super::drivers::LIBRARIES;
use super::suite::{run, scenarios_in};

pub(super) fn is_office_work(order: &Value) -> bool {
    order.get("do").is_some()
}

/// Replaces the names of accounts and files.
pub(super) fn with_values(step: &Value, user: &User) -> Value {
    let mut text = step.to_string();
    while let Some((before, rest)) = text.split_once('@') {
        let (name, after) = rest.split_at(rest.find(|it: char| !it.is_ascii_alphanumeric()).unwrap());
        let account = AccountId::of_key(&user.read(&format!("{name}.pub")).trim().parse().unwrap());
        text = format!("{before}{account}{after}");
    }
    while let Some((before, rest)) = text.split_once('<') {
        let (file, after) = rest.split_once('>').unwrap();
        text = format!("{before}{}{after}", user.read(file).trim());
    }
    serde_json::from_str(&text).unwrap()
}

pub(super) fn all_play(bank: &Bank, file: &str) {
    all_play_after(bank, file, Bank::become_member);
}

/// `prepare` runs once the customers have their coins.
pub(super) fn all_play_after(bank: &Bank, file: &str, prepare: impl FnOnce(&Bank)) {
    let scenarios = scenarios_in(file);
    assert!(!scenarios.is_empty(), "DGT_SCENARIO selects nothing in {file}");
    let (names, customers) = (&bank.names(), bank.new_customers(scenarios.len() * LIBRARIES.len()));
    prepare(bank);
    let turns = scenarios.iter().flat_map(|scenario| LIBRARIES.map(|kind| (scenario, kind))).zip(&customers);
    let failures = std::thread::scope(|scope| {
        let players = Vec::from_iter(turns.map(|((scenario, kind), customer)| {
            scope.spawn(move || {
                let own = scenario.to_string().replace("OWN", &format!("{kind:?}").to_uppercase());
                let played = run(kind, &customer.user, names, &serde_json::from_str(&own).unwrap());
                played.err().map(|failure| format!("{kind:?}, {}: {failure}", scenario["name"]))
            })
        }));
        Vec::from_iter(players.into_iter().filter_map(|it| it.join().unwrap_or(Some("a panic".to_owned()))))
    });
    assert!(failures.is_empty(), "{}", failures.join("\n"));
}

mod long {
    use super::*;

    #[test]
    #[ignore = "needs the libraries' tools"]
    fn the_libraries_do_a_back_offices_work() {
        all_play(&Bank::under_protocol_7(), "office/scenarios.json");
    }
}
