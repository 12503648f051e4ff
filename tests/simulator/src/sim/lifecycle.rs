//! Stops and starts nodes, and alters their files while they are down.

use std::sync::Arc;

use consensus::guard::{Host, Standing, Start};
use consensus::store::{Operator, begin};
use consensus::{CommittedHead, Core, Input, Params, Record};
use ledger::outbox::Outbox;

use super::common::Common;
use super::crypto::RecordingSigner;
use super::disk::Return;
use super::membership::Step;
use super::pool::Pool;
use super::queue::Event;
use super::roster::has;
use super::scenario::{Mishap, Trouble};
use super::shell::{Failure, Process, Shell};

/// How long the operator takes to notice that a node is running as an observer.
const OPERATOR_MS: u64 = 1_500;

impl Shell {
    /// Applies a planned fault.
    pub(super) fn suffer(&mut self, common: &mut Common, mishap: &Mishap) {
        if self.has_halted || self.process == Process::Off {
            return;
        }
        match mishap.trouble {
            Trouble::NoRoom => self.failure = Some(Failure::NoRoom),
            Trouble::SyncFails => self.failure = Some(Failure::Device),
            Trouble::Copied | Trouble::CopiedAtRest => {
                if mishap.trouble == Trouble::CopiedAtRest {
                    self.stop(common, None, mishap.down_ms);
                }
                common.recorder.count("fault: files copied");
                common.recorder.tell(|| format!("{}: files copied at height {}", self.place, self.height()));
                self.copy = Some(self.disk.copy());
            }
            Trouble::Killed => {
                common.recorder.count("fault: killed");
                self.stop(common, None, mishap.down_ms);
            }
            Trouble::PowerLost => {
                common.recorder.count("fault: power lost");
                self.stop(common, None, mishap.down_ms);
                self.lose_power(common);
            }
            Trouble::Destroyed => {
                self.halt_process(common);
                self.process = Process::Off;
            }
            Trouble::FileLost => {
                common.recorder.count("fault: generation file lost");
                self.stop(common, None, mishap.down_ms);
                self.disk.file = None;
            }
            Trouble::BitFlips => {
                self.stop(common, None, mishap.down_ms);
                // Sync the block store first, so that the flipped bit cannot destroy the only copy of a committed
                // block. A real node syncs its block store at every commit. The simulation delays that sync only to
                // exercise recovery.
                self.disk.sync_chain();
                self.lose_power(common);
                self.is_restored = true;
                if let Some(tag) = self.disk.store.flip(&mut self.random) {
                    self.disk.has_new_damage = true;
                    common.recorder.count("fault: bit flipped");
                    common
                        .recorder
                        .tell(|| format!("{}: a bit flips in a record with tag {tag:#04x}", self.place));
                }
            }
            Trouble::Restored => self.go_back(common, mishap, Return::BesideItsKeys),
            Trouble::RestoredElsewhere => self.go_back(common, mishap, Return::Elsewhere),
            Trouble::RestoredWithKeys => self.go_back(common, mishap, Return::WithItsKeys),
            Trouble::Moved => {
                common.recorder.count("fault: moved");
                self.stop(common, None, mishap.down_ms);
                self.disk.restore(self.disk.copy(), Return::WithItsKeys);
            }
            Trouble::VotesRestored => self.go_back(common, mishap, Return::VotesOnly),
            Trouble::BlocksRestored => self.go_back(common, mishap, Return::BlocksOnly),
            Trouble::MachineRolledBack => self.go_back(common, mishap, Return::Snapshot),
        }
    }

    fn go_back(&mut self, common: &mut Common, mishap: &Mishap, to: Return) {
        let Some(copy) = self.copy.clone() else { return };
        common.recorder.count(match to {
            Return::BesideItsKeys => "fault: old files restored",
            Return::Elsewhere => "fault: old files restored on a new machine",
            Return::WithItsKeys => "fault: old files restored with the keys",
            Return::VotesOnly => "fault: old vote store restored",
            Return::BlocksOnly => "fault: old block store restored",
            Return::Snapshot => "fault: machine rolled back",
        });
        self.stop(common, None, mishap.down_ms);
        if copy.epoch() < self.disk.epoch() {
            common.recorder.count("fault: files of an earlier epoch restored");
        }
        self.disk.restore(copy, to);
        self.is_restored = true;
        self.is_watched &= to != Return::Snapshot || common.scenario.drill.is_some();
        common.recorder.tell(|| format!("{}: files restored at height {}", self.place, self.height()));
    }

