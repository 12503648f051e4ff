//! Attacks a lightly loaded network, and measures commit latency and the nodes' resource usage during the attack.

use std::collections::BTreeMap;
use std::fmt;
use std::future::Future;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::time::{Duration, Instant};

use ledger_types::signature::Curve;
use tests::client::Outcome;
use tests::lmdb::{self, BLOCK, MERKLE, RECEIPTS};
use tests::load::{key, set};
use tests::memory;
use tests::process::open_files;
use tests::testnet::Testnet;
use tokio::runtime::Runtime;
use txfamilies::sign_batch;

use super::Acts;

/// The interval between resource samples. Also the pause before a refused batch is resubmitted.
const LOOK_EVERY: Duration = Duration::from_millis(20);
/// The default duration of each measurement phase (the baseline or an attack). `DGT_ATTACK_SECONDS` overrides it.
const SECONDS: u64 = 2;

pub(crate) struct Siege {
    network: Testnet,
    honest: Vec<usize>,
    runtime: Runtime,
    peace: Latency,
    memory: BTreeMap<usize, Held>,
    batches: u64,
    /// The size of the batches that are committed during an attack.
    pub(crate) transactions: u32,
}

/// Latencies from batch submission to commit.
#[derive(Clone, Debug, Default)]
pub(crate) struct Latency {
    millis: Vec<u128>,
    /// How many times a node refused a batch.
    pub(crate) refused: u64,
}

/// The resources that a process holds.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Held {
    /// Bytes of anonymous memory.
    pub(crate) anonymous: u64,
    /// The number of open files and sockets.
    pub(crate) files: u64,
}

/// The effects of an attack.
#[derive(Debug)]
pub(crate) struct Outcomes {
    /// The number of actions that the attack performed.
    pub(crate) acts: u64,
    /// Commit latencies during the attack.
    pub(crate) latency: Latency,
    /// The largest increase in resource usage on any honest node, relative to the baseline before the attack.
    pub(crate) grown: Held,
}

impl Latency {
    fn of(&self, hundredths: usize) -> u128 {
        let mut sorted = self.millis.clone();
        sorted.sort_unstable();
        let last = sorted.len().saturating_sub(1);
        sorted.get((sorted.len() * hundredths / 100).min(last)).copied().unwrap_or(u128::MAX)
    }

    /// The median in milliseconds.
    pub(crate) fn p50(&self) -> u128 {
        self.of(50)
    }

    /// The 99th percentile in milliseconds.
    pub(crate) fn p99(&self) -> u128 {
        self.of(99)
    }

    /// The number of commits.
    pub(crate) fn count(&self) -> usize {
        self.millis.len()
    }
}

impl fmt::Display for Latency {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let count = self.count();
        let p50 = self.p50();
        let p99 = self.p99();
        let refused = self.refused;
        write!(f, "{count} commits, p50 {p50} ms, p99 {p99} ms, {refused} refused")
    }
}

impl Held {
    fn of(pid: i32) -> Self {
        let files = open_files(pid);
        Self { anonymous: memory::of(pid).anonymous, files: files as u64 }
    }

    fn most(self, other: Self) -> Self {
        let anonymous = self.anonymous.max(other.anonymous);
        let files = self.files.max(other.files);
        Self { anonymous, files }
    }

    fn beyond(self, base: Self) -> Self {
        let anonymous = self.anonymous.saturating_sub(base.anonymous);
        Self { anonymous, files: self.files.saturating_sub(base.files) }
    }
}

/// The duration of a measurement phase (the baseline or an attack).
pub(crate) fn phase() -> Duration {
    let text = std::env::var("DGT_ATTACK_SECONDS").ok();
    Duration::from_secs(
        text.map_or(SECONDS, |text| text.parse().expect("DGT_ATTACK_SECONDS must be a number")),
    )
}

impl Siege {
    /// Treats the network's running nodes as the honest nodes, and measures a baseline without an attack. `company` is
    /// a future that runs in the background during that measurement.
    pub(crate) fn of(network: Testnet, company: impl Future<Output = ()> + Send + 'static) -> Self {
        let runtime = tokio::runtime::Builder::new_multi_thread().worker_threads(2).enable_all().build();
        let runtime = runtime.expect("creating the Tokio runtime");
        let honest = network.running();
        let peace = Latency::default();
        let memory = BTreeMap::new();
        let mut siege = Self { network, honest, runtime, peace, memory, batches: 0, transactions: 1 };
        let company = siege.runtime.spawn(company);
        // Warm up first, so that resources allocated on first use are not mistaken for growth later.
        siege.commit_for(Duration::from_secs(1));
        siege.peace = siege.commit_for(phase());
        siege.memory = siege.held();
        company.abort();
        siege
    }

