//! An honest node: a core and its shell. The shell performs the core's effects using a simulated disk, pool and
//! executor.

use std::collections::{BTreeMap, VecDeque};
use std::sync::{Arc, Mutex};

use bytes::Bytes;

use consensus::store::{Operator, VoteStore as _};
use consensus::{Change, Core, Duty, Effect, Input, PersistId, PoolLoad};
use ledger::outbox::Outbox;
use ledger_types::certificate::Certificate;
use ledger_types::{BlockHeader, BlockId, ValidatorId};

use super::batches;
use super::common::{Common, Progress};
use super::crypto::Signed;
use super::disk::Disk;
use super::execution::{self, Order};
use super::executor::{ExecutorState, Task};
use super::imports::ImportedBatch;

use super::pool::Pool;
use super::processors::NodeProcessors;
use super::queue::Event;
use super::reads::Read;
use super::scenario::Model;
use super::sightings::Sightings;
use super::uplink::Lane;
use crate::random::Random;

/// Why the next sync of a vote store fails.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Failure {
    /// The disk is full: nothing is written.
    NoRoom,
    /// A device error: the data may or may not be written.
    Device,
}

/// The maximum number of effects for one input. At startup a node may resend everything that it signed since the last
/// final block.
const MOST_EFFECTS: usize = 1_000;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Process {
    /// Stopped permanently.
    Off,
    Down,
    /// The node has committed a boundary and has not yet begun the next epoch. Its links and pool are kept.
    Crossing,
    Running,
}

pub(super) struct Shell {
    pub(super) process: Process,
    /// The epoch that the process is in.
    pub(super) epoch: u64,
    /// Frames of the next epoch that arrived early, each with its arrival time and sender.
    pub(super) early: Vec<(u64, usize, Bytes)>,
    /// The time at which a boundary's finalization was last sent to each lagging node.
    pub(super) answered_ms: BTreeMap<usize, u64>,
    /// Whether this process has declared itself READY as a newcomer and is waiting for the change to be committed.
    pub(super) is_joining: bool,
    pub(super) node: usize,
    pub(super) place: ValidatorId,
    pub(super) disk: Disk,
    pub(super) pool: Pool,
    pub(super) outbox: Outbox,
    /// The time of the outbox's planned poll, and of the last acknowledgement that has trickled to each peer.
    pub(super) poll_ms: Option<u64>,
    pub(super) trickled_ms: BTreeMap<usize, u64>,
    /// `None` while the node is down or has no seat.
    pub(super) core: Option<Core>,
    /// Incremented at every start and stop, so that events scheduled before a restart are ignored after it.
    pub(super) life: u64,
    /// The highest view entered since the last start.
    pub(super) view: u64,
    /// The core's lingers that are counted already.
    lingers: u64,
    pub(super) signed: Signed,
    /// Writes that wait for the next sync.
    pub(super) unsynced: Vec<(PersistId, Vec<Change>)>,
    /// Writes that the disk is syncing now.
    pub(super) in_flight: Vec<(PersistId, Vec<Change>)>,
    /// The time of the next planned tick.
    pub(super) tick_ms: Option<u64>,
    pub(super) is_chain_due: bool,
    /// Tasks of the execution thread; the first one is running.
    pub(super) tasks: VecDeque<Task>,
    pub(super) executor: ExecutorState,
    pub(super) sightings: Sightings,
    /// Until when the node is busy with the messages that have arrived, in microseconds.
    pub(super) busy_until_us: u64,
    pub(super) random: Random,
    /// Whether the oracle checks this node. After an undetectable machine rollback, the node counts as faulty and is no
    /// longer checked.
    pub(super) is_watched: bool,
    pub(super) has_halted: bool,
    pub(super) failure: Option<Failure>,
    /// What the operator will declare about the vote store at the next start.
    pub(super) operator: Operator,
    /// Whether the node's files were damaged or replaced by older ones since the last start.
    pub(super) is_restored: bool,
    pub(super) copy: Option<Disk>,
    /// The fresh read that waits here, and when the last one that was served began.
    pub(super) read: Option<Read>,
    pub(super) served_ms: u64,
}

impl Shell {
    pub(super) fn new(node: usize, common: &Common, random: Random) -> Self {
        let disk = Disk::new(Arc::clone(&common.genesis));
        Self {
            node,
            place: common.places[node],
            pool: Pool::new(&disk.chain, &common.scenario),
            outbox: Outbox::new(0),
            poll_ms: None,
            trickled_ms: BTreeMap::new(),
            disk,
            core: None,
            process: Process::Down,
            epoch: 0,
            early: Vec::new(),
            answered_ms: BTreeMap::new(),
            is_joining: false,
            life: 0,
            view: 0,
            lingers: 0,
            signed: Arc::new(Mutex::new(Vec::new())),
            unsynced: Vec::new(),
            in_flight: Vec::new(),
            tick_ms: None,
            is_chain_due: false,
            tasks: VecDeque::new(),
            executor: ExecutorState::default(),
            sightings: Sightings::default(),
            busy_until_us: 0,
            random,
            is_watched: true,
            has_halted: false,
            failure: None,
            operator: Operator::Silent,
            is_restored: false,
            copy: None,
            read: None,
            served_ms: 0,
        }
    }

