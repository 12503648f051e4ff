//! Records what clients see under kills, pauses and cuts, and across the vote for protocol 6. `tests/judge` checks that
//! the history of rows is linearizable, and [`audit`] that all which payers were told is true.
//!
//! `DGT_JUDGE_SECONDS` is how long the faults last. `DGT_SEED` repeats their order.

mod audit;
mod payers;

use std::collections::BTreeMap;
use std::io::Write as _;
use std::process::{Command, Stdio};
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::{Duration, Instant};

use parking_lot::Mutex;
use serde_json::{Value, json};
use tests::epochs::network_file;
use tests::measure::number_from_env;
use tests::membership::ADMIN;
use tests::namespaces::{End, Namespaces};
use tests::network_file::begin_with;
use tests::random::Random;
use tests::replicas::follow;
use tests::testnet::Testnet;
use tests::wait::PATIENCE;
use tests::{front, tools};

use self::audit::Told;
use self::payers::{CERTAIN, Payers};
use super::customer::Customer;
use super::drivers::{self, Driver, Kind, LIBRARIES, Options};

const NODES: usize = 4;
/// Clients go on to new keys this often, so that some rows are absent, and each key's history is short.
const KEY_SECONDS: u64 = 5;
/// A value has the number of its row's changes above this bit, and a number of its own below.
const CHANGE: u64 = 1 << 24;
/// Before protocol 6, an account has only 1,000 transfer ids.
const LATEST_VOTE: Duration = Duration::from_secs(120);
/// Longer than any fault.
const PATIENT_MS: u64 = 6_000;
/// Shorter than most faults, so that payers leave attempts behind.
const IMPATIENT_MS: u64 = 1_500;

struct History {
    began: Instant,
    calls: Mutex<Vec<Value>>,
    written: AtomicU64,
}

impl History {
    fn record(&self, driver: &mut Driver, order: &Value, outcome: impl Fn(&Value) -> Option<Value>) -> Value {
        let begun_us = self.began.elapsed().as_micros();
        let answer = driver(order);
        if let Some(mut call) = outcome(&answer) {
            (call["key"], call["begun_us"]) = (order["key"].clone(), json!(begun_us));
            call["ended_us"] = json!(self.began.elapsed().as_micros());
            self.calls.lock().push(call);
        }
        answer
    }

    /// The value and its version, unless the read fails.
    fn read(&self, driver: &mut Driver, key: u64, is_fresh: bool) -> Option<(u64, Value)> {
        let outcome = |answer: &Value| Some(json!({"outcome": "read", "value": answer.get("ok")?[0]}));
        let answer =
            self.record(driver, &json!({"op": "get_version", "key": key, "fresh": is_fresh}), outcome);
        answer.get("ok").map(|ok| (ok[0].as_u64().unwrap(), ok[1].clone()))
    }

    /// Returns the new value if it is certain to be written.
    fn change(&self, driver: &mut Driver, key: u64, (from, version): (u64, Value)) -> Option<u64> {
        let value = (from / CHANGE + 1) * CHANGE + self.written.fetch_add(1, Ordering::Relaxed);
        let outcome = |answer: &Value| {
            let outcome = answer["error"]
                .as_str()
                .map_or("written", |it| if it == "conflict" { it } else { "undecided" });
            assert!(answer["error"] != "rejected", "{answer}");
            Some(json!({"outcome": outcome, "from": from, "value": value}))
        };
        self.record(driver, &json!({"op": "put", "key": key, "v": value, "version": version}), outcome)
            .get("ok")
            .map(|_| value)
    }

    /// Returns how many of its writes are certain.
    fn work(&self, kind: Kind, mut driver: Driver, mut random: Random, is_over: &AtomicBool) -> usize {
        let (mut seen, mut written) = (BTreeMap::new(), 0);
        while !is_over.load(Ordering::Relaxed) {
            let key = 2 * (self.began.elapsed().as_secs() / KEY_SECONDS) + random.below(0..2);
            let newest = seen.entry(key).or_insert(0);
            if kind != Kind::Commands {
                let op = if random.once_in(2) { "get" } else { "sql" };
                let plain = driver(&json!({"op": op, "key": key}))["ok"].as_u64().unwrap_or(*newest);
                assert!(plain >= *newest, "C2: {kind:?} has read {plain} after {newest}");
                *newest = plain;
            }
            let Some(read) = self.read(&mut driver, key, true) else { continue };
            *newest = read.0;
            if let Some(value) = random.once_in(2).then(|| self.change(&mut driver, key, read)).flatten() {
                (*newest, written) = (value, written + 1);
            }
            // That leaves the cores to the nodes.
            std::thread::sleep(Duration::from_millis(random.below(0..200)));
        }
        written
    }
}

