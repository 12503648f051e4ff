//! Enumerates the scenarios. Each specifies which validator runs twice, and which processes can communicate in each
//! view.

/// The number of processes: one per validator, plus a second one for the twin.
pub(crate) const PROCESSES: usize = 5;
pub(crate) const VALIDATORS: usize = 4;
/// The number of views in which the network is partitioned. Each validator leads one of these views.
pub(crate) const ROUNDS: u64 = 4;
/// The number of bits that encode a split of five processes into at most two groups.
const GROUP_BITS: u32 = 4;
/// The number of scenarios: every split in every view, for every position of the twin.
pub const SCENARIOS: u64 = VALIDATORS as u64 * (1 << (GROUP_BITS * ROUNDS as u32));
/// This multiplier is odd and [`SCENARIOS`] is a power of two, so multiplying by it permutes the scenario numbers.
const SHUFFLE: u64 = 0x9e37_79b9_7f4a_7c15;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Scenario {
    /// The validator that runs as two processes. Validator `n` leads view `n + 1`.
    pub(crate) twin: usize,
    rounds: u64,
}

impl Scenario {
    /// Returns scenario `number`, modulo [`SCENARIOS`]. Successive numbers give very different scenarios, so any range
    /// is a fair sample.
    pub(crate) fn new(number: u64) -> Self {
        let shuffled = number.wrapping_mul(SHUFFLE) % SCENARIOS;
        let rounds = shuffled >> 2;
        let twin = shuffled & 3;
        Self { twin: usize::try_from(twin).expect("invariant: the index is below 4"), rounds }
    }

    /// The validator that a process runs as. Process `n` runs as validator `n`, except for the last process, which is
    /// the twin's second instance.
    pub(crate) fn validator(&self, process: usize) -> usize {
        if process < VALIDATORS { process } else { self.twin }
    }

    pub(crate) fn is_twin(&self, process: usize) -> bool {
        self.validator(process) == self.twin
    }

    /// Whether two processes can communicate in a view. Always true after the last partitioned view.
    pub(crate) fn are_joined(&self, view: u64, one: usize, other: usize) -> bool {
        self.side(view, one) == self.side(view, other)
    }

    /// Whether a process is separated from process 0.
    fn side(&self, view: u64, process: usize) -> bool {
        if view == 0 || view > ROUNDS || process == 0 {
            return false;
        }
        let bit = (view - 1) * u64::from(GROUP_BITS) + process as u64 - 1;
        self.rounds >> bit & 1 == 1
    }
}

impl std::fmt::Display for Scenario {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "validator {} runs twice (processes {} and {VALIDATORS})", self.twin, self.twin)?;
        for view in 1..=ROUNDS {
            let group = |side: bool| {
                let members = (0..PROCESSES).filter(|process| self.side(view, *process) == side);
                members.map(|process| process.to_string()).collect::<String>()
            };
            write!(f, ", view {view}: {}|{}", group(false), group(true))?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::BTreeSet;

    #[test]
    fn every_scenario_occurs_once() {
        let seen: BTreeSet<(usize, u64)> =
            (0..SCENARIOS).map(Scenario::new).map(|it| (it.twin, it.rounds)).collect();
        assert_eq!((seen.len() as u64, SCENARIOS), (SCENARIOS, 4 * 16u64.pow(4)));
    }

    #[test]
    fn there_are_at_most_two_groups_and_none_after_the_last_round() {
        for number in 0..1_000 {
            let scenario = Scenario::new(number);
            for view in 1..=ROUNDS + 2 {
                let joined = |process| scenario.are_joined(view, 1, process);
                let (here, there): (Vec<usize>, Vec<usize>) = (0..PROCESSES).partition(|it| joined(*it));
                assert!(there.iter().all(|one| scenario.are_joined(view, *one, there[0])));
                assert!(view <= ROUNDS || here.len() == PROCESSES);
            }
        }
    }
}