    pub(super) fn height(&self) -> u64 {
        self.disk.head().header.height
    }

    /// Passes an input to the core and performs the resulting effects.
    pub(super) fn handle(&mut self, common: &mut Common, input: Input) {
        let now = common.clocks(self.node);
        let Some(core) = self.core.as_mut() else { return };
        let roster = &common.rosters[self.epoch as usize];
        let is_arriving = |peer: &ValidatorId| {
            roster.at(*peer).is_some_and(|seat| {
                let is_asking = common.wires.unsent(self.node, seat.node, Lane::Answers) > 0;
                is_asking || common.wires.is_arriving(seat.node, self.node, common.now_ms)
            })
        };
        let answering = Vec::from_iter(core.awaited().filter(|_| common.is_limited()).filter(is_arriving));
        let mut effects =
            if answering.is_empty() { Vec::new() } else { core.handle(now, Input::Answering(answering)) };
        effects.extend(core.handle(now, input));
        self.after(common, effects);
    }

    /// Performs effects, then schedules the next sync and tick.
    pub(super) fn after(&mut self, common: &mut Common, effects: Vec<Effect>) {
        let entered = effects.iter().filter_map(|effect| match effect {
            Effect::EnterView { view, .. } => Some(*view),
            _ => None,
        });
        self.view = entered.fold(self.view, u64::max);
        common.oracle.check(self.epoch, |tally| tally.on_enter(self.view));
        if effects.len() > MOST_EFFECTS {
            common.oracle.violate(format!("{} emitted {} effects for one input", self.place, effects.len()));
        }
        let mut has_committed = false;
        for effect in effects {
            has_committed |= matches!(effect, Effect::Commit { .. });
            if common.scenario.external.is_some() {
                self.sightings.watch(&effect, self.life, &mut common.recorder);
            }
            self.perform(common, effect);
        }
        self.check_signed(common);
        if self.disk.epoch() > self.epoch {
            return self.cross(common);
        }
        self.begin_sync(common);
        self.plan_tick(common);
        if has_committed {
            self.tell_pending(common);
        }
    }

    /// Tells the core how long the oldest batch has been pending.
    pub(super) fn tell_pending(&mut self, common: &mut Common) {
        if common.scenario.timing.linger_ms.is_some() {
            let (batches, bytes, height) = self.pool.pending.load();
            self.handle(common, Input::Pool(PoolLoad { batches, bytes, height }));
        }
        let since_ms = self.pool.pending.pending_since_ms();
        self.handle(common, Input::Pending { since_ms });
    }

    /// Ends a client's wait. A waiting caller then posts its next batch.
    fn tell_verdict(&mut self, common: &mut Common, batch: u64) {
        let Some(ended) = common.waits.end(batch, common.now_ms) else { return };
        let Some(client) = common.scenario.clients.get(ended.client) else { return };
        if let Some(next) = client.after(ended) {
            let delay_ms = self.random.below(0..client.every_ms + 1);
            common.plan_in(delay_ms, Event::Call { batch: next.number() });
        }
    }

    pub(super) fn processors(&self, common: &Common) -> NodeProcessors {
        NodeProcessors::of(&common.scenario, self.node, common.now_ms)
    }

    /// Tells the pool which families are external and have a processor. Returns whether that was news.
    pub(super) fn tell_families(&self, common: &Common) -> bool {
        common.scenario.has_side_queues() && {
            let now_ms = common.clocks(self.node).monotonic_ms;
            self.pool.pending.set_families(
                &common.scenario.queued_families(common.now_ms),
                &self.processors(common),
                now_ms,
            )
        }
    }

    fn check_signed(&mut self, common: &mut Common) {
        let signed = std::mem::take(&mut *self.signed.lock().expect("the lock should not be poisoned"));
        if !self.is_watched || signed.is_empty() {
            return;
        }
        // Pass the unsynced writes to the oracle too. A record that restricts signing, such as the guard record, need
        // not be durable yet. It only has to be written before the record of the signed message.
        let writes: Vec<&Change> =
            self.in_flight.iter().chain(&self.unsynced).flat_map(|(_, changes)| changes).collect();
        for bytes in &signed {
            common
                .oracle
                .check(self.epoch, |tally| tally.on_signed(self.node, bytes, self.view, &self.disk, &writes));
        }
    }

