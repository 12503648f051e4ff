//! Simulates what members and operators do during a committee change: waiting for nodes to become READY, shutting down
//! removed validators, helping stranded validators catch up, and rolling the network back.

use std::cmp::Ordering;

use consensus::store::Operator;
use consensus::{Duty, Quorum};
use ledger_types::Rollback;

use super::super::crypto::Signatures;
use super::super::membership::{Harm, Moment};
use super::super::network::Cut;
use super::super::queue::Event;
use super::super::roster::has;
use super::super::scenario::Mishap;
use super::super::shell::{Process, Shell};
use super::{Actor, World};

/// How many blocks a node may lag behind and still declare itself READY.
const READY_LAG: u64 = 2;

impl World {
    pub(super) fn poll(&mut self) {
        for node in 0..self.actors.len() {
            let is_seatless = |shell: &Shell| shell.process == Process::Running && shell.core.is_none();
            if self.shells(1 << node).any(is_seatless) && !self.retire(node) {
                self.follow(node);
            }
        }
        self.collect_ready();
        self.offer_change();
        let pause_ms = self.random.below(10..80);
        self.common.plan_in(pause_ms, Event::Poll);
    }

    /// Lets a node copy blocks from a random node that has a longer chain.
    fn follow(&mut self, node: usize) {
        let Some(height) = self.shells(1 << node).map(Shell::height).next() else { return };
        let ahead = self.shells(self.common.running).filter(|source| source.height() > height);
        let sources: Vec<usize> = ahead.map(|source| source.node).collect();
        if sources.is_empty() {
            return;
        }
        let from = sources[self.random.index(sources.len())];
        if self.common.connects(from, node)
            && let Ok([Actor::Honest(shell), Actor::Honest(source)]) =
                self.actors.get_disjoint_mut([node, from])
        {
            shell.follow(&mut self.common, from, &source.disk);
        }
    }

    /// Shuts down a removed validator once the next committee has committed a block (E8). Returns whether the node was
    /// shut down.
    fn retire(&mut self, node: usize) -> bool {
        let (Actor::Honest(shell), common) = (&mut self.actors[node], &mut self.common) else { return false };
        let head = &shell.disk.head().header;
        let has_left = (0..head.epoch).any(|epoch| has(common.roster(epoch).nodes(), node))
            && !has(common.roster(head.epoch).nodes(), node);
        let retires = common.scenario.membership.retires && has_left && head.height > common.origin();
        if retires {
            common.recorder.count("rule: removed validator switched off");
            shell.halt_process(common);
            shell.process = Process::Off;
        }
        retires
    }

    /// Lets a lagging validator copy blocks over REST if no other validator of its epoch can help it catch up.
    pub(super) fn rescue_stranded(&mut self) {
        let common = &self.common;
        let is_stranded = |shell: &&Shell| {
            let lags = shell.epoch < common.epoch() || shell.height() < common.origin();
            let can_help = |peer: &Shell| {
                peer.height() > shell.height()
                    && peer.accepts(common, shell.node)
                    && (peer.epoch > shell.epoch || shell.height() < common.origin())
            };
            let mut peers = self.shells(self.live & common.roster(shell.epoch).nodes());
            // Check that some source has the next block. Copying restarts the node, and a restart with nothing to copy
            // would only reset its timers.
            let has_source = || {
                self.shells(common.running)
                    .any(|source| source.disk.run(shell.height() + 1, common.origin()).is_some())
            };
            lags && has_source() && shell.core.is_some() && shell.in_flight.is_empty() && !peers.any(can_help)
        };
        let stranded: Vec<usize> =
            self.shells(common.running).filter(is_stranded).map(|shell| shell.node).collect();
        for node in stranded {
            self.common.recorder.count("rule: stranded validator follows");
            self.follow(node);
        }
    }

