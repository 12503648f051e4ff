//! Generates random drills. A drill is a fixed sequence of faults in an idle network.

use super::super::mixing;
use super::super::oracle::Arithmetic;
use super::super::scenario::{Drill, Load, Mishap, Model, Role, Scenario, Trouble};
use super::{Family, index};
use crate::byzantine::Casting;
use crate::random::Random;

/// The time of the first backup. Batches are usually still arriving then.
const BACKUP_MS: u64 = 2_000;
/// The time by which all batches are committed.
const IDLE_MS: u64 = 12_000;
/// The length of an idle period. It is long enough that, with any `Timing`, a block timestamped at the start of the
/// period is too old for rule V2 when the period ends.
const PAUSE_MS: u64 = 30_000;

impl Scenario {
    /// Whether the network is small and can make progress with any one node down.
    pub(in crate::sim) fn suits_drill(&self) -> bool {
        let arithmetic = Arithmetic::new(&self.shape);
        let size = self.size();
        let goes_on = |node: usize| arithmetic.is_quorum(((1 << size) - 1) & !(1 << node));
        size <= 8 && (0..size).all(goes_on)
    }

    pub(super) fn choose_drill(&self, family: &Family, random: &mut Random) -> Option<Drill> {
        const HONEST: [Drill; 5] =
            [Drill::Restore, Drill::Restore, Drill::Move, Drill::Rollback, Drill::Damage];
        if !self.suits_drill() {
            return None;
        }
        // Use a separate random stream, so that adding a drill leaves the scenarios of all other seeds unchanged.
        let choice = &mut Random::new(mixing::mix(self.seed, 0xd711));
        let is_cast_free = family.liars.is_none() && family.castings.is_none();
        match self.model {
            Model::Honest if family.drills.draw(random, 8) => Some(HONEST[index(choice, 0, HONEST.len())]),
            Model::M1 if is_cast_free && family.drills.draw(choice, 24) => Some(Drill::Backdating),
            _ => None,
        }
    }

    pub(super) fn draw_drill(&mut self, drill: Drill, random: &mut Random) {
        self.drill = Some(drill);
        self.network.bad = self.network.calm;
        self.network.loss_permille = 0;
        self.network.duplicate_permille = 0;
        self.slowness.slow_permille = 0;
        self.load = Load { batches: 12, every_ms: 500, reach_permille: 1_000, is_gossiped: true };
        match drill {
            Drill::Restore => self.draw_restore_drill(random),
            Drill::Move => self.draw_move_drill(random),
            Drill::Rollback => self.draw_rollback_drill(random),
            Drill::Damage => self.draw_damage_drill(random),
            Drill::Backdating => self.draw_backdating_drill(random),
        }
        self.mishaps.sort_by_key(|mishap| mishap.at_ms);
    }

    /// Restores the nodes one by one. Each must resume voting before the next is restored, or the network loses its
    /// quorum.
    fn draw_restore_drill(&mut self, random: &mut Random) {
        let mut at_ms = IDLE_MS;
        for node in 0..self.size() {
            self.plan(BACKUP_MS + 300 * node as u64, node, Trouble::CopiedAtRest, random.below(1..100));
            let troubles = [Trouble::Restored, Trouble::RestoredElsewhere, Trouble::RestoredWithKeys];
            let trouble = troubles[index(random, 0, troubles.len())];
            self.plan(at_ms, node, trouble, random.below(1..2_000));
            at_ms += draw_recovery_ms(random);
        }
        self.heal_ms = at_ms;
    }

    /// Moves all nodes, at once or in quick succession, and often while blocks are being decided. Some are restarted
    /// before they vote again.
    fn draw_move_drill(&mut self, random: &mut Random) {
        let begin_ms = random.below(BACKUP_MS..IDLE_MS / 2);
        let spread_ms = [1, 50, 3_000][index(random, 0, 3)];
        for node in 0..self.size() {
            let at_ms = begin_ms + random.below(0..spread_ms);
            self.plan(at_ms, node, Trouble::Moved, random.below(1..1_000));
            if random.once_in(3) {
                self.plan(at_ms + random.below(1..2_000), node, Trouble::Killed, random.below(1..100));
            }
        }
        self.heal_ms = IDLE_MS + draw_recovery_ms(random);
    }

    fn draw_rollback_drill(&mut self, random: &mut Random) {
        let node = index(random, 0, self.size());
        self.plan(BACKUP_MS, node, Trouble::CopiedAtRest, random.below(1..100));
        // Restart the node several times after the copy is made, so that the copy has an outdated incarnation. The
        // peers remember the node's latest incarnation and report it whenever the node starts.
        for start in 1..random.below(6..9) {
            self.plan(BACKUP_MS + 1_000 * start, node, Trouble::Killed, random.below(1..100));
        }
        self.plan(IDLE_MS, node, Trouble::MachineRolledBack, random.below(1..2_000));
        let at_ms = IDLE_MS + draw_recovery_ms(random);
        self.heal_ms = at_ms + draw_recovery_ms(random);
        // Restart the recovered node while another node is down. This checks that the restart does not put the node
        // back in the guarded state (SPEC 3.10). If it did, the node would have too few peers to recover in a network
        // of four, and the drill would fail.
        let other = (node + index(random, 1, self.size())) % self.size();
        self.plan(at_ms, other, Trouble::Killed, self.heal_ms - at_ms);
        self.plan(at_ms, node, Trouble::Killed, random.below(1..2_000));
    }

    fn draw_damage_drill(&mut self, random: &mut Random) {
        let node = index(random, 0, self.size());
        self.plan(IDLE_MS, node, Trouble::BitFlips, random.below(1..2_000));
        let at_ms = IDLE_MS + draw_recovery_ms(random);
        self.plan(at_ms, node, Trouble::Killed, random.below(1..2_000));
        self.heal_ms = at_ms + draw_recovery_ms(random);
    }

    /// Makes a node faulty after a long idle period. If the node leads the current view, it proposes at once. Like most
    /// kinds of faulty validator, it gives its blocks the earliest valid timestamp.
    fn draw_backdating_drill(&mut self, random: &mut Random) {
        let begin_ms = IDLE_MS + PAUSE_MS;
        self.cast = vec![Role { node: index(random, 0, self.size()), casting: Casting::Late, begin_ms }];
        self.heal_ms = begin_ms + random.below(2_000..5_000);
    }

    fn plan(&mut self, at_ms: u64, node: usize, trouble: Trouble, down_ms: u64) {
        self.mishaps.push(Mishap { at_ms, node, trouble, down_ms });
    }
}

fn draw_recovery_ms(random: &mut Random) -> u64 {
    random.below(Drill::RECOVERY_MS..Drill::RECOVERY_MS + 5_000)
}