    fn lose_power(&mut self, common: &mut Common) {
        let lost = self.disk.lose_power(&mut self.random);
        common.recorder.tell(|| format!("{} loses power; {lost} unsynced blocks are lost", self.place));
    }

    /// Stops the process. A sync in progress may or may not complete; with [`Failure::NoRoom`] it never does.
    pub(super) fn stop(&mut self, common: &mut Common, failure: Option<Failure>, down_ms: u64) {
        if self.has_halted || self.process == Process::Off {
            return;
        }
        let is_written = failure != Some(Failure::NoRoom) && self.random.once_in(2);
        let (written, lost) = match is_written {
            true => (self.write_in_flight().len(), self.unsynced.len()),
            false => (0, self.in_flight.len() + self.unsynced.len()),
        };
        if self.core.is_some() {
            common.recorder.tell(|| {
                let why = failure.map_or(String::new(), |failure| format!(" ({failure:?})"));
                format!("{} stops{why}; unsynced writes: {written} kept, {lost} lost", self.place)
            });
        }
        if lost > 0 {
            common.recorder.count("fault: unsynced writes lost");
        }
        self.halt_process(common);
        let start = Event::Start { node: self.node, life: self.life };
        let latest_ms = common.scenario.heal_ms.max(common.now_ms + 1);
        common.queue.plan((common.now_ms + down_ms.max(1)).min(latest_ms), start);
    }

    /// Ends the process and clears everything that it kept in memory.
    pub(super) fn halt_process(&mut self, common: &mut Common) {
        self.stop_core();
        (self.process, self.is_joining) = (Process::Down, false);
        self.early.clear();
        self.read = None;
        common.running &= !(1 << self.node);
        common.relink();
    }

    pub(super) fn stop_core(&mut self) {
        self.life += 1;
        self.core = None;
        self.unsynced.clear();
        self.in_flight.clear();
        (self.tick_ms, self.is_chain_due, self.failure) = (None, false, None);
        self.tasks.clear();
        self.executor = Default::default();
        self.view = 0;
    }

    fn has_peers(&self, common: &Common) -> bool {
        common.roster(self.disk.epoch()).nodes() != 1 << self.node
    }

    /// Whether the node cannot tell that its files were restored, so that the operator must say so (SPEC 3.14). That
    /// happens when `vote-generation` is missing, and either the store contains nothing but its incarnation record or
    /// the node had no peers when the copy was made.
    fn is_restore_hidden(&self, common: &Common) -> bool {
        let looks_new = self.disk.store.live() <= 1 || !self.has_peers(common);
        self.is_restored && self.disk.file.is_none() && looks_new
    }

    pub(super) fn host(&mut self, common: &Common) -> Host {
        Host {
            file: self.disk.file,
            is_file_copy: self.disk.file.is_some() && self.disk.is_file_copy,
            store_id: self.disk.store_id.to_be_bytes(),
            random: self.random.draw().to_be_bytes(),
            has_peers: self.has_peers(common),
            epoch: self.disk.epoch(),
        }
    }

