//! The simulated network. Depending on the scenario, it drops, delays and duplicates messages, and creates partitions.

use serde::{Deserialize, Serialize};

use crate::random::Random;

/// The distribution of message delays.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Delay {
    pub least_ms: u64,
    /// The maximum delay of a message that is not slow.
    pub usual_ms: u64,
    /// The share of slow messages, per mille.
    pub slow_permille: u64,
    /// The longest delay of a slow message.
    pub most_ms: u64,
}

impl Delay {
    fn draw(&self, random: &mut Random) -> u64 {
        let longest = match random.below(0..1_000) < self.slow_permille {
            true => self.most_ms,
            false => self.usual_ms,
        };
        random.below(self.least_ms..longest.max(self.least_ms) + 1)
    }
}

/// Drops all messages from one set of nodes to another for a while.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Cut {
    /// The senders, one bit per node.
    pub from: u64,
    /// The receivers, one bit per node.
    pub to: u64,
    pub begin_ms: u64,
    pub end_ms: u64,
}

/// The network faults planned for a scenario.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct NetworkPlan {
    /// The share of messages lost during the faulty phase, per mille.
    pub loss_permille: u64,
    /// The share of messages that arrive twice, per mille. Applies in all phases.
    pub duplicate_permille: u64,
    /// The message delay during the faulty phase.
    pub bad: Delay,
    /// The delay that applies before and after the faulty phase.
    pub calm: Delay,
    /// The start of the faulty phase. The phase ends at the same time as all other faults of the scenario.
    pub begin_ms: u64,
    /// The planned network partitions. All of them heal by the end of the faulty phase.
    pub cuts: Vec<Cut>,
}

/// The outcome of sending one message, including when each copy of it arrives.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Fate {
    Arrives(u64),
    ArrivesTwice(u64, u64),
    Lost,
    /// Dropped because of a network partition.
    Cut,
}
pub(super) struct Network {
    plan: NetworkPlan,
    heal_ms: u64,
    random: Random,
}

impl Network {
    pub(super) fn new(plan: NetworkPlan, heal_ms: u64, random: Random) -> Self {
        Self { plan, heal_ms, random }
    }

    /// Decides at random what happens to a message sent now.
    pub(super) fn fate(&mut self, now_ms: u64, from: usize, to: usize) -> Fate {
        let is_bad = (self.plan.begin_ms..self.heal_ms).contains(&now_ms);
        if is_bad && self.is_cut(now_ms, from, to) {
            return Fate::Cut;
        }
        if is_bad && self.random.below(0..1_000) < self.plan.loss_permille {
            return Fate::Lost;
        }
        let delay = if is_bad { self.plan.bad } else { self.plan.calm };
        let first = now_ms + delay.draw(&mut self.random);
        if self.random.below(0..1_000) < self.plan.duplicate_permille {
            return Fate::ArrivesTwice(first, now_ms + delay.draw(&mut self.random));
        }
        Fate::Arrives(first)
    }

    pub(super) fn cut(&mut self, cut: Cut) {
        self.plan.cuts.push(cut);
    }

    /// Identifies the set of the cuts that are in force.
    pub(super) fn cuts_at(&self, now_ms: u64) -> u64 {
        let is_bad = (self.plan.begin_ms..self.heal_ms).contains(&now_ms);
        let cuts =
            (0..).zip(&self.plan.cuts).filter(|(_, it)| is_bad && (it.begin_ms..it.end_ms).contains(&now_ms));
        cuts.fold(0, |set, (index, _)| set ^ 1u64.rotate_left(index))
    }

    /// Whether a cut is between two nodes, in either direction.
    pub(super) fn parts(&self, now_ms: u64, one: usize, other: usize) -> bool {
        self.cuts_at(now_ms) != 0 && (self.is_cut(now_ms, one, other) || self.is_cut(now_ms, other, one))
    }

    fn is_cut(&self, now_ms: u64, from: usize, to: usize) -> bool {
        let separates = |cut: &Cut| {
            (cut.begin_ms..cut.end_ms).contains(&now_ms) && cut.from >> from & 1 == 1 && cut.to >> to & 1 == 1
        };
        self.plan.cuts.iter().any(separates)
    }
}