    fn perform(&mut self, common: &mut Common, effect: Effect) {
        match effect {
            Effect::BuildProposal { view, parent, time_ms, allow_empty, lost_views, height: _ } => {
                let lingers = self.core.as_ref().map_or(0, |core| core.status().lingers);
                if std::mem::replace(&mut self.lingers, lingers) < lingers {
                    common.recorder.count("rule: lingered");
                }
                let order = Order { view, proposer: self.place, parent, time_ms };
                self.order(common, Task::Build { order, allow_empty, lost_views });
            }
            Effect::CheckProposal { header, scrutiny, refs, entries } => {
                self.order(common, Task::Check(header, scrutiny, refs, entries));
            }
            Effect::ViewFailed { view } => {
                self.executor.failed_view = view;
                self.order(common, Task::Blame(view));
            }
            Effect::CheckStored { header, body } => self.order(common, Task::CheckStored(header, body)),
            Effect::SendEntries { to, block, indices } => self.send_entries(common, to, block, &indices),
            Effect::SendRun { to, wanted } => {
                if let Some(peer) = self.peer_at(common, to) {
                    self.send_run(common, peer, &wanted);
                }
            }
            Effect::Fetch { to, from_height, count } => self.fetch(common, to, from_height, count),
            Effect::Persist { id, changes } => {
                if self.is_watched {
                    common.oracle.check(self.epoch, |tally| tally.on_write(self.node, &changes));
                }
                self.unsynced.push((id, changes));
            }
            Effect::Send { to, message } => self.send(common, to, &message),
            Effect::Commit { block, header, certificate } => {
                self.commit(common, block, &header, certificate.as_ref());
            }
            Effect::Abandon { block } => {
                common.recorder.count("rule: block abandoned");
                self.pool.abandon(&block);
            }
            Effect::Confirmed { number, height } => self.on_confirmed(common, number, height),
            Effect::EnterView { view, leader } => {
                common.recorder.count("rule: view entered");
                common.recorder.tell(|| format!("{} enters view {view} (leader {leader})", self.place));
            }
            Effect::Halt { reason, .. } => {
                common.recorder.count("rule: halted");
                common.recorder.tell(|| format!("{} halts: {reason}", self.place));
                self.has_halted = true;
                if self.is_watched && common.scenario.is_safe() {
                    common.oracle.violate(format!("{} halts: {reason}", self.place));
                }
            }
        }
    }

    pub(super) fn commit(
        &mut self,
        common: &mut Common,
        id: BlockId,
        header: &BlockHeader,
        certificate: Option<&Certificate>,
    ) {
        common.recorder.count("rule: committed");
        let Some(block) = self.pool.commit(&id) else {
            return common.oracle.violate(format!("{} commits a block that it did not execute", self.place));
        };
        if self.is_watched {
            common.oracle.on_commit(self.node, id, header, certificate, &self.disk);
            common.oracle.check_execution(self.node, &self.disk.head().header, header, &block.body);
            let batches = execution::batches(&block.body).unwrap_or_default();
            let is_late = common.late_batch.is_some_and(|late| {
                batches.iter().any(|batch| (late..execution::FIRST_CHANGE).contains(batch))
            });
            // Once a committee change may be proposed, blocks of the old epoch no longer count as progress.
            let counts = header.epoch == common.epoch() && !common.era(header.epoch).is_ending;
            if counts && common.late_batch.is_some() && header.view > common.waits_from {
                for family in batches.iter().flat_map(|batch| batches::families(*batch)) {
                    common.family_heights[*family].get_or_insert(header.height);
                }
            }
            batches.iter().for_each(|batch| self.tell_verdict(common, *batch));
            self.note_imported(common, &batches);
            if let Some(mut probe) = common.probe.filter(|_| counts) {
                let is_faulty =
                    |node: usize| common.lying >> node & 1 == 1 && common.places[node] == header.proposer;
                probe.watch(header.view, header.height, &batches, !(0..common.places.len()).any(is_faulty));
                common.probe = Some(probe);
            }
            if is_late && counts && common.progress.is_none() {
                let height = header.height;
                let view = header.view;
                let at_ms = common.now_ms;
                common.progress = Some(Progress { height, view, at_ms });
            }
        }
        common
            .recorder
            .tell(|| format!("{} commits block {} of view {}", self.place, header.height, header.view));
        self.disk.chain.push(block);
        if header.next_epoch() > common.epoch() {
            common.end_epoch(header, certificate);
        }
        if !std::mem::replace(&mut self.is_chain_due, true) {
            let delay_ms = self.random.below(1..common.scenario.slowness.chain_sync_ms.max(1) + 1);
            common.plan_in(delay_ms, Event::SyncChain { node: self.node, life: self.life });
        }
    }

