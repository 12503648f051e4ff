//! The plan shared by the faulty validators of a simulation: which half of the honest nodes sees which of two
//! histories. Each faulty validator derives the plan from the same random stream, so they need not communicate.

use std::collections::BTreeMap;

use ledger_types::ValidatorId;

use super::Stage;
use crate::random::Random;

/// The maximum number of random attempts to split the honest nodes into two halves that can both reach a quorum.
const ATTEMPTS: usize = 64;
/// The number of splits that are remembered.
const KEPT: usize = 64;

/// The honest nodes, split into two groups.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Halves([Vec<ValidatorId>; 2]);

impl Halves {
    /// The validators in the given half (0 or 1), in order.
    pub(super) fn half(&self, index: usize) -> &[ValidatorId] {
        &self.0[index & 1]
    }

    /// The index of the half that contains node `id`, or `None` if that node is faulty.
    pub(super) fn of(&self, id: ValidatorId) -> Option<usize> {
        self.0.iter().position(|half| half.contains(&id))
    }

    pub(super) fn swapped(self) -> Self {
        let Self([first, second]) = self;
        Self([second, first])
    }

    /// Whether each half forms a quorum together with all faulty validators.
    pub(super) fn can_both_decide(&self, stage: &Stage<'_>) -> bool {
        let quorum = stage.committee.quorum();
        self.0.iter().all(|half| quorum.is_met_by(half.iter().chain(stage.liars).copied()))
    }

    /// Whether each half, together with the faulty validators, can form a cluster certificate in `leader`'s cluster.
    fn can_both_open(&self, stage: &Stage<'_>, leader: ValidatorId) -> bool {
        let least = stage.committee.quorum().node_quorum(leader.cluster).unwrap_or(usize::MAX);
        let members = |half: &Vec<ValidatorId>| {
            half.iter().chain(stage.liars).filter(|id| id.cluster == leader.cluster).count()
        };
        self.0.iter().all(|half| members(half) >= least)
    }

    /// Scores a split. The score is 0 if either half cannot reach a quorum. Otherwise it is 1, plus 1 for each leader
    /// whose cluster can form a cluster certificate in both halves.
    fn worth(&self, stage: &Stage<'_>, leaders: &[ValidatorId]) -> usize {
        if !self.can_both_decide(stage) {
            return 0;
        }
        1 + leaders.iter().filter(|leader| self.can_both_open(stage, **leader)).count()
    }
}

/// The plan that the faulty validators share. It depends only on its seed.
#[derive(Clone, Debug)]
pub(super) struct Plot {
    seed: u64,
    known: BTreeMap<u64, Halves>,
}

impl Plot {
    /// Creates a plan. Plans created from clones of the same stream are identical.
    pub(super) fn new(stream: &Random) -> Self {
        Self { seed: stream.clone().draw(), known: BTreeMap::new() }
    }

    /// The random stream that all faulty validators share for `turn`, which is the number of a view or of a time
    /// interval.
    pub(super) fn stream(&self, turn: u64) -> Random {
        Random::new(self.seed ^ turn.wrapping_mul(0x9e37_79b9_7f4a_7c15))
    }

    /// Splits the network into two halves for a view. The split may be even, uneven or along cluster boundaries. If
    /// possible, it is chosen so that each half, together with the faulty validators, can certify a block proposed by
    /// the view's leader.
    pub(super) fn halves_of_view(&mut self, stage: &Stage<'_>, view: u64) -> Halves {
        let leader = stage.committee.leader(view);
        self.halves(stage, view, &[leader])
    }

    /// The halves for the time interval numbered `turn`. They are chosen so that, for as many faulty leaders as
    /// possible, both halves can form a cluster certificate in the leader's cluster.
    pub(super) fn halves_of_turn(&mut self, stage: &Stage<'_>, turn: u64) -> Halves {
        self.halves(stage, turn, stage.liars)
    }

    fn halves(&mut self, stage: &Stage<'_>, turn: u64, leaders: &[ValidatorId]) -> Halves {
        if let Some(halves) = self.known.get(&turn) {
            return halves.clone();
        }
        let mut stream = self.stream(turn);
        let honest = stage.honest();
        let mut best = part(&honest, &mut stream);
        let mut worth = best.worth(stage, leaders);
        // Both halves can reach a quorum only if there are enough nodes for two quorums, counting each faulty validator
        // twice.
        let is_possible = honest.len() + 2 * stage.liars.len() >= 2 * stage.committee.quorum().flat_quorum();
        for _ in 0..if is_possible { ATTEMPTS } else { 0 } {
            if worth > leaders.len() {
                break;
            }
            let other = part(&honest, &mut stream);
            let other_worth = other.worth(stage, leaders);
            if other_worth > worth {
                (best, worth) = (other, other_worth);
            }
        }
        // Evict the entry with the lowest turn number. Turns come roughly in order, so that entry is the least likely
        // to be needed again.
        if self.known.len() >= KEPT {
            self.known.pop_first();
        }
        self.known.insert(turn, best.clone());
        best
    }
}

fn part(honest: &[ValidatorId], stream: &mut Random) -> Halves {
    let style = stream.below(0..4);
    let share = stream.below(1..8);
    let order = stream.draw();
    let mut halves = Halves::default();
    for id in honest {
        let is_second = match style {
            // Split along cluster boundaries.
            0 => order >> (id.cluster % 64) & 1 == 1,
            // One half gets between 1/8 and 7/8 of the nodes, on average.
            1 => stream.below(0..8) < share,
            _ => stream.once_in(2),
        };
        halves.0[usize::from(is_second)].push(*id);
    }
    halves
}
