//! The state shared by all nodes of a simulated world: time, network, oracle and recorder.

use std::sync::Arc;

use bytes::Bytes;
use consensus::{Committee, Now, Verifier};

use ledger_types::{BlockHeader, BlockId, ConfigHash, Hash, Lineage, NetworkId, Topology, ValidatorId};

use super::clients::{Probe, Waits};
use super::clock::WALL_START_MS;
use super::disk::Committed;
use super::execution::{FIRST_CHANGE, Handover};
use super::membership::{BoundaryFault, Moment};
use super::network::{Fate, Network};
use super::oracle::{Gauge, Oracle, Terms};
use super::processors::FAMILIES;
use super::queue::{Event, Queue};
use super::record::{Recorder, Verbosity};
use super::roster::Roster;
use super::scenario::{Drill, Model, Scenario};
use super::wires::Wires;
use crate::random::Random;

/// The first commit that includes a batch submitted after the faults ended.
#[derive(Clone, Copy, Debug)]
pub(super) struct Progress {
    pub(super) height: u64,
    pub(super) view: u64,
    pub(super) at_ms: u64,
}

/// An epoch that has begun. Its committee is bound to the current network id. (Each rollback changes that id.)
pub(super) struct Era {
    pub(super) committee: Arc<Committee>,
    /// Genesis, or the boundary that ended the previous epoch.
    pub(super) first: BlockHeader,
    /// The block that the epoch's first proposal builds on: `first`, or the origin after a rollback.
    pub(super) base: BlockHeader,
    /// The planned committee change that ends the epoch.
    pub(super) handover: Option<Handover>,
    /// The nodes that are READY for that change, one bit per node.
    pub(super) ready: u64,
    /// Whether leaders may propose the change, which requires that enough nodes have declared READY.
    pub(super) is_ending: bool,
}

pub(super) struct Common {
    pub(super) scenario: Scenario,
    pub(super) lineage: Lineage,
    /// The planned committees, by epoch.
    pub(super) rosters: Vec<Roster>,
    /// The epochs that have begun.
    pub(super) eras: Vec<Era>,
    /// The boundary faults that have not been triggered yet.
    pub(super) aimed: Vec<BoundaryFault>,
    /// The honest nodes whose process is running, one bit per node.
    pub(super) running: u64,
    /// The view at which the liveness check began waiting for progress.
    pub(super) waits_from: u64,
    pub(super) verifier: Arc<dyn Verifier>,
    pub(super) genesis: Arc<Committed>,
    /// The place of each node. A newcomer may take the place of a removed validator.
    pub(super) places: Vec<ValidatorId>,
    pub(super) now_ms: u64,
    pub(super) queue: Queue,
    pub(super) network: Network,
    pub(super) wires: Wires,
    pub(super) oracle: Oracle,
    pub(super) recorder: Recorder,
    /// The nodes that are faulty now, one bit per node.
    pub(super) lying: u64,
    /// The first batch submitted after the faults ended. `None` until the faults end.
    pub(super) late_batch: Option<u64>,
    pub(super) progress: Option<Progress>,
    /// For each external family, the first block with one of its batches that was proposed after the faults ended.
    pub(super) family_heights: [Option<u64>; FAMILIES.len()],
    /// How far the pools' clocks are ahead of their nodes'.
    pub(super) skipped_ms: u64,
    pub(super) waits: Waits,
    pub(super) probe: Option<Probe>,
    pub(super) imported_ms: u64,
    pub(super) gauge: Gauge,
}

impl Common {
    pub(super) fn new(scenario: Scenario, verbosity: Verbosity, random: &mut Random) -> Self {
        let rosters = scenario.rosters();
        let header =
            genesis(&rosters[0].topology(scenario.signatures).expect("the topology should be valid"));
        let id = header.id();
        let places = scenario.places();
        let verifier = scenario.signatures.verifier();
        let oracle = Oracle::new(&places, id, scenario.model == Model::Beyond);
        let mut common = Self {
            lineage: header.network_id.into(),
            rosters,
            eras: Vec::new(),
            aimed: scenario.membership.faults.clone(),
            running: 0,
            waits_from: 0,
            network: Network::new(scenario.network.clone(), scenario.heal_ms, random.fork()),
            wires: Wires::new(scenario.limits.as_ref(), scenario.seed),
            recorder: Recorder::new(scenario.seed, verbosity),
            scenario,
            verifier,
            genesis: Arc::new(Committed { id, header: header.clone(), body: Bytes::new() }),
            places,
            now_ms: 0,
            queue: Queue::default(),
            oracle,
            lying: 0,
            late_batch: None,
            progress: None,
            family_heights: Default::default(),
            skipped_ms: 0,
            waits: Waits::default(),
            probe: None,
            imported_ms: 0,
            gauge: Gauge::default(),
        };
        common.begin_epoch(&header, &header);
        common
    }

    /// Begins the next epoch. See [`Era`] for the meaning of `first` and `base`.
    pub(super) fn begin_epoch(&mut self, first: &BlockHeader, base: &BlockHeader) {
        let topology = |roster: &Roster| {
            roster.topology(self.scenario.signatures).expect("a scenario's committees should be valid")
        };
        let epoch = first.next_epoch();
        let roster = &self.rosters[epoch as usize];
        let committee = Arc::new(Committee::new(self.lineage.clone(), epoch, topology(roster), &first.id()));
        let next = self.rosters.get(epoch as usize + 1);
        let handover =
            next.map(|next| Handover { batch: FIRST_CHANGE + epoch, cfg_hash: topology(next).cfg_hash() });
        self.oracle.begin_epoch(Terms {
            network: self.lineage.current(),
            roster,
            topology: committee.topology(),
            verifier: Arc::clone(&self.verifier),
            base,
            liars: self.scenario.liars(),
        });
        self.eras.push(Era {
            committee,
            first: first.clone(),
            base: base.clone(),
            handover,
            ready: 0,
            is_ending: false,
        });
        self.await_progress();
    }

