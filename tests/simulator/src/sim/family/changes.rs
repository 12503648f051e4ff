//! Generates short random scenarios in which the committee changes. Most of their faults are timed to coincide with a
//! boundary.

use consensus::Timing;

use super::super::crypto::Signatures;
use super::super::membership::{BoundaryFault, Harm, Membership, Moment, PlannedChange, Step};
use super::super::roster::Roster;
use super::super::scenario::{Load, Mishap, Model, Role, Scenario, Trouble};
use super::super::{LEAST_BLOCKS, mixing};
use super::{Family, clocks, draw_network, draw_slowness, some_of};
use crate::byzantine::Casting;
use crate::random::Random;

/// The possible shapes of the initial committee. Half of all scenarios ignore this list and use one cluster of four
/// nodes.
const SHAPES: [&[usize]; 12] = [
    &[1],
    &[1],
    &[2],
    &[3],
    &[5],
    &[7],
    &[2, 2],
    &[1, 4],
    &[4, 4],
    &[1, 1, 1, 1],
    &[1, 1, 1, 1, 1],
    &[2, 2, 2, 1],
];
/// How many times to try drawing a sequence of committees that all tolerate a faulty validator.
const ATTEMPTS: usize = 100;

/// A random scenario under construction.
struct Draft<'a> {
    scenario: Scenario,
    family: &'a Family,
    random: Random,
    /// Whether a later committee may have too few live nodes for a quorum. That is always the case when a committee
    /// satisfies M2 but not M1.
    may_stall: bool,
}

impl Scenario {
    pub(super) fn draw_with_changes(seed: u64, family: &Family) -> Self {
        let mut random = Random::new(mixing::mix(seed, 0xe90c));
        let model = family.model.unwrap_or_else(|| match random.below(0..10) {
            0..=3 => Model::Honest,
            4..=6 => Model::M1,
            _ => Model::M2,
        });
        let signatures = if random.once_in(500) { Signatures::Ed25519 } else { Signatures::Simulated };
        let scenario = Self {
            seed,
            model,
            shape: Vec::new(),
            cast: Vec::new(),
            timing: Timing::LAN,
            network: draw_network(family, &mut random),
            clocks: Vec::new(),
            slowness: draw_slowness(family, &mut random),
            mishaps: Vec::new(),
            drill: None,
            load: Load {
                batches: random.below(0..8),
                every_ms: random.below(100..1_200),
                reach_permille: random.below(300..1_000),
                is_gossiped: !random.once_in(4),
            },
            heal_ms: random.below(2_500..5_000),
            least_blocks: LEAST_BLOCKS,
            signatures: family.signatures.unwrap_or(signatures),
            membership: Membership::default(),
            flood: None,
            message_us: 0,
            reads_ms: None,
            external: None,
            arbitrators: None,
            clients: Vec::new(),
            redefined_ms: None,
            limits: None,
        };
        Draft { scenario, family, may_stall: random.once_in(5), random }.complete()
    }
}