    /// The commit latencies measured while no attack was running.
    pub(crate) fn peace(&self) -> &Latency {
        &self.peace
    }

    /// Runs an attack for `time`. Asserts that commits continue and the nodes stay alive.
    pub(crate) fn under<F: Future<Output = ()> + Send + 'static>(
        &mut self,
        time: Duration,
        attack: impl FnOnce(Acts) -> F,
    ) -> Outcomes {
        let acts = Acts::default();
        let attack = self.runtime.spawn(attack(acts.clone()));
        let is_over = AtomicBool::new(false);
        let pids = self.pids();
        let (latency, most) = std::thread::scope(|scope| {
            let watcher = scope.spawn(|| watch(&pids, &is_over));
            // On a busy machine, the first action of an attack may take longer than `time`.
            let latency = self
                .commit_while(|spent| spent < time || (acts.count() == 0 && spent < tests::wait::PATIENCE));
            is_over.store(true, Relaxed);
            (latency, watcher.join().expect("joining the watcher thread"))
        });
        attack.abort();
        let grown = most.iter().map(|(index, most)| most.beyond(self.memory[index]));
        Outcomes { acts: acts.count(), latency, grown: grown.fold(Held::default(), Held::most) }
    }

    fn commit_for(&mut self, time: Duration) -> Latency {
        self.commit_while(|spent| spent < time)
    }

    /// Commits batches one at a time, submitting them to the honest nodes round-robin.
    fn commit_while(&mut self, goes_on: impl Fn(Duration) -> bool) -> Latency {
        let alice = key(Curve::Ed25519, "alice");
        let begin = Instant::now();
        let mut latency = Latency::default();
        while goes_on(begin.elapsed()) || latency.millis.is_empty() {
            self.batches += 1;
            let sets = (0..self.transactions).map(|index| set(&format!("siege-{}-{index}", self.batches), 1));
            let batch = sign_batch(&alice, &sets.collect::<Vec<_>>());
            let to = usize::try_from(self.batches).expect("the batch count should fit in usize")
                % self.honest.len();
            let client = self.network.client(self.honest[to]);
            let given = Instant::now();
            let deadline = given + tests::wait::PATIENCE;
            loop {
                let answer = client.try_submit(std::slice::from_ref(&batch)).expect("the node should answer");
                if answer.status == 202 {
                    break;
                }
                assert!(matches!(answer.status, 429 | 503) && Instant::now() < deadline, "{answer:?}");
                latency.refused += 1;
                std::thread::sleep(LOOK_EVERY);
            }
            assert_eq!(client.outcome(&batch.header_signature), Outcome::Committed, "{}", self.statuses());
            latency.millis.push(given.elapsed().as_millis());
        }
        latency
    }

    fn statuses(&self) -> String {
        self.honest.iter().map(|index| format!("{}\n", self.network.status(*index))).collect()
    }

    fn pids(&self) -> BTreeMap<usize, i32> {
        let pid = |index: &usize| {
            let path = self.network.home(*index).data().join("node.lock");
            let text = std::fs::read_to_string(path).expect("reading the node's lock file");
            (*index, text.trim().parse().expect("the lock file should contain a process id"))
        };
        self.honest.iter().map(pid).collect()
    }

    fn held(&self) -> BTreeMap<usize, Held> {
        self.pids().into_iter().map(|(index, pid)| (index, Held::of(pid))).collect()
    }

    /// Asserts that the honest nodes reach the same head, stop cleanly, and have identical stores with a valid chain.
    /// Returns their logs.
    pub(crate) fn end(mut self) -> Vec<String> {
        let head = self.network.wait_same_head();
        assert!(head.height > 0, "{head:?}");
        let logs: Vec<String> = self.honest.iter().map(|index| self.network.stop(*index)).collect();
        for log in &logs {
            assert!(!log.contains("panicked"), "{log}");
        }
        let digests = |index: &usize| {
            [BLOCK, MERKLE, RECEIPTS].map(|name| lmdb::digest(&self.network.home(*index).file(name)))
        };
        let first = digests(&self.honest[0]);
        for index in &self.honest {
            assert_eq!(
                digests(index),
                first,
                "{}'s stores differ from the first node's",
                self.network.name(*index)
            );
        }
        self.network.check_chain(self.honest[0]);
        logs
    }
}

/// Samples each process until `is_over` is set, and returns its peak resource usage.
fn watch(pids: &BTreeMap<usize, i32>, is_over: &AtomicBool) -> BTreeMap<usize, Held> {
    let mut most: BTreeMap<usize, Held> = BTreeMap::new();
    while !is_over.load(Relaxed) {
        for (index, pid) in pids {
            let held = most.entry(*index).or_default();
            *held = held.most(Held::of(*pid));
        }
        std::thread::sleep(LOOK_EVERY);
    }
    most
}
