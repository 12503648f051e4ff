//! Draws random node faults: crashes, disk failures, and restores from old copies.

use super::super::scenario::{Mishap, Model, Scenario, Trouble};
use super::{Family, index};
use crate::random::Random;

impl Scenario {
    pub(super) fn draw_mishaps(&mut self, family: &Family, random: &mut Random) {
        if family.crashes.draw(random, 2) {
            self.draw_crashes(random);
        }
        if family.disks.draw(random, 4) {
            self.draw_disks(random);
        }
        // Do not schedule restores in a network of fewer than four nodes. A restored node must ask its peers about the
        // views in which it may have voted (SPEC 3.10). With so few peers it could not find out, and would never vote
        // again.
        if self.size() < 4 {
            return;
        }
        if family.restores.draw(random, 5) {
            self.draw_restores(random);
        }
        if family.rollbacks.draw(random, 12) {
            self.draw_rollback(random);
        }
    }

    fn draw_crashes(&mut self, random: &mut Random) {
        let crash =
            |random: &mut Random| if random.once_in(2) { Trouble::Killed } else { Trouble::PowerLost };
        for _ in 0..random.below(1..2 + self.size() as u64) {
            let trouble = crash(random);
            self.add(trouble, random);
        }
        if random.once_in(3) {
            // Crash all nodes at about the same time.
            let at_ms = random.below(0..self.heal_ms);
            for node in 0..self.size() {
                let trouble = crash(random);
                let down_ms = random.below(1..2_000);
                let at_ms = at_ms + random.below(0..20);
                self.mishaps.push(Mishap { at_ms, node, trouble, down_ms });
            }
        }
        if random.once_in(8) {
            self.add(Trouble::FileLost, random);
        }
    }

    fn draw_disks(&mut self, random: &mut Random) {
        for _ in 0..random.below(1..4) {
            let trouble = if random.once_in(2) { Trouble::NoRoom } else { Trouble::SyncFails };
            self.add(trouble, random);
        }
        if self.size() >= 4 && random.once_in(3) {
            self.add(Trouble::BitFlips, random);
        }
    }

    fn draw_restores(&mut self, random: &mut Random) {
        let count = if random.once_in(4) { 2 } else { 1 };
        for _ in 0..count {
            let node = index(random, 0, self.size());
            let trouble = if random.once_in(2) { Trouble::Restored } else { Trouble::RestoredElsewhere };
            self.add_return(node, trouble, random);
        }
    }

    /// Plans a rollback of a node's whole machine. A rolled-back node counts as faulty, so no rollback is planned if
    /// the fault model does not allow another faulty node.
    fn draw_rollback(&mut self, random: &mut Random) {
        let node = index(random, 0, self.size());
        if self.model == Model::Honest || self.cast.iter().any(|role| role.node == node) {
            return;
        }
        let before = self.mishaps.len();
        self.add_return(node, Trouble::MachineRolledBack, random);
        if !self.is_safe() {
            // Make one of the other faulty nodes honest, to stay within the fault model.
            self.cast.pop();
        }
        if !self.is_safe() && self.model != Model::Beyond {
            self.mishaps.truncate(before);
        }
    }

    fn add_return(&mut self, node: usize, trouble: Trouble, random: &mut Random) {
        let copied_ms = random.below(0..self.heal_ms / 2);
        let at_ms = copied_ms + random.below(500..self.heal_ms / 2);
        let is_hot = trouble == Trouble::MachineRolledBack && random.once_in(2);
        let copying = if is_hot { Trouble::Copied } else { Trouble::CopiedAtRest };
        self.mishaps.push(Mishap { at_ms: copied_ms, node, trouble: copying, down_ms: random.below(1..500) });
        self.mishaps.push(Mishap { at_ms, node, trouble, down_ms: random.below(1..2_000) });
    }

    fn add(&mut self, trouble: Trouble, random: &mut Random) {
        let node = index(random, 0, self.size());
        let at_ms = random.below(0..self.heal_ms);
        let down_ms = random.below(1..4_000);
        self.mishaps.push(Mishap { at_ms, node, trouble, down_ms });
    }
}
