//! The result of a simulation run.

use super::clients::Wait;
use super::record::{Acts, Counters};

/// A broken invariant.
#[derive(Clone, Debug)]
pub struct Violation {
    pub at_ms: u64,
    pub text: String,
}

impl Violation {
    /// Identifies the violated invariant. Returns the message with node names and numbers removed, because they differ
    /// from run to run.
    pub fn kind(&self) -> String {
        let words =
            self.text.split_whitespace().filter(|word| !word.contains(|it: char| it.is_ascii_digit()));
        words.collect::<Vec<_>>().join(" ")
    }
}

/// The result of a run. All times are virtual.
#[derive(Clone, Debug)]
pub struct Outcome {
    pub seed: u64,
    /// The first violation, which ends the run.
    pub violation: Option<Violation>,
    /// A hash over all events.
    pub trace: u64,
    /// The height of the chain that honest nodes committed.
    pub blocks: u64,
    pub virtual_ms: u64,
    pub events: u64,
    /// Whether honest nodes committed two conflicting histories. Within the fault bounds, this is a violation.
    pub has_forked: bool,
    /// How many honest nodes halted because they saw proof of a fork.
    pub halted: u64,
    /// Whether the scenario requires progress after the faults end.
    pub must_progress: bool,
    /// The number of views from the end of the faults to the first block that contains a late batch. A batch is late if
    /// it was submitted after the faults ended.
    pub views_to_progress: Option<u64>,
    /// Milliseconds from the end of the faults until any node commits a batch that was submitted after they ended.
    pub progress_ms: Option<u64>,
    /// The batches of the scenario's clients, in the order of the chain.
    pub waits: Vec<Wait>,
    /// How often a flood was served before the call that the oracle posted to the same queue.
    pub turns_of_flood: Option<u64>,
    /// When a node last committed a batch of an import.
    pub imported_ms: u64,
    /// What the oracle has measured in a situation.
    pub readings: Vec<(&'static str, u64)>,
    pub counters: Counters,
    pub acts: Acts,
    /// One line per event, if requested.
    pub story: Vec<String>,
}

/// The minimum number of blocks that a run must commit to count as a meaningful test. A run that crosses a boundary
/// always counts.
pub const LEAST_BLOCKS: u64 = 5;

impl Outcome {
    pub fn was_run(&self) -> bool {
        self.blocks >= LEAST_BLOCKS || self.has_boundary()
    }

    pub fn has_boundary(&self) -> bool {
        self.counters.contains_key("epochs begun")
    }
}
