//! Totals and distributions over many simulation runs.

use std::collections::BTreeMap;
use std::fmt;

use super::family::Family;
use super::outcome::{LEAST_BLOCKS, Outcome};
use super::scenario::Scenario;
use super::shrink::{Shrunk, shrink};

/// The maximum length of [`Summary::not_run`].
const NAMED: usize = 20;
/// How many failing seeds are shrunk. One bug usually makes many seeds fail, and a few of them are enough to explain
/// it.
const SHRUNK: usize = 3;

/// Totals and distributions over many runs, in plain maps that serialize to any format.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Summary {
    /// Totals, keyed by strings of the form `"group: name"`.
    pub sums: BTreeMap<String, u64>,
    /// Histograms, keyed by the name of the measurement.
    pub distributions: BTreeMap<String, BTreeMap<u64, u64>>,
    /// The violation message of each failing seed.
    pub violations: BTreeMap<u64, String>,
    /// Examples of seeds whose runs committed too few blocks to count as a meaningful test.
    pub not_run: Vec<u64>,
    /// The largest number of views that any run needed to resume progress after the faults ended, paired with that
    /// run's seed.
    pub slowest: (u64, u64),
}

impl Summary {
    pub fn add(&mut self, scenario: &Scenario, outcome: &Outcome) {
        self.sum("seeds", 1);
        self.sum(&format!("shape: {}", shape_name(&scenario.shape)), 1);
        self.sum(&format!("model: {}", scenario.model.name()), 1);
        if let Some(drill) = scenario.drill {
            self.sum(&format!("drill: {}", drill.name()), 1);
        }
        if scenario.has_changes() {
            self.sum("seeds with a boundary", outcome.has_boundary().into());
        }
        if scenario.limits.is_some() {
            self.sum(
                if scenario.situation().is_some() { "situations" } else { "seeds with limited links" },
                1,
            );
        }
        outcome.readings.iter().for_each(|(name, value)| self.observe(name, *value));
        self.sum("events", outcome.events);
        self.sum("virtual ms", outcome.virtual_ms);
        self.sum("blocks", outcome.blocks);
        for (name, count) in &outcome.counters {
            self.sum(name, *count);
        }
        for ((character, act), count) in &outcome.acts {
            self.sum(&format!("act: {character}: {act}"), *count);
        }
        self.observe("blocks per seed", outcome.blocks);
        if !outcome.was_run() && outcome.violation.is_none() {
            self.sum("not run", 1);
            self.not_run.push(outcome.seed);
            self.not_run.truncate(NAMED);
        }
        if outcome.must_progress {
            self.sum("liveness: demanded", 1);
            if let (Some(views), Some(waited_ms)) = (outcome.views_to_progress, outcome.progress_ms) {
                self.observe("views until progress", views);
                self.slowest = self.slowest.max((views, outcome.seed));
                self.observe("ms to progress", waited_ms / 10 * 10);
            }
        }
        if let Some(turns) = outcome.turns_of_flood {
            self.observe("turns of a flood before another call", turns);
        }
        if outcome.has_forked {
            self.sum("beyond: forked seeds", 1);
        }
        if outcome.halted > 0 {
            self.sum("beyond: seeds with a halted node", 1);
        }
        if let Some(violation) = &outcome.violation {
            self.violations.insert(outcome.seed, format!("{} ms: {}", violation.at_ms, violation.text));
        }
    }

    pub fn merge(&mut self, other: Self) {
        for (name, count) in other.sums {
            self.sum(&name, count);
        }
        for (name, values) in other.distributions {
            let own = self.distributions.entry(name).or_default();
            for (value, count) in values {
                *own.entry(value).or_default() += count;
            }
        }
        self.violations.extend(other.violations);
        self.slowest = self.slowest.max(other.slowest);
        self.not_run.extend(other.not_run);
        self.not_run.truncate(NAMED);
    }

    /// Shrinks the scenarios of the first few failing seeds. `family` must be the family that generated those
    /// scenarios.
    pub fn shrink(&self, family: &Family) -> impl Iterator<Item = Shrunk> {
        let first = self.violations.keys().take(SHRUNK);
        first.filter_map(|seed| shrink(&Scenario::draw(*seed, family)))
    }

    /// Returns the total with the given name, or 0 if there is none.
    pub fn get(&self, name: &str) -> u64 {
        self.sums.get(name).copied().unwrap_or(0)
    }

    fn sum(&mut self, name: &str, count: u64) {
        match self.sums.get_mut(name) {
            Some(sum) => *sum += count,
            None => _ = self.sums.insert(name.to_owned(), count),
        }
    }

    fn observe(&mut self, name: &str, value: u64) {
        *self.distributions.entry(name.to_owned()).or_default().entry(value).or_default() += 1;
    }
}

/// Formats a shape as `4x4`, or as `4+3+5` if the clusters differ in size.
pub fn shape_name(shape: &[usize]) -> String {
    match shape {
        [first, rest @ ..] if rest.iter().all(|size| size == first) => format!("{}x{first}", shape.len()),
        _ => shape.iter().map(usize::to_string).collect::<Vec<_>>().join("+"),
    }
}

/// Returns a quantile of a histogram: the smallest value such that at least `permille`/1,000 of the samples are at or
/// below it.
fn quantile(values: &BTreeMap<u64, u64>, permille: u64) -> u64 {
    let all: u64 = values.values().sum();
    let wanted = (all * permille).div_ceil(1_000).max(1);
    let mut seen = 0;
    for (value, count) in values {
        seen += count;
        if seen >= wanted {
            return *value;
        }
    }
    0
}

impl fmt::Display for Summary {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let flag = if self.sums.contains_key("seeds with a boundary") { " --changes" } else { "" };
        let flag = if self.get("situations") > 0 { " --situations" } else { flag };
        let links = if self.get("seeds with limited links") > 0 { " --with links" } else { "" };
        for (seed, text) in &self.violations {
            writeln!(f, "VIOLATION in seed {seed} at {text}\n  replay: sim replay {seed}{flag}{links}")?;
        }
        writeln!(f, "violations: {}", self.violations.len())?;
        writeln!(
            f,
            "not run (fewer than {LEAST_BLOCKS} blocks): {} {:?}",
            self.get("not run"),
            self.not_run
        )?;
        writeln!(f, "slowest: {} views to make progress, in seed {}", self.slowest.0, self.slowest.1)?;
        for (name, values) in &self.distributions {
            let all: u64 = values.values().sum();
            let total: u64 = values.iter().map(|(value, count)| value * count).sum();
            let [least, p50, p90, p99, most] = [0, 500, 900, 990, 1_000].map(|it| quantile(values, it));
            let mean = total / all.max(1);
            writeln!(
                f,
                "{name}: min {least}, p50 {p50}, mean {mean}, p90 {p90}, p99 {p99}, max {most} ({all} seeds)"
            )?;
        }
        for (name, sum) in &self.sums {
            writeln!(f, "{name}: {sum}")?;
        }
        Ok(())
    }
}
