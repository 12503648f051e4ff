//! Aggregates the results of many scenarios.

/// Statistics collected from one or more scenarios.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Counts {
    pub delivered: u64,
    /// The number of messages dropped because the sender and the recipient were in different groups.
    pub withheld: u64,
    /// The number of heights at which a block became final.
    pub blocks: u64,
    /// The number of commits before the partitions healed, summed over all processes.
    pub early_commits: u64,
}

impl std::ops::AddAssign for Counts {
    fn add_assign(&mut self, other: Self) {
        self.delivered += other.delivered;
        self.withheld += other.withheld;
        self.blocks += other.blocks;
        self.early_commits += other.early_commits;
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Report {
    pub scenarios: u64,
    pub violations: u64,
    /// The lowest-numbered scenario that had a violation, and a description of the violation.
    pub first_violation: Option<(u64, String)>,
    /// Totals over the scenarios that had no violation.
    pub counts: Counts,
}

impl Report {
    pub(crate) fn add(&mut self, number: u64, outcome: Result<Counts, String>) {
        self.scenarios += 1;
        match outcome {
            Ok(counts) => self.counts += counts,
            Err(reason) => {
                self.violations += 1;
                self.keep_first(Some((number, reason)));
            }
        }
    }

    pub(crate) fn merge(&mut self, other: Self) {
        self.scenarios += other.scenarios;
        self.violations += other.violations;
        self.counts += other.counts;
        self.keep_first(other.first_violation);
    }

    fn keep_first(&mut self, violation: Option<(u64, String)>) {
        let first = self.first_violation.take().into_iter().chain(violation);
        self.first_violation = first.min_by_key(|(number, _)| *number);
    }
}

impl std::fmt::Display for Report {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let Counts { delivered, withheld, blocks, early_commits } = self.counts;
        writeln!(f, "{} of {} scenarios", self.scenarios, super::SCENARIOS)?;
        writeln!(f, "{blocks} final blocks, {early_commits} commits before the partitions healed")?;
        writeln!(f, "{delivered} messages delivered, {withheld} dropped by partitions")?;
        write!(f, "{} violations", self.violations)?;
        match &self.first_violation {
            Some((number, reason)) => write!(f, "; the first is in scenario {number}: {reason}"),
            None => Ok(()),
        }
    }
}
