//! Lets the scenario's imports post, and checks that all their batches are committed in the end, or that a situation
//! has kept the outbox's invariants.

use ledger::outbox::LARGEST_WINDOW;

use super::super::batches;
use super::super::imports::ImportedBatch;
use super::super::limits::Manner;
use super::super::queue::Event;
use super::super::roster::has;
use super::super::shell::Shell;
use super::{Actor, PATIENCE_MS, World};

/// What the single batches take that any scenario posts after its faults.
const OTHER_BYTES: u64 = 32 << 10;

impl World {
    pub(super) fn plan_imports(&mut self) {
        for (import, plan) in self.common.scenario.imports().iter().enumerate() {
            self.common.queue.plan(plan.begin_ms, Event::Import { import, post: 0 });
            let bytes: usize = plan.batches(import).map(batches::bytes).sum();
            self.common.recorder.add("import: bytes", bytes as u64);
        }
        if let Some(outage) = self.common.scenario.limits.as_ref().and_then(|limits| limits.outage) {
            self.common.queue.plan(outage.begin_ms, Event::Outage);
        }
    }

    pub(super) fn post_import(&mut self, import: usize, post: u64) {
        let plan = self.common.scenario.imports()[import];
        if post < plan.posts() {
            let list = plan.post(import, post);
            let is_accepted = self.post(plan.node, &list);
            self.common.gauge.on_post(import, &list, is_accepted, self.common.now_ms);
            plan.again.into_iter().for_each(|node| _ = self.post(node, &list));
            self.common.plan_in(plan.every_ms, Event::Import { import, post: post + 1 });
        }
    }

    fn post(&mut self, node: usize, list: &[u64]) -> bool {
        running(&mut self.actors, self.common.running, node)
            .and_then(|it| it.post(&mut self.common, list))
            .is_some()
    }

    /// Called once a second.
    pub(super) fn tend_links(&mut self) {
        if !self.common.is_limited() {
            return;
        }
        // An outbox has what is pending, and may repeat it.
        let is_bloated =
            |shell: &&Shell| shell.outbox_bytes() > 2 * shell.pool.budget.bytes + 2 * LARGEST_WINDOW;
        let bloated = self.shells(self.common.running).find(is_bloated).map(|shell| shell.place);
        if let Some(place) = bloated {
            self.common.oracle.violate(format!("L5: the outbox of {place} grows without bound"));
        }
        if self.common.scenario.situation().is_some() {
            return;
        }
        if self.common.late_batch.is_none() || !self.must_progress() {
            return;
        }
        self.post_lost();
        // Each batch has its own time: between very slow blocks, an outbox sends for only a moment.
        let count = self.imported_batches().filter(|is_committed| *is_committed).count();
        if count > self.imported.0 {
            self.imported = (count, self.common.now_ms);
        }
        let is_late = self
            .common
            .progress
            .is_some_and(|it| self.common.now_ms > it.at_ms.max(self.imported.1) + PATIENCE_MS);
        if is_late && !self.is_imported() {
            self.common.oracle.violate("an import is never committed".to_owned());
        }
    }

    /// Takes a situation's measurements, at its end.
    pub(super) fn judge_situation(&mut self) -> Vec<(&'static str, u64)> {
        let scenario = &self.common.scenario;
        let Some((limits, situation)) = scenario.limits.as_ref().zip(scenario.situation()) else {
            return Vec::new();
        };
        let mut readings = self.common.gauge.read(scenario, limits, situation);
        if scenario.network.begin_ms == scenario.heal_ms
            && limits.nodes.iter().all(|it| it.manner == Manner::Honest)
        {
            // Any batch that some node has may be on its way, and so may the next of each client.
            let copies = |shell: &Shell| {
                let has_left = |batch| {
                    let origin = ImportedBatch::of(batch).map_or(0, |it| limits.imports[it.import].node);
                    origin != shell.node && self.shells(!(1 << origin)).any(|it| it.pool.knows(batch))
                };
                let next: u64 = limits.imports.iter().map(|it| (it.kib + 1) << 10).sum();
                self.common.wires.received[shell.node] as u64 * 100
                    / (self.common.gauge.bytes(has_left) + next + OTHER_BYTES)
            };
            let most = self.shells(u64::MAX).map(copies).max().unwrap_or(0);
            readings.push(("L3: bytes received, in % of the necessary ones", most, most <= 150));
        }
        if readings.iter().any(|(name, ..)| name.starts_with("L2")) {
            // A node whose lines are as fast as any origin's must be up to date again.
            let origins = || limits.imports.iter().map(|it| limits.nodes[it.node]);
            let is_fast =
                |shell: &&Shell| origins().any(|it| it.down_kbit <= limits.nodes[shell.node].down_kbit);
            let lag_ms =
                |shell: &Shell| self.common.gauge.lag_ms(|it| shell.pool.has_committed(it), situation.end_ms);
            let most_ms = self.shells(u64::MAX).filter(is_fast).map(lag_ms).max().unwrap_or(0);
            readings.push(("L2: lag of a node, in ms", most_ms, most_ms <= 3_000));
        }
        for (name, value, _) in readings.iter().filter(|(.., holds)| !holds) {
            self.common.oracle.violate(format!("{name}: {value}"));
        }
        readings.into_iter().map(|(name, value, _)| (name, value)).collect()
    }

    /// Posts a list of the batches that no live validator knows.
    fn post_lost(&mut self) {
        let scenario = &self.common.scenario;
        let nodes = Vec::from_iter(self.live().map(|shell| shell.node));
        for (import, plan) in scenario.imports().to_vec().into_iter().enumerate() {
            let is_posted = plan.begin_ms + plan.posts() * plan.every_ms < self.common.now_ms;
            // Only the first gap: the batches of a later one may wait for it, and a full queue would refuse the list.
            let is_lost = |batch: &u64| !self.live().any(|shell| shell.pool.knows(*batch));
            let lost = plan.batches(import).skip_while(|batch| !is_lost(batch)).take_while(is_lost);
            let lost = Vec::from_iter(lost.take((plan.large + plan.small) as usize));
            if is_posted && !lost.is_empty() && !nodes.is_empty() {
                self.common.recorder.count("import: posted again");
                let node = nodes[self.random.index(nodes.len())];
                lost.chunks(plan.large as usize).for_each(|list| _ = self.post(node, list));
            }
        }
    }

    /// Whether all live validators have committed all imports.
    pub(super) fn is_imported(&self) -> bool {
        self.imported_batches().all(|is_committed| is_committed)
    }

    /// The same for each batch, an import's last one first.
    fn imported_batches(&self) -> impl Iterator<Item = bool> {
        let imports = self.common.scenario.imports().iter().enumerate();
        let all = imports.flat_map(|(import, plan)| plan.batches(import).rev());
        all.map(|batch| self.live().all(|shell| shell.pool.has_committed(batch)))
    }

    /// Whether the run waits only for imports. Other clients pause then: their batches would wake the nodes up, and
    /// hide a missing resend.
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