    fn note_imported(&self, common: &mut Common, committed: &[u64]) {
        for (at, batch) in committed.iter().enumerate() {
            let Some(ImportedBatch { previous, .. }) = ImportedBatch::of(*batch) else { continue };
            common.imported_ms = common.now_ms;
            common.gauge.on_commit(*batch, common.now_ms);
            // Faults excuse that, so it is no violation.
            if previous.is_some_and(|it| !self.pool.has_committed(it) || committed[at..].contains(&it)) {
                common.recorder.count("import: committed out of order");
            }
        }
    }

    /// Syncs the block store.
    pub(super) fn on_chain_due(&mut self, common: &mut Common) {
        self.is_chain_due = false;
        let height = self.disk.sync_chain();
        self.handle(common, Input::BlockDurable { height });
    }

    /// Starts syncing all waiting writes as one transaction, unless a sync is already in progress.
    fn begin_sync(&mut self, common: &mut Common) {
        if self.unsynced.is_empty() || !self.in_flight.is_empty() {
            return;
        }
        self.in_flight = std::mem::take(&mut self.unsynced);
        let slowness = common.scenario.slowness;
        let is_healed = common.late_batch.is_some();
        let is_slow = !is_healed && self.random.below(0..1_000) < slowness.slow_permille;
        let most_ms = if is_slow { slowness.slow_sync_ms } else { slowness.sync_ms };
        let delay_ms = self.random.below(0..most_ms + 1);
        common.plan_in(delay_ms, Event::Synced { node: self.node, life: self.life });
    }

    /// Completes the sync in progress, or makes it fail if a fault was planned.
    pub(super) fn on_synced(&mut self, common: &mut Common) {
        if let Some(failure) = self.failure.take() {
            common.recorder.count(match failure {
                Failure::NoRoom => "fault: no room",
                Failure::Device => "fault: sync failed",
            });
            let down_ms = self.random.below(50..3_000);
            return self.stop(common, Some(failure), down_ms);
        }
        let synced = self.write_in_flight();
        for id in synced {
            self.handle(common, Input::Persisted(id));
        }
        self.begin_sync(common);
        self.check_size(common);
    }

    /// Checks that the vote store's size stays bounded. The store may keep a few live records for each view since the
    /// last finalized view, and a few for each block that is not durable yet.
    fn check_size(&self, common: &mut Common) {
        let Some(status) = self.core.as_ref().map(Core::status) else { return };
        // Skip the check while writes are in flight, because they may delete records. Also skip it if the fault bounds
        // are exceeded, because a view may then have two final blocks.
        if !self.in_flight.is_empty() || common.scenario.model == Model::Beyond {
            return;
        }
        // Skip a node that is catching up to a later epoch, because such a node also keeps that epoch's records.
        if status.duty == Duty::Follows {
            return;
        }
        let views = status.view.saturating_sub(status.final_view) + 1;
        let blocks = self.disk.unsynced() + common.oracle.height().saturating_sub(self.height());
        let most = 20 + common.places.len() as u64 + 8 * views + 4 * blocks;
        let live = self.disk.store.live();
        if live > most {
            common.oracle.violate(format!("{} keeps {live} records, but the limit is {most}", self.place));
        }
    }

    /// Makes the in-flight writes durable in a single transaction.
    pub(super) fn write_in_flight(&mut self) -> Vec<PersistId> {
        let in_flight = std::mem::take(&mut self.in_flight);
        let (ids, changes): (Vec<PersistId>, Vec<Vec<Change>>) = in_flight.into_iter().unzip();
        // Writing into memory cannot fail.
        let _never = self.disk.store.write(&changes.concat());
        ids
    }

    fn plan_tick(&mut self, common: &mut Common) {
        let Some(deadline_ms) = self.core.as_ref().and_then(Core::next_deadline) else { return };
        let at_ms = common.scenario.clocks[self.node].true_ms(deadline_ms).max(common.now_ms + 1);
        if self.tick_ms.is_none_or(|planned_ms| at_ms < planned_ms) {
            self.tick_ms = Some(at_ms);
            common.queue.plan(at_ms, Event::Tick { node: self.node, life: self.life });
        }
    }

    /// Handles a scheduled tick. The core's deadline may have changed since the tick was scheduled.
    pub(super) fn on_tick(&mut self, common: &mut Common) {
        if self.tick_ms != Some(common.now_ms) {
            return;
        }
        self.tick_ms = None;
        let deadline_ms = self.core.as_ref().and_then(Core::next_deadline);
        match deadline_ms {
            Some(due_ms) if due_ms <= common.clocks(self.node).monotonic_ms => {
                self.handle(common, Input::Tick);
            }
            _ => self.plan_tick(common),
        }
    }
}
