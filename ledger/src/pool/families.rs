//! Assigns batches to the side queues of external families and contracts, and keeps the figures of each family.
//!
//! The head's settings decide a batch's queue, and batches move when these change. For example, a contract's calls
//! count as built-in until the vote that deploys or resumes it is committed. A transaction of a paused family or an
//! unlisted version is rejected at no cost, so only the transactions before it decide the queue.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use ledger_types::contract::{ContractSetting, sabre};
use ledger_types::external::ExternalFamily;
use ledger_types::{Batch, BatchId};

use super::room::PoolQueue;
use crate::reader::Reader;
use crate::store::StoreError;

/// The pool keeps this many characters of a failure's cause, which may contain a processor's text.
const CAUSE_CHARS: usize = 300;

/// What a block's settings say about the families that have side queues.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct QueuedFamilies {
    /// The versions of each external family that may run. A paused family has none.
    pub versions: BTreeMap<String, Vec<String>>,
    /// The same for each contract, and for `sabre` if it reaches any.
    pub contracts: BTreeMap<String, Vec<String>>,
    /// For each of both kinds, a text that changes with its definition.
    pub definitions: BTreeMap<String, String>,
    /// How long a leader waits for its processors on one batch. 0 if no family needs one.
    pub processor_ms: u64,
}

impl QueuedFamilies {
    pub fn at_head(reader: &Reader) -> Result<Self, StoreError> {
        let contracts = reader.contracts()?;
        let mut external = reader.external_families()?;
        let mut definitions: BTreeMap<String, String> =
            external.iter().map(|(name, it)| (name.clone(), it.to_json())).collect();
        for (name, contract) in &contracts {
            definitions.insert(name.clone(), contract.to_json());
            if contract.sabre {
                definitions.entry(sabre::FAMILY.to_owned()).or_default().push_str(&contract.to_json());
            }
        }
        let contracts = running_contracts(contracts);
        // The head may have moved between the two reads.
        external.retain(|name, _| !contracts.contains_key(name));
        let processor_ms = if external.values().all(|it| it.paused) { 0 } else { reader.processor_ms()? };
        let running = |it: ExternalFamily| if it.paused { Vec::new() } else { it.versions };
        let versions = external.into_iter().map(|(name, it)| (name, running(it))).collect();
        Ok(Self { versions, contracts, definitions, processor_ms })
    }
}

fn running_contracts(contracts: BTreeMap<String, ContractSetting>) -> BTreeMap<String, Vec<String>> {
    let mut running = BTreeMap::new();
    for (name, contract) in contracts {
        if contract.sabre {
            let of_sabre = running.entry(sabre::FAMILY.to_owned()).or_default();
            if !contract.paused {
                *of_sabre = sabre::VERSIONS.map(str::to_owned).to_vec();
            }
        }
        running.insert(name, if contract.paused { Vec::new() } else { contract.contract.versions });
    }
    running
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

/// How an external family or a contract fares in this node's pool. A batch that mixes families counts for each of them.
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
    /// The versions that may run, and whether this node can run each.
    versions: BTreeMap<String, bool>,
    figures: FamilyFigures,
}

/// The processors and contracts that a batch needs.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Demand {
    pub(super) queue: PoolQueue,
    pub(super) families: Vec<String>,
    /// The index of the first transaction for which this node has no processor.
    pub(super) unserved: Option<usize>,
    pub(super) has_contract: bool,
}

#[derive(Default)]
pub(super) struct Families {
    pub(super) settings: QueuedFamilies,
    states: BTreeMap<String, FamilyState>,
    /// How many queues have been opened.
    opened: u64,
}

impl Families {
    /// Returns `None` if nothing has changed, and otherwise the families that deserve a new try: those with another
    /// definition, and after a vote for more time, all external ones.
    pub(super) fn set(&mut self, settings: &QueuedFamilies) -> Option<BTreeSet<String>> {
        if self.settings == *settings {
            return None;
        }
        let redefined =
            settings.definitions.iter().filter(|(name, it)| self.settings.definitions.get(*name) != Some(it));
        let mut changed: BTreeSet<String> = redefined.map(|(name, _)| name.clone()).collect();
        if settings.processor_ms > self.settings.processor_ms {
            changed.extend(settings.versions.keys().cloned());
        }
        self.settings.clone_from(settings);
        let mut before = std::mem::take(&mut self.states);
        for (families, is_external) in [(&settings.versions, true), (&settings.contracts, false)] {
            for (name, versions) in families {
                let (known, figures) = match before.remove(name) {
                    Some(FamilyState { queue, versions, figures }) => {
                        // A contract that replaces an external family gets a new queue, and the other way round.
                        ((queue.is_external() == is_external).then_some((queue, versions)), figures)
                    }
                    None => (None, FamilyFigures { name: name.clone(), ..FamilyFigures::default() }),
                };
                let (queue, served) = known.unwrap_or_else(|| {
                    self.opened += 1;
                    let open = if is_external { PoolQueue::Family } else { PoolQueue::Contract };
                    (open(self.opened), BTreeMap::new())
                });
                let is_served = |version| !is_external || served.get(version) == Some(&true);
                let versions = versions.iter().map(|it| (it.clone(), is_served(it))).collect();
                self.states.insert(name.clone(), FamilyState { queue, versions, figures });
            }
        }
        Some(changed)
    }

    /// Returns whether this is news.
    pub(super) fn set_served(&mut self, family: &str, version: &str, is_served: bool) -> bool {
        let known = self.states.get_mut(family).filter(|state| state.queue.is_external());
        let known = known.and_then(|state| state.versions.get_mut(version));
        known.is_some_and(|known| std::mem::replace(known, is_served) != is_served)
    }

    /// Whether a queue is not that of a family that is gone.
    pub(super) fn is_open(&self, queue: PoolQueue) -> bool {
        !matches!(queue, PoolQueue::Family(_) | PoolQueue::Contract(_))
            || self.states.values().any(|state| state.queue == queue)
    }

    /// `None` if the batch is decided without a processor or a contract.
    pub(super) fn demand(&self, batch: &Batch) -> Option<Demand> {
        let mut demand: Option<Demand> = None;
        for (index, transaction) in batch.transactions.iter().enumerate() {
            let name = &transaction.header.family_name;
            let Some(state) = self.states.get(name) else { continue };
            // A paused family or an unlisted version rejects the batch, so no later transaction runs.
            let Some(is_served) = state.versions.get(&transaction.header.family_version) else { break };
            let demand = demand.get_or_insert(Demand {
                queue: state.queue,
                families: Vec::new(),
                unserved: None,
                has_contract: false,
            });
            if !demand.families.contains(name) {
                demand.families.push(name.clone());
            }
            if demand.queue != state.queue {
                let is_external = demand.queue.is_external() || state.queue.is_external();
                demand.queue = if is_external { PoolQueue::Mixed } else { PoolQueue::MixedContracts };
            }
            demand.has_contract |= !state.queue.is_external();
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
