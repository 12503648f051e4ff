//! Assigns batches to the side queues of external families, and keeps the figures of each family.

use std::collections::BTreeMap;
use std::sync::Arc;

use ledger_types::{Batch, BatchId};

use super::room::PoolQueue;

/// The pool keeps this many characters of a failure's cause, which may contain a processor's text.
const CAUSE_CHARS: usize = 300;

/// What a block's settings say about the families that need a processor.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct QueuedFamilies {
    /// The versions of each family that may run. A paused family has none.
    pub versions: BTreeMap<String, Vec<String>>,
    /// How long a leader waits for its processors on one batch.
    pub processor_ms: u64,
}

/// A batch that this node left out of its block, because a processor gave no verdict.
#[derive(Clone, Copy, Debug)]
pub struct FailedBatch<'a> {
    pub batch: BatchId,
    /// The family of that processor.
    pub family: &'a str,
    /// What clients and operators are told, in whole sentences without the last full stop.
    pub cause: &'a str,
    pub lost_ms: u64,
}

/// How an external family fares in this node's pool. A batch that mixes families counts for each of them.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct FamilyFigures {
    pub name: String,
    /// The batches in the pool.
    pub waiting: usize,
    /// The batches dropped since the family was enabled or the node started.
    pub dropped: u64,
    /// Until when this node leaves the family's own queue alone.
    pub resting_until_ms: Option<u64>,
    pub last_failure: Option<FamilyFailure>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FamilyFailure {
    pub at_ms: u64,
    pub batch: BatchId,
    pub cause: Arc<str>,
}

struct FamilyState {
    queue: PoolQueue,
    /// The versions that may run, and whether this node has a processor for each.
    versions: BTreeMap<String, bool>,
    figures: FamilyFigures,
}

/// The processors that a batch needs.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Demand {
    pub(super) queue: PoolQueue,
    families: Vec<String>,
    /// The index of the first transaction for which this node has none.
    pub(super) unserved: Option<usize>,
}

#[derive(Default)]
pub(super) struct Families {
    pub(super) settings: QueuedFamilies,
    states: BTreeMap<String, FamilyState>,
    /// How many queues have been opened.
    opened: u64,
}

impl Families {
    /// Returns whether anything has changed.
    pub(super) fn set(&mut self, settings: &QueuedFamilies) -> bool {
        if self.settings == *settings {
            return false;
        }
        self.settings.clone_from(settings);
        self.states.retain(|name, _| settings.versions.contains_key(name));
        for (name, versions) in &settings.versions {
            let state = self.states.entry(name.clone()).or_insert_with(|| {
                self.opened += 1;
                let figures = FamilyFigures { name: name.clone(), ..FamilyFigures::default() };
                FamilyState { queue: PoolQueue::Family(self.opened), versions: BTreeMap::new(), figures }
            });
            let is_served = |version| state.versions.get(version) == Some(&true);
            state.versions = versions.iter().map(|version| (version.clone(), is_served(version))).collect();
        }
        true
    }

    /// Returns whether this is news.
    pub(super) fn set_served(&mut self, family: &str, version: &str, is_served: bool) -> bool {
        let known = self.states.get_mut(family).and_then(|state| state.versions.get_mut(version));
        known.is_some_and(|known| std::mem::replace(known, is_served) != is_served)
    }

    /// Whether a queue is not that of a family that is gone.
    pub(super) fn is_open(&self, queue: PoolQueue) -> bool {
        !matches!(queue, PoolQueue::Family(_)) || self.states.values().any(|state| state.queue == queue)
    }

    /// `None` if the batch is decided without a processor.
    pub(super) fn demand(&self, batch: &Batch) -> Option<Demand> {
        let mut demand: Option<Demand> = None;
        for (index, transaction) in batch.transactions.iter().enumerate() {
            let name = &transaction.header.family_name;
            let Some(state) = self.states.get(name) else { continue };
            // A paused family or an unlisted version rejects the batch, so no later transaction runs.
            let Some(is_served) = state.versions.get(&transaction.header.family_version) else { break };
            let demand =
                demand.get_or_insert(Demand { queue: state.queue, families: Vec::new(), unserved: None });
            if !demand.families.contains(name) {
                demand.families.push(name.clone());
            }
            if demand.queue != state.queue {
                demand.queue = PoolQueue::Mixed;
            }
            demand.unserved = demand.unserved.or((!is_served).then_some(index));
        }
        demand
    }

    /// Changes the figures of the families that a batch needs.
    pub(super) fn count(&mut self, demand: Option<&Demand>, change: impl Fn(&mut FamilyFigures)) {
        for name in demand.into_iter().flat_map(|demand| &demand.families) {
            self.count_for(name, &change);
        }
    }

    pub(super) fn count_for(&mut self, family: &str, change: impl FnOnce(&mut FamilyFigures)) {
        if let Some(state) = self.states.get_mut(family) {
            change(&mut state.figures);
        }
    }

    pub(super) fn figures(&self) -> impl Iterator<Item = (PoolQueue, &FamilyFigures)> {
        self.states.values().map(|state| (state.queue, &state.figures))
    }
}

/// A cause as the pool keeps it: short, and without characters that control a terminal.
pub(super) fn tidy(cause: &str) -> Arc<str> {
    let plain = cause.chars().take(CAUSE_CHARS).map(|it| if it.is_control() { ' ' } else { it });
    plain.collect::<String>().into()
}