    /// Collects READY declarations. Newcomers declare first, and the voting validators after them. Faulty nodes always
    /// count as READY.
    fn collect_ready(&mut self) {
        let common = &mut self.common;
        let epoch = common.epoch();
        let change = common.scenario.membership.changes.get(epoch as usize);
        let Some(change) = change.filter(|it| it.at_ms <= common.now_ms && !common.era(epoch).is_ending)
        else {
            return;
        };
        let current = common.roster(epoch);
        let next = &change.roster;
        let newcomers = next.nodes() & !current.nodes();
        let mut ready = common.era(epoch).ready | common.lying;
        for actor in &mut self.actors {
            let Actor::Honest(shell) = actor else { continue };
            if shell.process != Process::Running
                || shell.epoch < epoch
                || shell.height() + READY_LAG < common.oracle.height()
            {
                continue;
            }
            shell.is_joining = has(newcomers, shell.node);
            let votes = shell.core.as_ref().is_some_and(|core| core.status().duty == Duty::Votes);
            ready |= u64::from(shell.is_joining || (votes && newcomers & !ready == 0)) << shell.node;
        }
        let quorum =
            Quorum::of(&next.topology(Signatures::Simulated).expect("the committee should be valid"));
        let is_ending = next.is_rotation_of(current)
            || quorum.can_take_over(next.places_of(newcomers), &next.places_of(ready));
        let era = &mut common.eras[epoch as usize];
        (era.ready, era.is_ending) = (ready, is_ending);
        if is_ending {
            common.recorder.tell(|| format!("the change that ends epoch {epoch} is READY"));
            common.await_progress();
            common.reach(epoch, Moment::Ready);
        }
    }

    /// Once a change is READY, adds its batch to the pool of every validator of the outgoing committee.
    fn offer_change(&mut self) {
        for node in 0..self.actors.len() {
            let Actor::Honest(shell) = &self.actors[node] else { continue };
            let era = shell.core.as_ref().map(|_| self.common.era(shell.epoch));
            if let Some(handover) = era.filter(|era| era.is_ending).and_then(|era| era.handover) {
                self.on_batch(node, handover.batch, true);
            }
        }
    }

    pub(super) fn harm(&mut self, harm: Harm) {
        let at_ms = self.common.now_ms;
        self.common.recorder.tell(|| format!("{harm:?}"));
        match harm {
            Harm::Node { node, trouble, down_ms } => {
                if let Actor::Honest(shell) = &mut self.actors[node] {
                    shell.suffer(&mut self.common, &Mishap { at_ms, node, trouble, down_ms });
                }
            }
            Harm::Cut { from, to, lasts_ms } => {
                self.common.network.cut(Cut { from, to, begin_ms: at_ms, end_ms: at_ms + lasts_ms });
            }
            Harm::Rollback { offset } => self.roll_back(offset),
        }
    }

    /// Stops all nodes and rolls them back. The target height is the newest boundary's height plus `offset` (E11),
    /// capped at the highest head among the live nodes.
    fn roll_back(&mut self, offset: i64) {
        let Some(longest) = self.shells(self.live).max_by_key(|shell| shell.height()) else { return };
        let boundary = self.common.era(self.common.epoch()).first.height;
        let height = boundary.saturating_add_signed(offset).min(longest.height());
        let origin = longest.disk.chain[height as usize].header.clone();
        let common = &mut self.common;
        common.recorder.count(match height.cmp(&boundary) {
            Ordering::Less => "fault: rollback below a boundary",
            Ordering::Equal => "fault: rollback to a boundary",
            Ordering::Greater => "fault: rollback above a boundary",
        });
        common.lineage = common.lineage.clone().then(Rollback { height, block: origin.id() });
        common.queue.drop_messages();
        common.oracle.roll_back(height);
        for era in std::mem::take(&mut common.eras).iter().filter(|era| era.first.height <= height) {
            let has_origin = era.first.next_epoch() == origin.next_epoch();
            common.begin_epoch(&era.first, if has_origin { &origin } else { &era.first });
        }
        for actor in &mut self.actors {
            match actor {
                Actor::Liar(liar) => liar.roll_back(),
                Actor::Honest(shell) => {
                    shell.halt_process(common);
                    shell.disk.roll_back(height);
                    (shell.epoch, shell.copy, shell.operator) = (shell.disk.epoch(), None, Operator::Silent);
                    // Votes that a restore lost are void under the new id.
                    shell.is_restored = false;
                    shell.stop(common, None, self.random.below(1..100));
                }
            }
        }
    }
}
