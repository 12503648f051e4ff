//! Records a simulation: counters, a hash of the trace and, if requested, one line per event.

use std::collections::BTreeMap;

use super::mixing;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Verbosity {
    /// Counters only.
    Figures,
    /// Counters, and one line per event.
    Story,
}

/// Counters, keyed by name. Names have the form `"group: name"`, so that related counters sort together in reports.
pub type Counters = BTreeMap<&'static str, u64>;

/// How many times the faulty validators performed each action, keyed by character (the kind of faulty behaviour) and
/// action.
pub type Acts = BTreeMap<(&'static str, &'static str), u64>;

pub(super) struct Recorder {
    pub(super) counters: Counters,
    pub(super) acts: Acts,
    pub(super) trace: u64,
    pub(super) story: Option<Vec<String>>,
    pub(super) now_ms: u64,
}

impl Recorder {
    pub(super) fn new(seed: u64, verbosity: Verbosity) -> Self {
        let story = (verbosity == Verbosity::Story).then(Vec::new);
        Self { counters: Counters::new(), acts: Acts::new(), trace: mixing::mix(seed, 0), story, now_ms: 0 }
    }

    pub(super) fn count(&mut self, name: &'static str) {
        self.add(name, 1);
    }

    pub(super) fn add(&mut self, name: &'static str, times: u64) {
        *self.counters.entry(name).or_default() += times;
    }

    pub(super) fn act(&mut self, character: &'static str, act: &'static str) {
        *self.acts.entry((character, act)).or_default() += 1;
    }

    pub(super) fn trace(&mut self, numbers: [u64; 3]) {
        let now_ms = self.now_ms;
        self.trace = numbers.into_iter().fold(mixing::mix(self.trace, now_ms), mixing::mix);
    }

    /// Adds a line to the run's event log (`story`). Calls `line` only if the log is enabled.
    pub(super) fn tell(&mut self, line: impl FnOnce() -> String) {
        if let Some(story) = &mut self.story {
            story.push(format!("{} {}", stamp(self.now_ms), line()));
        }
    }
}

/// Formats the timestamp that begins a log line.
pub(super) fn stamp(at_ms: u64) -> String {
    format!("[{:>5}.{:03}s]", at_ms / 1_000, at_ms % 1_000)
}