fn verdict(calls: &[Value]) -> String {
    let mut judge = Command::new(tools::installed("judge/debug/judge"))
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .spawn()
        .unwrap();
    judge.stdin.take().unwrap().write_all(json!(calls).to_string().as_bytes()).unwrap();
    String::from_utf8(judge.wait_with_output().unwrap().stdout).unwrap().trim().to_owned()
}

fn cut_off(namespaces: &Namespaces, nodes: &[usize]) {
    let others = (0..NODES).filter(|it| !nodes.contains(it));
    let pairs = others.flat_map(|other| nodes.iter().flat_map(move |node| [(*node, other), (other, *node)]));
    namespaces.silence(&Vec::from_iter(pairs), End::Sender);
}

fn vote_for_protocol_6(network: &Testnet, payers: &Payers) {
    payers.await_outcomes(&[Told::Paid], 0);
    network.wait_node_ready(0);
    network.user().ok(&format!("dgt proposal create dgt.protocol=6 {ADMIN} --wait {}", PATIENCE.as_secs()));
    payers.note_vote();
}

/// Returns the number of faults, once the payers have had every outcome. Meanwhile the members vote, and up to three
/// nodes change their keys, which ends an epoch each.
fn cause_faults(
    network: &mut Testnet,
    namespaces: &Namespaces,
    payers: &Payers,
    random: &mut Random,
    span: Duration,
) -> u32 {
    let (began, mut faults, mut rotated) = (Instant::now(), 0, 0);
    while began.elapsed() < span || faults < 4 || !payers.has_protocol_6() || payers.count(Told::Unknown) == 0
    {
        assert!(began.elapsed() < span + 2 * PATIENCE, "no fault has left a payer in doubt");
        if !payers.has_protocol_6() && began.elapsed() >= LATEST_VOTE.min(span / 2) {
            vote_for_protocol_6(network, payers);
        }
        if began.elapsed() >= span / 3 * rotated + span / 6
            && rotated < 3
            && (rotated == 0 || span.as_secs() > 60)
        {
            network.commit(0, &network.rotation(rotated as usize));
            rotated += 1;
        }
        let (node, lasts) = (random.index(NODES), Duration::from_millis(random.below(1_000..4_000)));
        match faults % 4 {
            0 => cut_off(namespaces, &[node]),
            1 => drop(network.kill(node)),
            2 => network.pause(node),
            _ => cut_off(namespaces, &[node, (node + 1) % NODES]),
        }
        std::thread::sleep(lasts);
        match faults % 4 {
            1 => network.start_node(node),
            2 => network.resume(node),
            _ => drop(namespaces.heal()),
        }
        std::thread::sleep(lasts / 2);
        faults += 1;
    }
    assert!(network.epoch(0) > 0 || network.epoch(1) > 0, "the committee should have changed");
    payers.await_outcomes(&[Told::Paid], payers.voted_ms());
    payers.await_outcomes(&CERTAIN, 0);
    faults
}

fn judge_payments(network: &Testnet, payers: &Payers) {
    network.wait_same_head();
    let books = payers.books(network.client(0).url());
    let counts = CERTAIN.map(|told| (told, payers.count(told)));
    println!("{} payments; {counts:?}, and {} unknown", books.payments.len(), payers.count(Told::Unknown));
    books.audit().unwrap_or_else(|fault| panic!("{fault}"));
    books.assert_refuses_forgeries();
}

