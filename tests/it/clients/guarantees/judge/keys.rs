//! The commands, the three libraries and two gateways retry and cancel each other's idempotency keys and transfer ids.
//! Each reaches the nodes through a bank's [`Surroundings`], and the gateways are killed at random. The [`audit`]
//! compares the reports about keys with the blocks, and [that of the payments](super::audit) those about ids.
//!
//! `DGT_JUDGE_SECONDS` is how long the long test's faults last. `DGT_SEED` repeats the random choices.

mod audit;
mod clients;
mod writers;

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use tests::gateway::Gateway;
use tests::namespaces::{Firewall, Namespaces};
use tests::notes::{deploy, module};
use tests::random::Random;
use tests::testnet::Testnet;
use tests::user::User;
use tests::wait::{PATIENCE, until};

use self::audit::{Fault, Job, Report, Request, Work, assert_refuses_forgeries, find_effects};
use self::clients::{Order, command_without_key, gateway_payer, gateway_writer, writer};
use self::writers::{Case, Writers, cases_in};
use super::audit::Told;
use super::gateway::Gateway as Proxy;
use super::payers::Payers;
use super::surroundings::{Entrance, Party, Surroundings, WRITERS};
use super::{IMPATIENT_MS, NODES, PATIENT_MS, judge_payments};
use crate::clients::guarantees::customer::Customer;
use crate::clients::guarantees::drivers::{self, CLIENTS, Driver, Options};

const CONTRACT: &str = "jobs";
const CONTAINER: &str = "plain";
const GATEWAYS: usize = 2;
const FEWEST_KILLS: usize = 4;
const MOST_AIMED_KILLS: usize = 40;
/// Each outage of a proxy lasts until the writer gives up.
const WRITER_MS: u64 = 2_000;
/// The outcomes that a gateway's payments must have had.
const PAYMENT_OUTCOMES: [Told; 5] =
    [Told::Paid, Told::PaidBefore, Told::IdUsed, Told::Cancelled, Told::TooLate];

/// A gateway that writes with the key that all clients share, and pays with a key of its own.
struct Station {
    gateway: Gateway,
    /// The gateway's way to the nodes.
    url: String,
    proxy: Proxy,
}

impl Station {
    /// Also returns the driver for its payments.
    fn start(
        network: &Testnet,
        customer: &Customer,
        payers: &Payers,
        entrance: &Entrance<'_>,
    ) -> (Self, Driver) {
        let rights = format!("--key m0.priv --contract {CONTRACT} --container {CONTAINER}");
        let gateway = Gateway::init(&network.user(), &[network.client(0).url()], &rights);
        let key = customer.user.file("m0.priv");
        let callers = payers.accounts().map(|(name, account)| {
            (account, gateway.add(name, &format!("--key {key:?} --account {account} --order send")))
        });
        let mut station = Self { gateway, url: entrance.url.clone(), proxy: entrance.gateway.clone() };
        station.kill_and_start();
        (station, gateway_payer(callers))
    }

    fn kill_and_start(&mut self) {
        self.gateway.restart_with(&format!("--url {}", self.url));
    }
}

/// Kills gateways at random for `span`, and then just after a post, until a kill has hidden the outcome of a write that
/// took effect. Returns the number of kills.
fn kill_gateways(stations: &mut [Station], writers: &Writers, span: Duration, mut random: Random) -> usize {
    let (began, mut kills) = (Instant::now(), 0);
    while began.elapsed() < span || kills < FEWEST_KILLS {
        std::thread::sleep(Duration::from_millis(random.below(200..2_500)));
        stations[random.index(stations.len())].kill_and_start();
        kills += 1;
    }
    let is_owed = || writers.owed().contains(&(Party::Gateway, Case::IsKilled));
    for aimed in 0..MOST_AIMED_KILLS {
        let find_victim = || stations.iter().position(|station| station.proxy.hides_accepted_batch());
        let victim =
            until("a gateway's post loses its response", find_victim, |at| at.is_some() || !is_owed());
        let Some(at) = victim.filter(|_| is_owed()) else { return kills + aimed };
        stations[at].kill_and_start();
    }
    panic!("no kill has struck a write that took effect");
}