    /// Restarts the liveness check. Views are counted from the highest view ever entered. The nodes' current views
    /// cannot be used, because a node may be down right now.
    pub(super) fn await_progress(&mut self) {
        (self.progress, self.waits_from) = (None, self.oracle.entered());
        (self.family_heights, self.probe) = Default::default();
    }

    /// The newest epoch.
    pub(super) fn epoch(&self) -> u64 {
        self.eras.len() as u64 - 1
    }

    pub(super) fn era(&self, epoch: u64) -> &Era {
        &self.eras[epoch as usize]
    }

    pub(super) fn roster(&self, epoch: u64) -> &Roster {
        &self.rosters[epoch as usize]
    }

    /// The height to which the network was last rolled back, or 0 if there was no rollback.
    pub(super) fn origin(&self) -> u64 {
        self.lineage.origin().map_or(0, |origin| origin.height)
    }

    /// Schedules the epoch-boundary faults that are triggered when this epoch reaches `moment`.
    pub(super) fn reach(&mut self, epoch: u64, moment: Moment) {
        for fault in self.aimed.extract_if(.., |fault| fault.epoch == epoch && fault.moment == moment) {
            let at_ms = self.now_ms + fault.delay_ms;
            if at_ms < self.scenario.heal_ms {
                self.queue.plan(at_ms, Event::Harm(fault.harm));
            }
        }
    }

    pub(super) fn clocks(&self, node: usize) -> Now {
        let clock = &self.scenario.clocks[node];
        Now { monotonic_ms: clock.monotonic_ms(self.now_ms), wall_ms: clock.wall_ms(self.now_ms) }
    }

    /// The oldest block timestamp that any honest node may accept now (SPEC 3.5, V2). Returns `None` except in a
    /// backdating drill. Other scenarios have no such limit, because clocks can jump and long delays can make a node
    /// distrust its clock.
    pub(super) fn oldest_block_ms(&self) -> Option<u64> {
        const TRANSIT_MS: u64 = 10_000;
        if self.scenario.drill != Some(Drill::Backdating) {
            return None;
        }
        let timing = self.scenario.timing;
        let longest_view_ms = 8 * timing.delta_max_ms + 2 * timing.execution_ms;
        let slowest_ms = self.scenario.clocks.iter().map(|clock| clock.wall_ms(self.now_ms)).min()?;
        slowest_ms.checked_sub(timing.drift_ms + longest_view_ms + TRANSIT_MS)
    }

    pub(super) fn plan_in(&mut self, delay_ms: u64, event: Event) {
        self.queue.plan(self.now_ms + delay_ms, event);
    }

    /// Sends a message over the simulated network.
    pub(super) fn transmit(&mut self, from: usize, to: usize, bytes: &Bytes) {
        self.transmit_after(0, from, to, bytes);
    }

    pub(super) fn transmit_after(&mut self, delay_ms: u64, from: usize, to: usize, bytes: &Bytes) {
        // Faulty validators have a reliable connection to each other.
        if self.lying >> from & 1 == 1 && self.lying >> to & 1 == 1 {
            return self.plan_in(1, Event::Deliver { from, to, bytes: bytes.clone() });
        }
        for at_ms in self.arrivals(from, to).into_iter().flatten() {
            self.queue.plan(at_ms + delay_ms, Event::Deliver { from, to, bytes: bytes.clone() });
        }
    }

    pub(super) fn forward(&mut self, from: usize, to: usize, batch: u64) {
        for at_ms in self.arrivals(from, to).into_iter().flatten() {
            self.queue.plan(at_ms, Event::Batch { to, batch, is_forwarded: true });
        }
    }

    /// Decides at random whether a single request gets through.
    pub(super) fn connects(&mut self, from: usize, to: usize) -> bool {
        self.arrivals(from, to)[0].is_some()
    }

    pub(super) fn arrivals(&mut self, from: usize, to: usize) -> [Option<u64>; 2] {
        match self.network.fate(self.now_ms, from, to) {
            Fate::Arrives(at_ms) => {
                if at_ms > self.now_ms + 1_000 {
                    self.recorder.count("fault: delayed more than a second");
                }
                [Some(at_ms), None]
            }
            Fate::ArrivesTwice(first_ms, second_ms) => {
                self.recorder.count("fault: duplicated");
                [Some(first_ms), Some(second_ms)]
            }
            Fate::Lost => {
                self.recorder.count("fault: lost");
                [None, None]
            }
            Fate::Cut => {
                self.recorder.count("fault: cut off");
                [None, None]
            }
        }
    }
}

pub(super) fn genesis(topology: &Topology) -> BlockHeader {
    BlockHeader {
        network_id: NetworkId([1; 32]),
        epoch: 0,
        view: 0,
        height: 0,
        parent: BlockId::ZERO,
        proposer: ValidatorId { cluster: 0, node: 0 },
        time_ms: WALL_START_MS,
        entry_count: 0,
        receipt_count: 0,
        entries_root: Hash::ZERO,
        state_root: Hash::ZERO,
        receipts_root: Hash::ZERO,
        cfg_hash: ConfigHash(topology.cfg_hash().0),
        next_cfg_hash: None,
        ids_hash: None,
    }
}
