//! Metrics of the external families and contracts, read at scrape time.

use dgt_api_types::{ProcessorFamily, ProcessorState};
use prometheus_client::encoding::EncodeLabelSet;
use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::gauge::Gauge;
use prometheus_client::registry::Registry;

use crate::node::status::FamilyStatus;

#[derive(Clone, Debug, PartialEq, Eq, Hash, EncodeLabelSet)]
struct FamilyLabels {
    family: String,
}

/// A metric's name (without the prefix), its help text, and a function that reads its value.
type Read = (&'static str, &'static str, fn(&ProcessorFamily) -> u64);

const GAUGES: &[Read] = &[
    (
        "processor_unserved_versions",
        "Versions that this node needs, but for which no processor answers",
        |it| it.unserved_versions.len() as u64,
    ),
    ("processor_connections", "Registered processors, summed over the family's versions", |it| {
        it.registered.iter().map(|version| version.connections as u64).sum()
    }),
    ("processor_paused", "Whether the members have paused the family", |it| {
        it.enabled.as_ref().is_some_and(|enabled| enabled.is_paused).into()
    }),
    ("processor_resting", "Whether the family rests after a failure", |it| it.is_resting.into()),
    ("processor_outvoted", "Whether a quorum has contradicted the processor that runs now", |it| {
        (it.state == ProcessorState::Outvoted).into()
    }),
    ("processor_waiting_batches", "Batches of the family in the pool", |it| it.waiting_batches as u64),
    ("processor_failure_timestamp_seconds", "When a processor last failed, since 1970; 0 if never", |it| {
        it.last_failure.as_ref().map_or(0, |failure| failure.time_ms.0 / 1000)
    }),
];

const COUNTERS: &[Read] = &[
    ("processor_dropped_batches", "Batches of the family that the pool dropped", |it| it.dropped_batches.0),
    ("processor_outvoted_blocks", "Blocks that a quorum confirmed against this node's processor", |it| {
        it.outvoted_blocks.0
    }),
];

/// Only enabled families get a label. A processor can register any number of names, with any characters.
pub(super) fn register(registry: &mut Registry, mut families: Vec<ProcessorFamily>) {
    families.retain(|family| family.enabled.is_some());
    if families.is_empty() {
        return;
    }
    let labels = |family: &ProcessorFamily| FamilyLabels { family: family.name.clone() };
    for (name, help, read) in GAUGES {
        let gauges = Family::<FamilyLabels, Gauge>::default();
        for family in &families {
            gauges.get_or_create(&labels(family)).set(read(family).cast_signed());
        }
        registry.register(*name, *help, gauges);
    }
    for (name, help, read) in COUNTERS {
        let counters = Family::<FamilyLabels, Counter>::default();
        for family in &families {
            counters.get_or_create(&labels(family)).inc_by(read(family));
        }
        registry.register(*name, *help, counters);
    }
}

pub(super) fn register_contracts(registry: &mut Registry, contracts: &[FamilyStatus]) {
    if contracts.is_empty() {
        return;
    }
    let [waiting, resting] = [(); 2].map(|()| Family::<FamilyLabels, Gauge>::default());
    let dropped = Family::<FamilyLabels, Counter>::default();
    for contract in contracts {
        let labels = FamilyLabels { family: contract.name.clone() };
        waiting.get_or_create(&labels).set((contract.waiting_batches as u64).cast_signed());
        resting.get_or_create(&labels).set(contract.is_resting.into());
        dropped.get_or_create(&labels).inc_by(contract.dropped_batches);
    }
    registry.register("contract_waiting_batches", "Batches of the contract in the pool", waiting);
    registry.register("contract_resting", "Always 0: contracts do not rest", resting);
    registry.register("contract_dropped_batches", "Batches of the contract that the pool dropped", dropped);
}