    /// Starts the node's process, or moves it to the next epoch after a boundary.
    pub(super) fn start(&mut self, common: &mut Common) {
        if matches!(self.process, Process::Running | Process::Off) || self.has_halted {
            return;
        }
        if has(common.scenario.membership.dead, self.node) {
            self.process = Process::Off;
            return;
        }
        self.life += 1;
        let left = self.epoch;
        let is_warm = self.process == Process::Crossing;
        self.disk.sync_chain();
        if self.crashes_after(common, left, Step::BlockSynced) {
            return;
        }
        let Some((start, records)) = self.begin_incarnation(common) else { return };
        if self.is_watched {
            common.oracle.on_start(self.node, &self.disk, std::mem::take(&mut self.is_restored));
        }
        if !is_warm {
            self.pool = Pool::new(&self.disk.chain, &common.scenario);
            self.outbox = Outbox::new(common.clocks(self.node).wall_ms);
            self.tell_families(common);
        }
        self.epoch = self.disk.epoch();
        let own = common.roster(self.epoch).seat_of(self.node).map(|_| self.place);
        self.outbox.set_committee(ledger_types::Quorum::of(common.era(self.epoch).committee.topology()), own);
        common.running |= 1 << self.node;
        common.relink();
        self.restore_core(common, start, records);
        if self.crashes_after(common, left, Step::CoreRestored) {
            return;
        }
        self.process = Process::Running;
        if start.standing == Standing::Observer {
            self.operator = Operator::Restored;
            let delay_ms = OPERATOR_MS.min(common.scenario.heal_ms.saturating_sub(common.now_ms));
            common.plan_in(delay_ms, Event::Operator { node: self.node, life: self.life });
        }
        if is_warm {
            let peers = common.roster(self.epoch).places_of(common.running | common.lying);
            self.handle(common, Input::Reachable(peers));
            self.tell_pending(common);
            self.ask_core(common);
            self.receive_early(common);
        }
        if common.is_limited() {
            self.poll_outbox(common);
        }
    }

    /// Writes a new incarnation to the vote store and to `vote-generation`. Returns `None` if the process stops.
    fn begin_incarnation(&mut self, common: &mut Common) -> Option<(Start, Vec<Record>)> {
        let host = self.host(common);
        if self.is_restore_hidden(common) {
            self.operator = Operator::Restored;
        }
        let operator = std::mem::take(&mut self.operator);
        let (start, loaded) = match begin(&mut self.disk.store, &host, operator) {
            Ok(begun) => begun,
            Err(error) => {
                common.oracle.violate(format!("{} cannot start: {error}", self.place));
                return None;
            }
        };
        if operator == Operator::Restored {
            self.disk.has_new_damage = false;
        }
        if start.standing == Standing::Observer && !self.disk.has_new_damage {
            common
                .oracle
                .violate(format!("{} starts as an observer, but its store has no new damage", self.place));
        }
        // A crash here leaves `vote-generation` one incarnation behind the vote store. The node has not yet signed
        // anything in the new incarnation.
        if self.crashes_after(common, self.epoch, Step::StoreBegun) {
            return None;
        }
        if self.process == Process::Down && self.random.once_in(20) {
            common.recorder.count("fault: crash while starting");
            let again = Event::Start { node: self.node, life: self.life };
            common.queue.plan(common.now_ms + 1, again);
            return None;
        }
        (self.disk.file, self.disk.is_file_copy) = (Some(start.current), false);
        common.recorder.count(match start.standing {
            Standing::Current => "start: current",
            Standing::Copied => "start: copied",
            Standing::Unproven => "start: unproven",
            Standing::Trusted => "start: trusted",
            Standing::Old => "start: old",
            Standing::Observer => "start: observer",
        });
        common.recorder.tell(|| {
            let height = self.height();
            let records = loaded.records.len();
            format!("{} starts at height {height} with {records} records, {:?}", self.place, start.standing)
        });
        (!self.crashes_after(common, self.epoch, Step::FileWritten)).then_some((start, loaded.records))
    }

    /// Starts a core if this node has a seat.
    fn restore_core(&mut self, common: &mut Common, start: Start, records: Vec<Record>) {
        let Some(seat) = common.roster(self.epoch).seat_of(self.node) else { return };
        let head = Arc::clone(self.disk.head());
        let tip = CommittedHead { height: head.header.height, block: head.id, header: head.header.clone() };
        let params = Params {
            committee: Arc::clone(&common.era(self.epoch).committee),
            own: self.place,
            timing: common.scenario.timing,
            start,
        };
        let inner = common.scenario.signatures.signer(seat.key());
        let signer = RecordingSigner { inner, signed: Arc::clone(&self.signed) };
        let now = common.clocks(self.node);
        let (core, effects) = Core::restore(params, Box::new(signer), records, tip, now);
        self.core = Some(core);
        self.after(common, effects);
        self.on_chain_due(common);
    }
}
