//! Shrinks a scenario that violates an invariant: removes each part of its plan in turn, and keeps the
//! removal if the same invariant is still violated.

use std::fmt;
use std::ops::Range;

use super::imports::Import;
use super::limits::Manner;
use super::outcome::Violation;
use super::record::{Verbosity, stamp};
use super::scenario::{Load, Scenario};

/// The maximum number of runs spent on shrinking one scenario.
const RUNS: u64 = 1_000;
/// How many other seeds are tried with each smaller plan. Any change to the plan also changes the run's random choices,
/// and the violation may depend on those choices.
const OTHER_SEEDS: u64 = 3;

/// Accessors for shortening one of a scenario's lists: the first returns its length, the second removes a range of
/// items.
type List = (fn(&Scenario) -> usize, fn(&mut Scenario, Range<usize>));

/// The lists to shorten. The lists that most affect the network's size come first, because small networks run faster.
const LISTS: [List; 12] = [
    (|it| it.membership.changes.len(), |it, range| it.membership.changes.truncate(range.start.max(1))),
    (|it| it.membership.faults.len(), |it, range| drop(it.membership.faults.drain(range))),
    (|it| it.shape.len(), Scenario::remove_clusters),
    (Scenario::size, Scenario::remove_nodes),
    (|it| it.mishaps.len(), |it, range| drop(it.mishaps.drain(range))),
    (|it| it.network.cuts.len(), |it, range| drop(it.network.cuts.drain(range))),
    (
        |it| it.processor_faults().count(),
        |it, range| it.external.iter_mut().for_each(|external| drop(external.faults.drain(range.clone()))),
    ),
    (|it| it.clients.len(), |it, range| drop(it.clients.drain(range))),
    (
        |it| it.imports().len(),
        |it, range| it.limits.iter_mut().for_each(|limits| drop(limits.imports.drain(range.clone()))),
    ),
    (Scenario::size, |it, range| {
        let nodes = it.limits.iter_mut().flat_map(|limits| &mut limits.nodes[range.clone()]);
        nodes.for_each(|node| node.manner = Manner::Honest);
    }),
    (|it| it.cast.len(), |it, range| drop(it.cast.drain(range))),
    (Scenario::size, |it, range| it.clocks[range].fill_with(Default::default)),
];

/// The getter and setter of a scenario parameter that shrinking can lower.
type Number = (fn(&Scenario) -> u64, fn(&mut Scenario, u64));

const NUMBERS: [Number; 2] =
    [(|it| it.heal_ms, Scenario::heal_by), (|it| it.load.batches, |it, batches| it.load.batches = batches)];

/// Each function replaces one part of a scenario with its simplest form.
const SIMPLER: [fn(&mut Scenario); 14] = [
    |it| it.network.loss_permille = 0,
    |it| it.network.duplicate_permille = 0,
    |it| it.network.bad = it.network.calm,
    |it| it.slowness.slow_permille = 0,
    |it| it.flood = None,
    |it| (it.external, it.timing.processor_ms) = (None, 0),
    |it| it.message_us = 0,
    |it| it.timing.linger_ms = None,
    |it| it.load = Load { reach_permille: 1_000, is_gossiped: true, ..it.load },
    |it| it.limits = None,
    |it| imports(it).for_each(|import| import.again = None),
    |it| imports(it).for_each(|import| import.is_chained = false),
    |it| imports(it).for_each(|import| import.small = 0),
    |it| imports(it).for_each(|import| import.rounds = import.rounds.div_ceil(2)),
];

fn imports(scenario: &mut Scenario) -> impl Iterator<Item = &mut Import> {
    scenario.limits.iter_mut().flat_map(|limits| &mut limits.imports)
}

/// The smallest failing scenario found within the allowed number of runs.
#[derive(Clone, Debug)]
pub struct Shrunk {
    /// The seed of the scenario that was shrunk.
    pub seed: u64,
    pub scenario: Scenario,
    pub violation: Violation,
    /// The number of simulation runs used to shrink the scenario.
    pub runs: u64,
}

/// Shrinks a scenario on the calling thread. Returns `None` if the scenario causes no violation, or is a situation,
/// whose capacity would no longer be true.
pub fn shrink(scenario: &Scenario) -> Option<Shrunk> {
    if scenario.situation().is_some() {
        return None;
    }
    let violation = super::run(scenario, Verbosity::Figures).violation?;
    let mut shrunk = Shrunk { seed: scenario.seed, scenario: scenario.clone(), violation, runs: 1 };
    loop {
        let before = shrunk.scenario.clone();
        shrunk.try_all();
        if shrunk.scenario == before {
            return Some(shrunk);
        }
    }
}

impl Shrunk {
    fn try_all(&mut self) {
        // Events scheduled after the violation cannot have caused it.
        let end_ms = self.violation.at_ms + 1;
        self.try_without(|scenario| scenario.heal_by(end_ms));
        LISTS.into_iter().for_each(|list| self.shorten(list));
        SIMPLER.into_iter().for_each(|simplify| _ = self.try_without(simplify));
        NUMBERS.into_iter().for_each(|number| self.lower(number));
    }

    /// Tries to remove the whole list, then each half, each quarter, and so on down to single items.
    fn shorten(&mut self, (len, remove): List) {
        let mut count = len(&self.scenario);
        while count > 0 {
            let mut from = 0;
            while from < len(&self.scenario) {
                let range = from..len(&self.scenario).min(from + count);
                if !self.try_without(|scenario| remove(scenario, range.clone())) {
                    from += count;
                }
            }
            count /= 2;
        }
    }

    /// Shrinks a number by repeated subtraction. The step size starts at the full value and is halved after each failed
    /// attempt, until it is at most 1/16 of the value.
    fn lower(&mut self, (get, set): Number) {
        let mut step = get(&self.scenario);
        while step > get(&self.scenario) / 16 {
            let less = get(&self.scenario).checked_sub(step);
            if !less.is_some_and(|less| self.try_without(|scenario| set(scenario, less))) {
                step /= 2;
            }
        }
    }

    /// Applies `remove`, and keeps the result if it still violates the same invariant. Returns whether the result was
    /// kept.
    fn try_without(&mut self, remove: impl Fn(&mut Scenario)) -> bool {
        let mut smaller = self.scenario.clone();
        remove(&mut smaller);
        if smaller == self.scenario || smaller.check().is_err() {
            return false;
        }
        for seed in [self.scenario.seed].into_iter().chain(0..OTHER_SEEDS) {
            if self.runs == RUNS {
                return false;
            }
            self.runs += 1;
            smaller.seed = seed;
            let violation = super::run(&smaller, Verbosity::Figures).violation;
            if let Some(violation) = violation.filter(|it| it.kind() == self.violation.kind()) {
                (self.scenario, self.violation) = (smaller, violation);
                return true;
            }
        }
        false
    }
}

impl fmt::Display for Shrunk {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { seed, scenario, violation, runs } = self;
        writeln!(f, "Seed {seed}, shrunk in {runs} runs:")?;
        write!(f, "{scenario}")?;
        writeln!(f, "{} VIOLATION: {}", stamp(violation.at_ms), violation.text)?;
        writeln!(f, "replay: sim replay '{}'", scenario.to_text())
    }
}
