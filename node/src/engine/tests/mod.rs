//! Tests of the engine's threads and of its connections to peers, on real ledgers.
#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic, reason = "tests")]

mod answers;
mod entries;
mod halting;
mod inbox;
mod panicking;
mod standing_still;

use std::path::Path;
use std::sync::Arc;
use std::sync::mpsc::{Receiver, Sender, channel};

use api::Metrics;
use consensus::store::Operator;
use consensus::{Committee, CoreStatus, Duty, Role, Timing};
use genesis::Genesis;
use ledger::{BatchSource, Ledger, Pool};
use ledger_types::topology::Cluster;
use ledger_types::{Batch, BlockId, Topology, Verified};
use parking_lot::Mutex;

use super::block_sizer::BlockSizer;
use super::event::EngineEvent;
use super::executor::{ExecutionThread, Task};
use super::handle::{EngineHandle, Shown, below_quorum};
use crate::batches::{Admission, Broadcast, Collector};
use crate::clock::Clock;
use crate::engine::{Engine, Occasion, Parts};
use crate::fault::Fault;
use crate::network::Links;
use crate::testing;

/// A node without its driver. Events meant for the driver arrive in `events` instead.
struct Bench {
    _directory: tempfile::TempDir,
    network: Genesis,
    ledger: Arc<Ledger>,
    pool: Arc<Pool>,
    admission: Arc<Admission>,
    sender: Sender<EngineEvent>,
    events: Receiver<EngineEvent>,
}

impl Bench {
    fn new(validators: u8) -> Self {
        let directory = tempfile::tempdir().unwrap();
        let network = testing::network(validators);
        let ledger = testing::ledger(directory.path(), &network);
        let (sender, events) = channel();
        let pool = Arc::new(Pool::new());
        let admission = Arc::new(Admission::new(pool.clone(), ledger.reader(), Clock::start()));
        Self { _directory: directory, network, ledger, pool, admission, sender, events }
    }

    fn admit(&self, batches: &[Verified<Batch>]) {
        self.pool.admit(batches.to_vec(), BatchSource::Client, &self.ledger.reader(), 0).unwrap();
    }

    /// Executes a task and returns what the driver would receive.
    fn execute(&self, task: Task) -> Vec<EngineEvent> {
        self.execute_all(BlockSizer::new(BlockSizer::BUDGET), [task])
    }

    fn execute_all(&self, sizer: BlockSizer, all: impl IntoIterator<Item = Task>) -> Vec<EngineEvent> {
        let (tasks, queue) = channel();
        all.into_iter().for_each(|task| tasks.send(task).unwrap());
        drop(tasks);
        let sender = self.sender.clone();
        let pool_changed = move || _ = sender.send(EngineEvent::PoolChanged);
        let executor = ExecutionThread {
            ledger: self.ledger.clone(),
            pool: self.pool.clone(),
            committee: testing::committee(&self.ledger, &self.network),
            own: testing::validator(1),
            clock: Clock::start(),
            answers: self.sender.clone(),
            pipeline: Metrics::default().pipeline(),
            collector: Collector::new(self.admission.clone(), pool_changed),
            fault: Arc::new(Fault::none()),
            backlog: Arc::default(),
            sizer,
        };
        executor.run(&queue);
        self.events.try_iter().collect()
    }

    fn handle(&self, heard: usize, is_quorum_heard: bool) -> EngineHandle {
        let status = CoreStatus {
            view: 1,
            leader: testing::validator(1),
            role: Role::Voter,
            final_view: 0,
            decided_height: 0,
            final_height: 0,
            undecided: 0,
            delta_ms: 1,
            duty: Duty::Votes,
            heard,
            is_quorum_heard,
            is_quorum_voting: is_quorum_heard,
            offenders: 0,
        };
        EngineHandle {
            inputs: self.sender.clone(),
            committee: testing::committee(&self.ledger, &self.network),
            going: Default::default(),
            shown: Arc::new(Mutex::new(Shown {
                status,
                heard: self.network.topology.validators().map(|(id, _)| id).take(heard).collect(),
                evidence: Vec::new(),
                doubtful: Vec::new(),
                peers: Vec::new(),
            })),
            doubt: None,
            fault: Arc::new(Fault::none()),
        }
    }
}

/// Starts the engine of the first validator, without links.
fn start(directory: &Path, network: &Genesis) -> anyhow::Result<Engine> {
    let ledger = testing::ledger(&directory.join("data"), network);
    let pool = Arc::new(Pool::new());
    let clock = Clock::start();
    let admission = Arc::new(Admission::new(pool.clone(), ledger.reader(), clock));
    let links = Links::none();
    Engine::start(Parts {
        committee: testing::committee(&ledger, network),
        ledger,
        pool: pool.clone(),

        own: testing::validator(1),
        vote_key: testing::key(1),
        timing: Timing::LAN,
        clock,
        links: links.clone(),
        broadcast: Arc::new(Broadcast::new(links, pool)),
        admission,
        vote_generation: directory.join("vote-generation"),
        occasion: Occasion::Launch(Operator::Silent),
        fault: Arc::new(Fault::none()),
        head: Default::default(),
        pipeline: Metrics::default().pipeline(),
    })
}

#[test]
fn below_the_quorum_writes_are_refused_with_the_numbers() {
    let bench = Bench::new(4);
    assert_eq!(bench.handle(3, true).not_ready(), None);
    let two = "2 of 4 validators are heard, but 3 must vote (the quorum): writes are refused until one more \
               is back; reads continue";
    assert_eq!(bench.handle(2, false).not_ready().unwrap(), two);
    let one = bench.handle(1, false);
    assert!(one.not_ready().unwrap().contains("until 2 more are back"));
    assert_eq!(one.refusal(), None, "the node should still take part in consensus");
    one.fault.set("a fault".to_owned());
    assert_eq!(one.not_ready().unwrap(), "a fault", "the fault should take precedence");
}

#[test]
fn a_node_that_does_not_vote_yet_accepts_batches_but_is_not_ready() {
    let bench = Bench::new(4);
    for duty in [Duty::Asks, Duty::SilentUpTo(5)] {
        let handle = bench.handle(4, true);
        handle.shown.lock().status.duty = duty;
        assert_eq!(handle.takes_no_batches(), None, "{duty:?}");
        assert!(handle.not_ready().is_some(), "{duty:?}");
    }
    let alone = Bench::new(1).handle(1, true);
    alone.shown.lock().status.duty = Duty::Asks;
    assert_eq!(alone.not_ready(), None);
}

#[test]
fn the_cluster_that_lacks_votes_is_named() {
    let mut network = testing::network(4);
    let mut clusters = network.topology.clusters().to_vec();
    let validators = clusters[0].validators.split_off(2);
    clusters.push(Cluster { name: "b".to_owned(), validators });
    network.topology = Topology::new(clusters).unwrap();
    let heard: Vec<_> = network.topology.validators().map(|(id, _)| id).take(3).collect();
    let committee = Committee::new(network.lineage, 0, network.topology, &BlockId::ZERO);
    let told = below_quorum(&heard, &committee);
    assert!(told.contains("3 of 4") && told.contains("b: 1 of 2 heard, 2 must vote"), "{told}");
}