impl Draft<'_> {
    fn complete(mut self) -> Scenario {
        let is_free = self.family.shape.is_none() && self.family.liars.is_none();
        if self.scenario.model == Model::M2 && self.may_stall && is_free && self.random.once_in(2) {
            self.draw_faulty_cluster();
        } else {
            self.draw_members();
        }
        self.scenario.clocks =
            (0..self.scenario.size()).map(|_| clocks::draw_good(&mut self.random)).collect();
        self.scenario.network.begin_ms = self.scenario.membership.changes[0].at_ms;
        self.draw_absences();
        for epoch in 0..self.scenario.membership.changes.len() as u64 {
            if self.family.crashes.draw(&mut self.random, 2) {
                self.draw_crashes(epoch);
            }
            if self.family.partitions.draw(&mut self.random, 2) {
                self.draw_cuts(epoch);
            }
            if self.family.restores.draw(&mut self.random, 2) {
                self.draw_restore(epoch);
            }
            if self.family.rollbacks.draw(&mut self.random, 12) {
                let harm = Harm::Rollback { offset: self.pick(&[-2, -1, -1, 0, 0, 1]) };
                self.aim(epoch, Moment::Final, 600, harm);
            }
        }
        self.scenario.mishaps.sort_by_key(|mishap| mishap.at_ms);
        self.scenario
    }

    fn draw_members(&mut self) {
        for _ in 0..ATTEMPTS {
            self.draw_committees();
            if self.scenario.model == Model::Honest || self.draw_cast() {
                break;
            }
        }
    }

    /// Plans two changes. The first removes a validator, which leaves a third of all validators in one entirely faulty
    /// cluster. M2 allows this, but M1 does not. The second change rotates a key.
    fn draw_faulty_cluster(&mut self) {
        self.scenario.shape = vec![2, 2, 2, 1];
        let mut smaller = Roster::of_shape(&self.scenario.shape);
        smaller.clusters[2][self.random.index(2)] = None;
        let mut rotated = smaller.clone();
        rotated.clusters[self.random.index(2)]
            .iter_mut()
            .flatten()
            .take(1)
            .for_each(|seat| seat.rotations += 1);
        let at_ms = self.random.below(100..700);
        self.scenario.membership.changes =
            [smaller, rotated].map(|roster| PlannedChange { at_ms, roster }).into();
        let casting = self.pick(self.family.castings.as_deref().unwrap_or(&Casting::ALL));
        self.scenario.cast = (0..2).map(|node| Role { node, casting, begin_ms: 0 }).collect();
    }

    fn draw_committees(&mut self) {
        let shape = if self.random.once_in(2) { &[4] } else { self.pick(&SHAPES) };
        self.scenario.shape = self.family.shape.clone().unwrap_or_else(|| shape.to_vec());
        self.scenario.membership = Membership { retires: self.random.once_in(2), ..Membership::default() };
        let mut roster = Roster::of_shape(&self.scenario.shape);
        let mut at_ms = 100;
        for _ in 0..self.pick(&[1, 1, 2, 2, 3, 4]) {
            let size = self.scenario.size();
            roster = roster.draw_next(size, &mut self.random);
            at_ms += self.random.below(0..600);
            self.scenario.membership.newcomers +=
                roster.seats().filter(|(_, seat)| seat.node >= size).count();
            self.scenario.membership.changes.push(PlannedChange { at_ms, roster: roster.clone() });
        }
    }

    /// Makes some nodes faulty without exceeding any committee's fault bounds. Returns whether any node became faulty.
    fn draw_cast(&mut self) -> bool {
        let choice = self.family.castings.as_deref().unwrap_or(&Casting::ALL);
        let shared = self.random.once_in(2).then(|| self.pick(choice));
        let most = self.family.liars.unwrap_or_else(|| self.pick(&[1, usize::MAX, usize::MAX]));
        let begin_ms = self.random.below(0..self.scenario.membership.changes[0].at_ms);
        // Start with the members of the first two committees, because only they are certain to take part in the run.
        let early = self.scenario.rosters()[..2].iter().fold(0, |set, roster| set | roster.nodes());
        let nodes: Vec<usize> = (0..self.scenario.size()).collect();
        let (early, late) = nodes.split_at(early.count_ones() as usize);
        for group in [early, late] {
            for node in some_of(group, group.len(), &mut self.random) {
                let casting = shared.unwrap_or_else(|| self.pick(choice));
                if self.scenario.cast.len() < most {
                    self.attempt(|draft| draft.scenario.cast.push(Role { node, casting, begin_ms }));
                }
            }
            if self.scenario.cast.is_empty() {
                return false;
            }
        }
        true
    }

    /// May pick one node that never starts, and one that is down for a while early in the run. The second node may miss
    /// boundaries or, if it is a newcomer, join late.
    fn draw_absences(&mut self) {
        if self.family.crashes.draw(&mut self.random, 4) {
            let dead = 1 << self.node() & !self.scenario.liars();
            self.attempt(|draft| draft.scenario.membership.dead = dead);
        }
        if self.family.crashes.draw(&mut self.random, 3) {
            let node = self.node();
            let at_ms = self.random.below(0..500);
            let down_ms = self.random.below(500..4_000);
            self.scenario.mishaps.push(Mishap { at_ms, node, trouble: Trouble::Killed, down_ms });
        }
    }

    fn draw_crashes(&mut self, epoch: u64) {
        let size = self.scenario.size();
        let count = self.pick(&[1, 1, 2, size]);
        for node in some_of(&(0..size).collect::<Vec<_>>(), count, &mut self.random) {
            let moment =
                if self.random.once_in(3) { self.moment() } else { Moment::Step(self.pick(&Step::ALL)) };
            let trouble = self.pick(&[Trouble::Killed, Trouble::PowerLost]);
            let down_ms = self.up_to(1_200);
            self.aim(epoch, moment, 800, Harm::Node { node, trouble, down_ms });
        }
    }

    fn draw_cuts(&mut self, epoch: u64) {
        let all = u64::MAX >> (64 - self.scenario.size());
        for _ in 0..self.random.below(1..3) {
            let side = self.random.draw() & all;
            let rest = all & !side;
            // Favour partitions in which one side receives no messages at all. If the nodes on that side receive the
            // proposal but miss the votes, they vote to nullify a view that the other nodes finalize.
            let (from, to) = self.pick(&[(all, side), (all, side), (side, all), (side, rest)]);
            let moment = self.moment();
            let lasts_ms = self.random.below(400..1_500);
            self.aim(epoch, moment, 1_200, Harm::Cut { from, to, lasts_ms });
        }
    }

    /// Copies a node's files early in the run, and restores them close to an epoch boundary.
    fn draw_restore(&mut self, epoch: u64) {
        let node = self.node();
        let down_ms = self.up_to(300);
        let trouble = self.pick(&[
            Trouble::Restored,
            Trouble::Restored,
            Trouble::RestoredElsewhere,
            Trouble::VotesRestored,
            Trouble::BlocksRestored,
            Trouble::BitFlips,
        ]);
        let moment = self.pick(&[Moment::Ready, Moment::Proposed, Moment::Final, Moment::Final]);
        let at_ms = self.random.below(50..self.scenario.membership.changes[epoch as usize].at_ms);
        self.attempt(|draft| {
            draft.scenario.mishaps.push(Mishap { at_ms, node, trouble: Trouble::CopiedAtRest, down_ms: 5 });
            draft.aim(epoch, moment, 1_000, Harm::Node { node, trouble, down_ms });
        });
    }

    /// Applies `change` to the scenario. Reverts the change unless every committee stays within the fault model and at
    /// least one boundary is still certain to be reached.
    fn attempt(&mut self, change: impl FnOnce(&mut Self)) {
        let before = self.scenario.clone();
        change(self);
        let scenario = &self.scenario;
        let is_within = |roster: &Roster| match scenario.model {
            Model::M2 => roster.arithmetic().is_m2(scenario.liars()),
            _ => roster.arithmetic().is_m1(scenario.liars()),
        };
        let is_live = if self.may_stall { scenario.live_epochs() > 0 } else { scenario.must_progress() };
        if !(is_live && scenario.due_changes() > 0 && scenario.rosters().iter().all(is_within)) {
            self.scenario = before;
        }
    }

    fn aim(&mut self, epoch: u64, moment: Moment, within_ms: u64, harm: Harm) {
        let delay_ms = self.up_to(within_ms);
        self.scenario.membership.faults.push(BoundaryFault { epoch, moment, delay_ms, harm });
    }

    /// Draws a random duration. Short durations are favoured, so that events often fall within the few message delays
    /// that it takes to cross an epoch boundary.
    fn up_to(&mut self, most_ms: u64) -> u64 {
        let most_ms = self.pick(&[2, 40, most_ms]);
        self.random.below(0..most_ms)
    }

    fn moment(&mut self) -> Moment {
        self.pick(&[Moment::Ready, Moment::Proposed, Moment::Proposed, Moment::Final])
    }

    fn node(&mut self) -> usize {
        self.random.index(self.scenario.size())
    }

    fn pick<T: Copy>(&mut self, from: &[T]) -> T {
        from[self.random.index(from.len())]
    }
}