/// Waits until the clients have met all cases. A slow machine thus makes the run longer, and not poorer.
fn await_cases(writers: &Writers, payers: &Payers) {
    while let missing @ 1.. = writers.owed().len() {
        until("the writers meet one of these cases", || writers.owed(), |owed| owed.len() < missing);
    }
    payers.await_outcomes_of(&[Party::Gateway], &PAYMENT_OUTCOMES);
    payers.await_mutual_repeats(Party::Gateway);
}

fn judge_keys(network: &Testnet, mut jobs: BTreeMap<u64, Job>) -> BTreeMap<u64, Job> {
    find_effects(&mut jobs, network.client(0).url());
    for party in WRITERS {
        let mut reports = BTreeMap::<Report, usize>::new();
        for attempt in jobs.values().flat_map(|job| &job.attempts).filter(|attempt| attempt.party == party) {
            *reports.entry(attempt.report).or_default() += 1;
        }
        println!("{party:?}: {reports:?}");
    }
    let cases = Vec::from_iter(jobs.values().flat_map(cases_in));
    let count = |is_wanted: fn(&Case) -> bool| cases.iter().filter(|(_, case)| is_wanted(case)).count();
    println!(
        "{} keys, {} effects; {} repeats of another kind of client's write; {} effects with an unknown \
         outcome, {} of them by a kill",
        jobs.len(),
        jobs.values().map(|job| job.effects.len()).sum::<usize>(),
        count(|case| matches!(case, Case::Repeats(..))),
        count(|case| *case == Case::LosesResponse),
        count(|case| *case == Case::IsKilled),
    );
    for (number, job) in &jobs {
        if let Err(fault) = job.audit() {
            job.attempts.iter().for_each(|attempt| println!("{attempt:?}"));
            panic!("I1: {fault:?} in job {number}, whose effects are {:?}", job.effects);
        }
    }
    jobs
}

/// Plants faults on the real chain: a client that sends no key retries a call, a row and a cancelled job.
fn assert_finds_client_without_keys(network: &Testnet, user: &User, mut jobs: BTreeMap<u64, Job>) {
    let committed = |work| {
        let order = |(number, job): (&u64, &Job)| {
            let request = job.first(Report::Committed)?.request.filter(|request| request.work == work)?;
            Some(Order { job: *number, request: Some(Request { variant: 0, ..request }) })
        };
        jobs.iter().find_map(order).unwrap()
    };
    let (call, row) = (committed(Work::Call), committed(Work::Row));
    let cancelled = jobs.iter().find(|(_, job)| job.first(Report::Cancelled).is_some()).unwrap();
    let late = Order { job: *cancelled.0, ..call };
    for order in [call, row, late] {
        user.ok(&format!("{} --wait {}", command_without_key(order), PATIENCE.as_secs()));
    }
    find_effects(&mut jobs, network.client(0).url());
    assert_eq!(jobs[&call.job].audit(), Err(Fault::TookEffectTwice));
    assert_eq!(jobs[&row.job].audit(), Err(Fault::TookEffectTwice));
    let fault = jobs[&late.job].audit();
    assert!(matches!(fault, Err(Fault::FalseReport(Report::Cancelled | Report::KeyCancelled))), "{fault:?}");
}

