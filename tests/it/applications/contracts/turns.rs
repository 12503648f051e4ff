//! One client's many simulations or queries do not keep another's waiting.

use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering::Relaxed};

use dgt_client::Client;
use dgt_client::api::SimulationRequest;
use ledger_types::contract::Contract;
use ledger_types::signature::Curve;
use tests::load::key;
use tests::login::Closed;
use tests::notes::{NOTES, define, definition, deploy, module, note};
use tests::process::threads;
use tests::processors::address;
use tests::testnet::Testnet;
use tests::wait::until;

/// The requests that a flood keeps open. In order of arrival, another request would wait for all of them.
const OPEN: usize = 16;

#[derive(Default)]
struct Flood {
    answered: AtomicUsize,
    is_over: AtomicBool,
}

/// Ends the flood, also if the test fails.
struct Ending<'a>(&'a Flood);

impl Drop for Ending<'_> {
    fn drop(&mut self) {
        self.0.is_over.store(true, Relaxed);
    }
}

impl Flood {
    fn of(request: impl Fn() + Sync, meanwhile: impl FnOnce(&Self)) {
        let flood = Self::default();
        std::thread::scope(|scope| {
            let _ending = Ending(&flood);
            for _ in 0..OPEN {
                scope.spawn(|| {
                    while !flood.is_over.load(Relaxed) {
                        request();
                        flood.answered.fetch_add(1, Relaxed);
                    }
                });
            }
            until("the flood is under way", || flood.answered.load(Relaxed), |it| *it >= OPEN);
            meanwhile(&flood);
        });
    }

    /// This thread may itself be held up, so it has several tries. `request` returns whether it was served.
    fn assert_overtaken_by(&self, request: impl Fn() -> bool) {
        let waits_for = || {
            let before = self.answered.load(Relaxed);
            if request() { self.answered.load(Relaxed) - before } else { OPEN }
        };
        let mut tries = Vec::new();
        let is_soon = (0..20).map(|_| waits_for()).inspect(|it| tries.push(*it)).any(|it| it <= OPEN / 4);
        assert!(is_soon, "it waited for {tries:?} others");
    }
}

/// The niceness of a process's threads that have this name.
fn niceness(pid: i32, name: &str) -> Vec<i64> {
    threads(pid).filter(|it| it.comm == name).map(|it| it.nice).collect()
}

#[test]
#[ignore = "slow"]
fn queries_take_turns_by_token() {
    let node = Closed::start(&["query.concurrent=1", "query.timeout_ms=40", "query.wait_ms=60000"]);
    let [hog, other] = ["hog", "other"]
        .map(|name| Client::builder(&node.url).token(&node.add(name, "read")).no_proxy().build().unwrap());
    // Each takes its turn until its time is up.
    let endless = |client: &Client| {
        let sql = "WITH RECURSIVE n(i) AS (VALUES (1) UNION ALL SELECT i + 1 FROM n) SELECT count(*) FROM n";
        client.query(sql, &[]).unwrap_err().to_string()
    };
    for client in [&hog, &other] {
        until("the node runs the query", || endless(client), |it| it.contains("query.timeout_ms"));
    }
    Flood::of(
        || drop(endless(&hog)),
        |flood| flood.assert_overtaken_by(|| endless(&other).contains("query.timeout_ms")),
    );
}

mod long {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn simulations_take_turns_by_contract_and_signer_at_a_low_priority() {
        let mut network = Testnet::create(1, 1);
        network.start_with(0, &["--set=api.limits.concurrent_heavy=2"]);
        network.wait_ready();
        let code = module(NOTES);
        deploy(&network, "other", &code);
        define(&network, "work", &Contract { fuel: 2_000_000, ..definition("work", &code) });
        let client = Client::builder(network.client(0).url()).no_proxy().build().unwrap();
        let simulate = |contract: &str, signer: &str, letter: u8| {
            let payload = note(contract, letter, address(contract, "a"), "").payload.to_vec();
            client.simulate(&SimulationRequest::new(
                contract,
                "1.0",
                payload,
                &key(Curve::Ed25519, signer).public_key(),
            ))
        };
        // It loops until its fuel is used up. On a busy machine, some wait too long and are refused.
        let endless = || drop(simulate("work", "hog", b'l'));
        Flood::of(endless, |flood| {
            for (contract, signer) in [("other", "hog"), ("work", "alice")] {
                flood.assert_overtaken_by(|| simulate(contract, signer, b'g').is_ok());
            }
            let pid = network.pids()[0];
            let usual = niceness(pid, "consensus")[0];
            until("a simulation runs", || niceness(pid, "simulate"), |it| it.contains(&(usual + 10).min(19)));
        });
    }
}
