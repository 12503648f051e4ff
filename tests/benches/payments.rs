//! Compares dec payments with bgt transfers: `cargo bench --bench payments`.
//!
//! A network of four nodes commits the two workloads alternately. Both use the same random pairs of accounts. Each
//! payer signs with its own ed25519 key before the clock starts. A round ends when all nodes have committed its
//! transactions.
#![allow(
    clippy::print_stdout,
    clippy::unwrap_used,
    reason = "a benchmark prints its results and panics on failure"
)]

use std::time::Instant;

use data_encoding::BASE64;
use tests::measure::calibrate;
use tests::money::{Payer, batches, commit_everywhere, emission, pay, payout};
use tests::random::Random;
use tests::testnet::Testnet;
use txfamilies::bgt;
use txfamilies::dec::RecordGroup;

const ACCOUNTS: usize = 5_000;
const PAYMENTS: usize = 15_000;
const ROUNDS: usize = 3;

fn main() {
    println!("calibration, this run");
    calibrate();
    let mut net = Testnet::start(1, 4);
    let voter = Payer::voter_of(&net);
    let payers: Vec<_> = (0..ACCOUNTS).map(Payer::numbered).collect();
    let wallet = |number: usize, verb, value| {
        (&payers[number], bgt::Payload { verb, name: number.to_string(), value }.transaction())
    };
    commit_everywhere(&net, &batches([voter.gives(emission(voter.account))]));
    commit_everywhere(&net, &batches(payers.iter().map(|payer| voter.gives(payout(payer.account, 1_000)))));
    commit_everywhere(&net, &batches((0..ACCOUNTS).map(|number| wallet(number, bgt::Verb::Set, 1_000))));
    println!("1x4, {PAYMENTS} payments between {ACCOUNTS} accounts, batches of 100, per second");
    let mut random = Random::new(1);
    for round in 1..=ROUNDS {
        let pairs: Vec<_> = (0..PAYMENTS).map(|_| (random.index(ACCOUNTS), random.index(ACCOUNTS))).collect();
        let transfers = pairs
            .iter()
            .map(|(from, to)| wallet(*from, bgt::Verb::Trans { to: to.to_string() }, round as u32));
        let payments = pairs.iter().map(|(from, to)| payers[*from].gives(pay(payers[*to].account, 125)));
        let [bgt, dec] = [batches(transfers), batches(payments)].map(|load| {
            let begun = Instant::now();
            commit_everywhere(&net, &load);
            PAYMENTS as f64 / begun.elapsed().as_secs_f64()
        });
        println!("  round {round}: bgt trans {bgt:.0}, dec send {dec:.0}");
    }
    let [bgt, dec] =
        [bgt::NAMESPACE, &RecordGroup::Accounts.prefix().to_string()].map(|it| mean_bytes(&net, it));
    println!("mean size of an account's state value in bytes: bgt {bgt}, dec {dec}");
    net.stop_all();
}

/// The mean size of the first 1,000 state values under an address prefix.
fn mean_bytes(net: &Testnet, prefix: &str) -> usize {
    let page = net.client(0).get(&format!("/state?address={prefix}&limit=1000"));
    let values = page["data"].as_array().unwrap();
    let sizes =
        values.iter().map(|value| BASE64.decode(value["data"].as_str().unwrap().as_bytes()).unwrap().len());
    sizes.sum::<usize>() / values.len()
}