/// `disturb` runs while the gateways are killed, which lasts for at least `span`.
fn judge(span: Duration, disturb: impl FnOnce(&mut Testnet, &Namespaces, &Firewall<'_>, &mut Random) + Send) {
    let (mut network, mut random) = (Testnet::create(1, NODES as u16), Random::from_env());
    let namespaces = Namespaces::house(&mut network);
    network.start_all();
    network.wait_linked();
    deploy(&network, CONTRACT, &module(include_str!("keys/jobs.wat")));
    let user = network.user();
    user.ok(&format!(
        "dgt keygen m0 --key-dir . && dgt container create {CONTAINER} 'id LONG PRIMARY KEY, v LONG' --key m0.priv"
    ));
    let customers = Vec::from_iter((0..CLIENTS.len() + GATEWAYS).map(|_| Customer::at(network.client(0))));
    let payers =
        &Payers::new(&network, &Vec::from_iter(customers.iter().map(|customer| customer.payer.account)));
    let urls = Vec::from_iter((0..NODES).map(|node| network.client(node).url().to_owned()));
    let surroundings = &Surroundings::new(Firewall::new(&namespaces), network.home(0), &urls);

    let (mut writing, mut paying, mut stations) = (Vec::new(), Vec::new(), Vec::new());
    let options =
        |url: &str, ms| Options { urls: vec![url.to_owned()], timeout_ms: Some(ms), ..Options::default() };
    for (kind, customer) in CLIENTS.into_iter().zip(&customers) {
        let party = Party::Client(kind);
        let [for_writes, for_payments] = [(); 2].map(|()| surroundings.entrance(party, random.fork()));
        writing.push((party, writer(kind, &user, &options(&for_writes.url, WRITER_MS)), for_writes.gateway));
        let driver = drivers::start(kind, &customer.user, &options(&for_payments.url, IMPATIENT_MS));
        paying.push((party, customer.payer.account, driver));
    }
    for customer in &customers[CLIENTS.len()..] {
        let entrance = surroundings.entrance(Party::Gateway, random.fork());
        let (station, driver) = Station::start(&network, customer, payers, &entrance);
        let caller = station.gateway.app().within(Duration::from_millis(PATIENT_MS));
        writing.push((Party::Gateway, gateway_writer(caller), entrance.gateway));
        paying.push((Party::Gateway, customer.payer.account, driver));
        stations.push(station);
    }

    let (writers, is_over) = (&Writers::new(), &AtomicBool::new(false));
    let outcome = std::thread::scope(|scope| {
        for (party, writer, proxy) in writing {
            let random = random.fork();
            scope.spawn(move || writers.work(party, writer, &proxy, random, is_over));
        }
        for (party, signer, driver) in paying {
            let random = random.fork();
            scope.spawn(move || payers.work(party, signer, driver, None, random, is_over));
        }
        let (stations, for_kills) = (&mut stations, random.fork());
        let kills = scope.spawn(move || kill_gateways(stations, writers, span, for_kills));
        let faults = scope.spawn(|| {
            disturb(&mut network, &namespaces, &surroundings.firewall, &mut random);
            let kills = kills.join().unwrap();
            await_cases(writers, payers);
            kills
        });
        let outcome = faults.join();
        is_over.store(true, Ordering::Relaxed);
        outcome
    });
    // A gateway may still be working on a request whose caller has left.
    drop(stations);

    // The audits come first, because they may show why a client has not met a case.
    network.wait_linked();
    network.wait_same_head();
    let jobs = judge_keys(&network, writers.jobs());
    judge_payments(&network, payers);
    println!("{} kills of gateways", outcome.unwrap());
    assert_refuses_forgeries(&jobs);
    assert_finds_client_without_keys(&network, &user, jobs);
}

#[test]
#[ignore = "needs root, nginx and the libraries' tools"]
fn i1_no_key_takes_effect_twice_while_all_clients_retry_and_gateways_are_killed() {
    judge(Duration::ZERO, |_, _, firewall, random| {
        std::thread::sleep(Duration::from_millis(random.below(1_000..3_000)));
        firewall.forget();
    });
}

mod long {
    use std::time::{Duration, Instant};

    use tests::measure::number_from_env;

    use super::judge;
    use crate::clients::guarantees::judge::cause_fault;

    #[test]
    #[ignore = "needs root, nginx and the libraries' tools"]
    fn i1_that_also_holds_while_nodes_are_killed_paused_and_cut_off() {
        let span = Duration::from_secs(number_from_env("DGT_JUDGE_SECONDS", 60));
        judge(span, |network, namespaces, firewall, random| {
            let began = Instant::now();
            for number in (0..).take_while(|number| *number < 4 || began.elapsed() < span) {
                cause_fault(number, network, namespaces, firewall, random);
            }
        });
    }
}
