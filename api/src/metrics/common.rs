//! Helpers shared by the metrics.

use ledger_types::{Topology, ValidatorId};
use prometheus_client::encoding::EncodeLabelSet;
use prometheus_client::metrics::histogram::{Histogram, exponential_buckets};

/// The prefix of every metric's name.
pub(super) const PREFIX: &str = "dgt";

#[derive(Clone, Debug, PartialEq, Eq, Hash, EncodeLabelSet)]
pub(super) struct ValidatorLabels {
    validator: String,
    name: String,
}

impl ValidatorLabels {
    pub(super) fn of(topology: &Topology, place: ValidatorId) -> Self {
        let name = topology.validator(place).map(|validator| validator.name.clone()).unwrap_or_default();
        Self { validator: place.to_string(), name }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, EncodeLabelSet)]
pub(super) struct PortLabels {
    pub(super) port: &'static str,
}

/// A histogram with buckets from 0.25 ms to 16 s.
pub(super) fn durations() -> Histogram {
    Histogram::new(exponential_buckets(0.000_25, 2.0, 17))
}
