//! Records what clients see under kills, pauses and cuts, and behind a bank's [`surroundings`]. `tests/judge` checks that
//! the history of [`rows`] is linearizable, and [`audit`] that all which payers were told is true. [`four_eyes`] does the
//! same for rejections and runs, and [`keys`] for idempotency keys and `dgt gateway`.
//!
//! `DGT_JUDGE_SECONDS` is how long the faults last. `DGT_SEED` repeats their order.

mod audit;
mod bursts;
mod clerks;
mod four_eyes;
mod gateway;
mod keys;
mod payers;
mod rows;
mod statements;
mod surroundings;
mod unsure;

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use serde_json::{Value, json};
use tests::load::{set, signed_by};
use tests::measure::number_from_env;
use tests::namespaces::{End, Firewall, Namespaces};
use tests::random::Random;
use tests::replicas::follow;
use tests::testnet::Testnet;
use tests::tools::at_another_time;
use tests::wait::PATIENCE;

use self::audit::Told;
use self::bursts::Bursts;
use self::payers::{CERTAIN, Payers};
use self::rows::{History, over_rest, verdict};
use self::surroundings::{Entrance, Party, Surroundings};
use self::unsure::{Scripts, set_clock_ahead};
use super::customer::Customer;
use super::drivers::{self, CLIENTS, Driver, Kind, LIBRARIES, Options};

const NODES: usize = 4;
/// Longer than any fault.
const PATIENT_MS: u64 = 6_000;
/// Shorter than most faults, so that payers leave attempts behind.
const IMPATIENT_MS: u64 = 1_500;

#[derive(Clone, Copy, PartialEq)]
enum Clocks {
    Right,
    /// The scripts of [`unsure`] then run, too.
    OneIsAhead,
}

/// Restarts the nodes with clocks that are 8 days ahead, and adds a block of that time.
fn jump_8_days(network: &mut Testnet) {
    network.stop_all();
    (0..NODES).for_each(|node| network.run_under(node, at_another_time("+8d")));
    network.start_all();
    network.wait_linked();
    network.commit(0, &signed_by("clock", &[set("day", 8)]));
    network.wait_same_head();
}

fn cut_off(namespaces: &Namespaces, nodes: &[usize]) {
    let others = (0..NODES).filter(|it| !nodes.contains(it));
    let pairs = others.flat_map(|other| nodes.iter().flat_map(move |node| [(*node, other), (other, *node)]));
    namespaces.silence(&Vec::from_iter(pairs), End::Sender);
}

/// Causes one fault of the nodes, and repairs it. The kinds of fault take turns by `number`.
fn cause_fault(
    number: u32,
    network: &mut Testnet,
    namespaces: &Namespaces,
    firewall: &Firewall<'_>,
    random: &mut Random,
) {
    let (node, lasts) = (random.index(NODES), Duration::from_millis(random.below(1_000..4_000)));
    if number % 6 == 1 {
        firewall.forget();
    }
    match number % 4 {
        0 => cut_off(namespaces, &[node]),
        1 => drop(network.kill(node)),
        2 => network.pause(node),
        _ => cut_off(namespaces, &[node, (node + 1) % NODES]),
    }
    std::thread::sleep(lasts);
    match number % 4 {
        1 => network.start_node(node),
        2 => network.resume(node),
        _ => drop(namespaces.heal()),
    }
    std::thread::sleep(lasts / 2);
}

/// Returns the number of faults, once the clients have had every outcome and trouble. Meanwhile up to three
/// nodes change their keys, which ends an epoch each.
fn cause_faults(
    network: &mut Testnet,
    namespaces: &Namespaces,
    surroundings: &Surroundings<'_>,
    payers: &Payers,
    random: &mut Random,
    span: Duration,
) -> u32 {
    let (began, mut faults, mut rotated) = (Instant::now(), 0, 0);
    while began.elapsed() < span || faults < 4 || payers.count(Told::Unknown) == 0 {
        assert!(began.elapsed() < span + 2 * PATIENCE, "no fault has left a payer in doubt");
        if began.elapsed() >= span / 3 * rotated + span / 6
            && rotated < 3
            && (rotated == 0 || span.as_secs() > 60)
        {
            network.commit(0, &network.rotation(rotated as usize));
            rotated += 1;
        }
        cause_fault(faults, network, namespaces, &surroundings.firewall, random);
        faults += 1;
    }
    assert!(network.epoch(0) > 0 || network.epoch(1) > 0, "the committee should have changed");
    surroundings.await_troubles();
    payers.await_outcomes(&CERTAIN);
    faults
}

fn judge_payments(network: &Testnet, payers: &Payers) {
    network.wait_same_head();
    let books = payers.books(network.client(0).url());
    let counts =
        CERTAIN.into_iter().chain([Told::NotSent, Told::Unknown]).map(|told| (told, payers.count(told)));
    println!("{} payments; {:?}", books.payments.len(), Vec::from_iter(counts));
    books.audit().unwrap_or_else(|fault| panic!("{fault}"));
    books.assert_refuses_forgeries();
}

#[test]
#[ignore = "needs root, nginx, the libraries' tools and the judge"]
fn rows_are_linearizable_and_payers_are_told_the_truth() {
    judge(Clocks::Right);
}

