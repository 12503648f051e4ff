//! Helpers shared by the metrics.

use prometheus_client::encoding::EncodeLabelSet;
use prometheus_client::metrics::histogram::{Histogram, exponential_buckets};

/// The prefix of every metric's name.
pub(super) const PREFIX: &str = "dgt";

#[derive(Clone, Debug, PartialEq, Eq, Hash, EncodeLabelSet)]
pub(super) struct ValidatorLabels {
    pub(super) validator: String,
}

/// A histogram with buckets from 0.25 ms to 16 s.
pub(super) fn durations() -> Histogram {
    Histogram::new(exponential_buckets(0.000_25, 2.0, 17))
}
