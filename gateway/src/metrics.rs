//! The gateway's Prometheus metrics. Labels take only fixed words and names from the settings, so callers cannot add
//! time series.

use std::sync::Arc;

use api::gateway::{ConnectionMetrics, RequestMetrics, TlsMetrics};
use prometheus_client::encoding::{EncodeLabelSet, text};
use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::gauge::Gauge;
use prometheus_client::registry::Registry;

/// It keeps these series out of the nodes' dashboards and alerts.
const PREFIX: &str = "dgt_gateway";

pub(crate) struct Metrics {
    registry: Registry,
    pub(crate) requests: RequestMetrics,
    pub(crate) connections: ConnectionMetrics,
    pub(crate) tls: Arc<TlsMetrics>,
    outcomes: Family<OutcomeLabels, Counter>,
    ready_nodes: Family<NodeLabels, Gauge>,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, EncodeLabelSet)]
struct OutcomeLabels {
    caller: String,
    route: &'static str,
    outcome: &'static str,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, EncodeLabelSet)]
struct NodeLabels {
    node: String,
}

impl Default for Metrics {
    fn default() -> Self {
        let mut registry = Registry::with_prefix(PREFIX);
        let (outcomes, ready_nodes) = (Family::default(), Family::default());
        let about = "PUT and DELETE requests that were carried out, by caller, route and outcome";
        registry.register("outcomes", about, Family::clone(&outcomes));
        let about = "Whether a node is reachable, belongs to the network and is ready for writes";
        registry.register("node_ready", about, Family::clone(&ready_nodes));
        Self {
            requests: RequestMetrics::register(&mut registry),
            connections: ConnectionMetrics::register(&mut registry),
            tls: Arc::new(TlsMetrics::register(&mut registry)),
            registry,
            outcomes,
            ready_nodes,
        }
    }
}

impl Metrics {
    pub(crate) fn count_outcome(&self, caller: &str, route: &'static str, outcome: &'static str) {
        self.outcomes.get_or_create(&OutcomeLabels { caller: caller.to_owned(), route, outcome }).inc();
    }

    /// The gauge that is 1 while the node at `url` is ready.
    pub(crate) fn node_ready(&self, url: &str) -> Gauge {
        self.ready_nodes.get_or_create(&NodeLabels { node: url.to_owned() }).clone()
    }

    /// In the OpenMetrics text format.
    pub(crate) fn encode(&self) -> String {
        let mut output = String::new();
        text::encode(&mut output, &self.registry).expect("invariant: writing to a string cannot fail");
        output
    }
}