fn judge(clocks: Clocks) {
    let span = Duration::from_secs(number_from_env("DGT_JUDGE_SECONDS", 20));
    let (mut network, mut random) = (Testnet::create(1, NODES as u16), Random::from_env());
    let namespaces = Namespaces::house(&mut network);
    if clocks == Clocks::OneIsAhead {
        set_clock_ahead(&mut network);
    }
    network.start_all();
    network.wait_linked();
    let user = network.user();
    user.ok(
        "dgt keygen m0 --key-dir . && dgt container create plain 'id LONG PRIMARY KEY, v LONG' --key m0.priv",
    );
    let mut urls = Vec::from_iter((0..NODES).map(|it| network.client(it).url().to_owned()));
    let replica = follow(&network.home(0).beside("replica"), network.home(0), urls[2..].join(","));
    // This is the name that the manual's nginx sends.
    let replica = replica.set(&["api.hosts=dgt"]).serve();
    replica.client().wait_same_head(network.client(0));
    urls.push(replica.client().url().to_owned());
    let surroundings = &Surroundings::new(Firewall::new(&namespaces), network.home(0), &urls);
    let options =
        |urls: &[String], ms| Options { urls: urls.to_vec(), timeout_ms: Some(ms), ..Options::default() };
    let start = |kind, urls: &[String]| drivers::start(kind, &user, &options(urls, PATIENT_MS));
    let mut seeds = random.fork();
    let mut enter = |party| surroundings.entrance(party, seeds.fork());

    // Each library also works with the nodes' own URLs, among which it fails over.
    let (mut clients, mut paying) = (Vec::new(), Vec::new());
    for kind in CLIENTS {
        let party = Party::Client(kind);
        urls.rotate_right(1);
        let is_library = LIBRARIES.contains(&kind);
        let urls_of = |entrance: &Option<Entrance<'_>>| {
            entrance.as_ref().map_or(urls.clone(), |it| vec![it.url.clone()])
        };
        for entrance in [Some(enter(party))].into_iter().chain(is_library.then_some(None)) {
            clients.push((party, start(kind, &urls_of(&entrance)), entrance));
        }
        for (entrance, ms) in
            [(Some(enter(party)), IMPATIENT_MS), ((!is_library).then(|| enter(party)), PATIENT_MS)]
        {
            let customer = Customer::at(network.client(0));
            let driver = drivers::start(kind, &customer.user, &options(&urls_of(&entrance), ms));
            paying.push((party, customer.payer.account, driver, entrance.filter(|_| ms == IMPATIENT_MS)));
        }
    }
    let entrance = enter(Party::Rest);
    let rest = over_rest(&entrance.url, Duration::from_millis(PATIENT_MS), start(Kind::Rust, &urls));
    clients.push((Party::Rest, rest, Some(entrance)));

    let payers = &Payers::new(&network, &Vec::from_iter(paying.iter().map(|(_, signer, ..)| *signer)));
    let scripts = (clocks == Clocks::OneIsAhead).then(|| Scripts::new(&network, &urls, &mut random));
    let (history, bursts, is_over) = (&History::new(), &Bursts::default(), &AtomicBool::new(false));
    let (faults, written) = std::thread::scope(|scope| {
        let clients = Vec::from_iter(clients.into_iter().map(|(party, driver, entrance)| {
            let random = random.fork();
            scope.spawn(move || history.work(party, driver, entrance.as_ref(), random, is_over))
        }));
        for (party, signer, driver, entrance) in paying {
            let random = random.fork();
            scope.spawn(move || payers.work(party, signer, driver, entrance.as_ref(), random, is_over));
        }
        for kind in CLIENTS {
            let (user, entrance, random) = (&user, enter(Party::Client(kind)), random.fork());
            scope.spawn(move || bursts.work(kind, user, &entrance, random, is_over));
        }
        if let Some(scripts) = &scripts {
            scripts.start(scope, &mut random, is_over);
        }
        let faults = scope
            .spawn(|| {
                let faults = cause_faults(&mut network, &namespaces, surroundings, payers, &mut random, span);
                scripts.iter().for_each(Scripts::await_progress);
                faults
            })
            .join();
        is_over.store(true, Ordering::Relaxed);
        (faults.unwrap(), Vec::from_iter(clients.into_iter().map(|it| it.join().unwrap())))
    });
    network.wait_linked();
    judge_payments(&network, payers);
    bursts.audit(network.client(0));
    scripts.iter().for_each(|scripts| scripts.audit(&network));
    let url = |node: usize| [network.client(node).url().to_owned()];
    let (mut last, keys) = (start(Kind::Rust, &url(0)), history.keys());
    (0..keys).for_each(|key| drop(history.read(&mut last, key, true).expect("C4")));
    let mut calls = history.calls();
    let count = |outcome: &str| calls.iter().filter(|it| it["outcome"] == outcome).count();
    let counts = ["read", "written", "conflict", "undecided"].map(|it| (it, count(it)));
    println!(
        "{faults} faults, {} epochs; {counts:?}; written by each client: {written:?}",
        network.epoch(0) + 1
    );
    assert_eq!(verdict(&calls), "Ok", "the history of rows should be linearizable");
    assert_eq!(surroundings.owed(), [], "these troubles never happened");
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
    // The node may have noticed the cut by now, and then refuses a strict client.
    let mut lenient: Driver = Box::new(move |order| {
        let mut order = order.clone();
        order["lenient"] = json!(true);
        at_cut_off(&order)
    });
    history.read(&mut lenient, keys, false).unwrap();
    assert_eq!(verdict(&history.calls()), "Illegal", "a lenient read at a node that is cut off");
}