#[test]
#[ignore = "needs root, the libraries' tools and the judge"]
fn rows_are_linearizable_and_payers_are_told_the_truth() {
    let span = Duration::from_secs(number_from_env("DGT_JUDGE_SECONDS", 20));
    let (mut network, mut random) = (Testnet::create(1, NODES as u16), Random::from_env());
    (0..NODES).for_each(|node| begin_with(&network_file(network.home(node)), 5));
    let namespaces = Namespaces::house(&mut network);
    network.start_all();
    network.wait_linked();
    let user = network.user();
    user.ok(
        "dgt keygen m0 --key-dir . && dgt container create plain 'id LONG PRIMARY KEY, v LONG' --key m0.priv",
    );
    let mut urls = Vec::from_iter((0..NODES).map(|it| network.client(it).url().to_owned()));
    let replica = follow(&network.home(0).beside("replica"), network.home(0), urls[2..].join(",")).serve();
    replica.client().wait_same_head(network.client(0));
    urls.push(replica.client().url().to_owned());
    let mut turns = urls.clone().into_iter().cycle();
    let balancer =
        format!("http://{}", front::forward(move || turns.next().unwrap().replace("http://", ""), drop));
    let start = |kind, urls: &[String]| {
        drivers::start(
            kind,
            &user,
            &Options { urls: urls.to_vec(), token: None, timeout_ms: Some(PATIENT_MS) },
        )
    };

    let history = &History { began: Instant::now(), calls: Mutex::default(), written: AtomicU64::new(1) };
    let (is_over, balanced) = (&AtomicBool::new(false), std::slice::from_ref(&balancer));
    let mut clients = vec![(Kind::Commands, start(Kind::Commands, balanced))];
    let start_payer = |kind, urls: &[String], timeout_ms| {
        let customer = Customer::at(network.client(0));
        let options = Options { urls: urls.to_vec(), token: None, timeout_ms: Some(timeout_ms) };
        (kind, customer.payer.account, drivers::start(kind, &customer.user, &options))
    };
    let mut paying =
        Vec::from_iter([PATIENT_MS, IMPATIENT_MS].map(|ms| start_payer(Kind::Commands, balanced, ms)));
    for kind in LIBRARIES {
        urls.rotate_right(1);
        clients.extend([(kind, start(kind, &urls)), (kind, start(kind, balanced))]);
        paying.extend([start_payer(kind, &urls, PATIENT_MS), start_payer(kind, balanced, IMPATIENT_MS)]);
    }
    let payers = &Payers::new(&network, &Vec::from_iter(paying.iter().map(|(_, signer, _)| *signer)));
    let (faults, written) = std::thread::scope(|scope| {
        let spawn = |(kind, driver), random| scope.spawn(move || history.work(kind, driver, random, is_over));
        let clients = Vec::from_iter(clients.into_iter().map(|client| spawn(client, random.fork())));
        for (kind, signer, driver) in paying {
            let random = random.fork();
            scope.spawn(move || payers.work(kind, signer, driver, random, is_over));
        }
        let faults =
            scope.spawn(|| cause_faults(&mut network, &namespaces, payers, &mut random, span)).join();
        is_over.store(true, Ordering::Relaxed);
        (faults.unwrap(), Vec::from_iter(clients.into_iter().map(|it| it.join().unwrap())))
    });
    network.wait_linked();
    judge_payments(&network, payers);
    let url = |node: usize| [network.client(node).url().to_owned()];
    let (mut last, keys) =
        (start(Kind::Rust, &url(0)), 2 * (history.began.elapsed().as_secs() / KEY_SECONDS + 1));
    (0..keys).for_each(|key| drop(history.read(&mut last, key, true).expect("C4")));
    let mut calls = history.calls.lock().clone();
    let count = |outcome: &str| calls.iter().filter(|it| it["outcome"] == outcome).count();
    let counts = ["read", "written", "conflict", "undecided"].map(|it| (it, count(it)));
    println!(
        "{faults} faults, {} epochs; {counts:?}; written by each client: {written:?}",
        network.epoch(0) + 1
    );
    assert_eq!(verdict(&calls), "Ok");
    assert!(count("written") >= span.as_secs() as usize / 4, "too few writes to judge");

    calls.iter_mut().rfind(|it| it["outcome"] == "read" && it["value"] != 0).unwrap()["value"] = json!(0);
    assert_eq!(verdict(&calls), "Illegal", "a falsified history");

    network.wait_same_head();
    cut_off(&namespaces, &[3]);
    let mut at_cut_off = start(Kind::Rust, &url(3));
    let mut writer =
        drivers::start(Kind::Rust, &user, &Options { urls: url(0).into(), ..Options::default() });
    history.change(&mut writer, keys, (0, Value::Null)).unwrap();
    assert_eq!(history.read(&mut at_cut_off, keys, true), None, "C3");
    history.read(&mut at_cut_off, keys, false).unwrap();
    assert_eq!(verdict(&history.calls.lock()), "Illegal", "a plain read at a node that is cut off");
}
