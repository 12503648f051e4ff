//! Lets the scenario's imports post, and checks that all their batches are committed in the end.

use super::super::batches;
use super::super::queue::Event;
use super::super::roster::has;
use super::super::shell::Shell;
use super::{Actor, PATIENCE_MS, World};

impl World {
    pub(super) fn plan_imports(&mut self) {
        for (import, plan) in self.common.scenario.imports().iter().enumerate() {
            self.common.queue.plan(plan.begin_ms, Event::Import { import, post: 0 });
            let bytes: usize = plan.batches(import).map(batches::bytes).sum();
            self.common.recorder.add("bulk: bytes imported", bytes as u64);
        }
    }

    pub(super) fn post_import(&mut self, import: usize, post: u64) {
        let plan = self.common.scenario.imports()[import];
        if post < plan.posts() {
            let list = plan.post(import, post);
            [plan.node].into_iter().chain(plan.again).for_each(|node| self.post(node, &list));
            self.common.plan_in(plan.every_ms, Event::Import { import, post: post + 1 });
        }
    }

    fn post(&mut self, node: usize, list: &[u64]) {
        if let Some(shell) = running(&mut self.actors, self.common.running, node) {
            shell.post(&mut self.common, list);
        }
    }

    /// Lets the nodes resend, and shows them to the oracle. Called once a second.
    pub(super) fn tend_links(&mut self) {
        if !self.common.is_limited() {
            return;
        }
        for node in 0..self.actors.len() {
            let common = &mut self.common;
            let Some(shell) = running(&mut self.actors, common.running, node) else { continue };
            if common.wires.is_idle(node) {
                common.oracle.on_idle(node);
            }
            let (pool, now_ms) = ((&shell.pool.pending, shell.pool.budget), common.clocks(node).monotonic_ms);
            common.oracle.check_bulk(node, pool, shell.spreader.parcels.count(), now_ms);
            shell.repeat(common);
        }
        if self.common.late_batch.is_none() || !self.must_progress() {
            return;
        }
        self.post_lost();
        let is_late = self.common.progress.is_some_and(|it| self.common.now_ms > it.at_ms + PATIENCE_MS);
        if is_late && !self.is_imported() {
            self.common.oracle.violate("an import is never committed".to_owned());
        }
    }

    /// Posts a list of the batches that no live validator knows, to one that does not keep them back if there is any.
    fn post_lost(&mut self) {
        let scenario = &self.common.scenario;
        let mut nodes = Vec::from_iter(self.live().map(|shell| shell.node));
        if nodes.iter().any(|node| !scenario.manner(*node).keeps_back()) {
            nodes.retain(|node| !scenario.manner(*node).keeps_back());
        }
        for (import, plan) in scenario.imports().to_vec().into_iter().enumerate() {
            let is_posted = plan.begin_ms + plan.posts() * plan.every_ms < self.common.now_ms;
            // Only the first gap: the batches of a later one may wait for it, and a full queue would refuse the list.
            let is_lost = |batch: &u64| !self.live().any(|shell| shell.pool.knows(*batch));
            let lost = plan.batches(import).skip_while(|batch| !is_lost(batch)).take_while(is_lost);
            let lost = Vec::from_iter(lost.take((plan.large + plan.small) as usize));
            if is_posted && !lost.is_empty() && !nodes.is_empty() {
                self.common.recorder.count("bulk: posted again");
                let node = nodes[self.random.index(nodes.len())];
                lost.chunks(plan.large as usize).for_each(|list| self.post(node, list));
            }
        }
    }

    /// Whether all live validators have committed all imports.
    pub(super) fn is_imported(&self) -> bool {
        let imports = self.common.scenario.imports().iter().enumerate();
        let mut all = imports.flat_map(|(import, plan)| plan.batches(import).rev());
        all.all(|batch| self.live().all(|shell| shell.pool.has_committed(batch)))
    }

    /// Whether the run waits only for imports. Other clients pause then: their batches would wake the nodes up, and a
    /// hold may last for minutes.
    pub(super) fn awaits_only_imports(&self) -> bool {
        self.common.is_limited() && self.must_progress() && self.has_progressed()
    }
}

pub(super) fn running(actors: &mut [Actor], running: u64, node: usize) -> Option<&mut Shell> {
    match &mut actors[node] {
        Actor::Honest(shell) if has(running, node) => Some(shell),
        _ => None,
    }
}
