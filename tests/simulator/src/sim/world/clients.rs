//! Lets the scenario's clients post, and checks that their floods keep nobody out of a contract.

use super::super::batches;
use super::super::clients::{Callee, ClientBatch, PROBE, Probe};
use super::super::queue::Event;
use super::super::roster::has;
use super::{Actor, PATIENCE_MS, World};

/// How many batches a node resends at a time.
const RESENT: usize = 4;
/// How often the flood of one key may be served before another key's call. Batches keep their order of arrival for a
/// second, in which the fastest flood that is drawn posts ten.
const MOST_TURNS: u64 = 12;

impl World {
    pub(super) fn plan_clients(&mut self) {
        let scenario = &self.common.scenario;
        for (client, plan) in scenario.clients.iter().enumerate() {
            self.common.queue.plan(plan.begin_ms, Event::Round { client, round: 0 });
        }
        scenario.redefined_ms.into_iter().for_each(|at_ms| self.common.queue.plan(at_ms, Event::Processors));
    }

    pub(super) fn post_round(&mut self, client: usize, round: u64) {
        let plan = self.common.scenario.clients[client].clone();
        if plan.rounds.is_some_and(|rounds| round >= rounds) {
            return;
        }
        if plan.is_waiting {
            return plan.round(client, round).for_each(|batch| self.post_call(batch.number()));
        }
        for batch in plan.round(client, round).map(ClientBatch::number) {
            self.common.waits.begin(batch, self.common.now_ms);
            for node in (0..self.actors.len()).filter(|node| has(plan.nodes, *node)) {
                self.on_batch(node, batch, false);
            }
        }
        self.common.plan_in(plan.every_ms.max(1), Event::Round { client, round: round + 1 });
    }

    /// Posts a waiting caller's batch. Each caller keeps to one node.
    pub(super) fn post_call(&mut self, batch: u64) {
        let Some(ClientBatch { client, index, .. }) = ClientBatch::of(batch) else { return };
        let plan = &self.common.scenario.clients[client];
        let caller = index as usize % plan.list.len();
        let mut nodes = (0..self.actors.len()).filter(|node| has(plan.nodes, *node)).cycle();
        let Some(node) = nodes.nth(caller) else { return };
        self.common.waits.begin(batch, self.common.now_ms);
        self.on_batch(node, batch, false);
    }

    /// Clients post calls and external batches only once, so the nodes must resend them. Called once a second.
    pub(super) fn resend(&mut self) {
        if !self.common.scenario.has_side_queues() || self.common.is_limited() {
            return;
        }
        let running = self.common.running;
        for from in (0..self.actors.len()).filter(|node| has(running, *node)) {
            let Actor::Honest(shell) = &self.actors[from] else { continue };
            let pool = &shell.pool.pending;
            for batch in pool.to_resend(RESENT).iter().filter(|batch| !pool.is_built_in(batch)) {
                for to in (0..self.actors.len()).filter(|to| *to != from) {
                    self.common.forward(from, to, batches::number(&batch.id.0));
                }
            }
        }
    }

    /// The first client that floods for ever, and a contract that must be usable all the same. One key may not keep
    /// others out of the contract that it floods (Q1), and no number of keys out of another one (Q3).
    fn flood_to_probe(&self) -> Option<(usize, Callee)> {
        let mut clients = self.common.scenario.clients.iter().enumerate();
        let (index, flood) = clients.find(|(_, client)| client.rounds.is_none())?;
        let callee = *flood.list.first()?;
        let is_shared = flood.keys == 1 && !callee.contracts().is_empty();
        Some((index, if is_shared { callee } else { Callee::ContractD }))
    }

    /// Posts the oracle's call to all nodes once the network makes progress. Called once a second.
    pub(super) fn probe(&mut self) {
        let Some((flood, callee)) = self.flood_to_probe() else { return };
        let is_due = self.must_progress() && !self.is_change_due();
        let Some(progress) = self.common.progress.filter(|_| is_due) else { return };
        let batch = ClientBatch { client: PROBE, index: self.common.epoch(), key: 0, callee, cost_ms: 0 };
        let view = self.common.oracle.entered();
        let probe = Probe { batch, flood, view, turns: 0, height: 0, is_committed: false };
        let probe = *self.common.probe.get_or_insert(probe);
        if probe.turns > MOST_TURNS {
            let text = format!("Q1: a flood was served {} times before another key's call", probe.turns);
            self.common.oracle.violate(text);
        }
        if !probe.is_committed && self.common.now_ms > progress.at_ms + PATIENCE_MS {
            self.common.oracle.violate(format!("Q3: a flood keeps a call of {callee:?} out of all blocks"));
        }
        (0..self.actors.len()).for_each(|node| self.on_batch(node, probe.batch.number(), false));
    }

    pub(super) fn is_probe_over(&self) -> bool {
        self.flood_to_probe().is_none()
            || self.common.probe.is_some_and(|probe| probe.is_committed && probe.turns <= MOST_TURNS)
    }
}
