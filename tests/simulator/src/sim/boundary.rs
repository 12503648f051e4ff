//! Simulates what happens when a node commits a boundary block (SPEC 3.16 E4).

use ledger_types::BlockHeader;
use ledger_types::certificate::Certificate;

use super::common::Common;
use super::membership::{BoundaryFault, Harm, Moment, Step};
use super::queue::Event;
use super::scenario::Mishap;
use super::shell::{Process, Shell};

impl Common {
    /// Called the first time that any node commits a given boundary.
    pub(super) fn end_epoch(&mut self, boundary: &BlockHeader, certificate: Option<&Certificate>) {
        let epoch = boundary.next_epoch();
        self.recorder.tell(|| format!("epoch {epoch} begins after block {}", boundary.height));
        let old = self.roster(boundary.epoch);
        let new = self.roster(epoch);
        let has_added = new.nodes() & !old.nodes() != 0;
        let has_removed = old.nodes() & !new.nodes() != 0;
        let facts = [
            ("epochs begun", true),
            ("epoch: after a repeated vote", certificate.is_some_and(|it| it.view() > boundary.view)),
            ("epoch: validators added", has_added && !has_removed),
            ("epoch: validators removed", has_removed && !has_added),
            ("epoch: validators replaced", has_added && has_removed),
            ("epoch: key rotated", new.is_rotation_of(old)),
            ("epoch: quorum rule changed", new.rule != old.rule),
            ("epoch: from one validator", has_added && old.seats().count() == 1),
            ("epoch: down to one validator", has_removed && new.seats().count() == 1),
            ("epoch: with an empty cluster", new.clusters.iter().any(|it| it.iter().all(Option::is_none))),
            ("epoch: under M2 but not M1", !new.arithmetic().is_m1(self.lying)),
        ];
        facts.into_iter().filter(|(_, holds)| *holds).for_each(|(name, _)| self.recorder.count(name));
        self.begin_epoch(boundary, boundary);
        self.reach(boundary.epoch, Moment::Final);
    }
}

impl Shell {
    /// Stops the core. Once the block store is synced, the next epoch's core starts from the head.
    pub(super) fn cross(&mut self, common: &mut Common) {
        self.write_in_flight();
        self.stop_core();
        self.process = Process::Crossing;
        if !self.crashes_after(common, self.epoch, Step::BlockWritten) {
            let delay_ms = self.random.below(0..3 * common.scenario.slowness.sync_ms + 1);
            common.plan_in(delay_ms, Event::Start { node: self.node, life: self.life });
        }
    }

    /// Injects a fault if one is scheduled to follow `step` in the transition from `epoch` to the next epoch. Returns
    /// whether the process has stopped.
    pub(super) fn crashes_after(&mut self, common: &mut Common, epoch: u64, step: Step) -> bool {
        if self.process != Process::Crossing || common.late_batch.is_some() {
            return false;
        }
        let is_due = |fault: &mut BoundaryFault| {
            (fault.epoch, fault.moment) == (epoch, Moment::Step(step))
                && matches!(fault.harm, Harm::Node { node, .. } if node == self.node)
        };
        let harm = common.aimed.extract_if(.., is_due).next().map(|fault| fault.harm);
        if let Some(Harm::Node { node, trouble, down_ms }) = harm {
            common.recorder.count(step.counter());
            self.suffer(common, &Mishap { at_ms: common.now_ms, node, trouble, down_ms });
        }
        self.process == Process::Down
    }
}
