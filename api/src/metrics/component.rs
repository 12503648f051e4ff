//! Metrics of the component port.

use prometheus_client::metrics::gauge::Gauge;
use prometheus_client::registry::Registry;

#[derive(Debug, Default)]
pub struct ComponentMetrics {
    connections: Gauge,
    subscribers: Gauge,
}

/// Counts as one until it is dropped.
#[derive(Debug)]
pub struct Counted(Gauge);

impl ComponentMetrics {
    pub(super) fn register(registry: &mut Registry) -> Self {
        let metrics = Self::default();
        let about = "Open connections to the component port";
        registry.register("component_connections", about, metrics.connections.clone());
        let about = "Connections to the component port that have subscribed to events";
        registry.register("component_subscribers", about, metrics.subscribers.clone());
        metrics
    }

    pub fn connection(&self) -> Counted {
        Counted::by(&self.connections)
    }

    pub fn subscriber(&self) -> Counted {
        Counted::by(&self.subscribers)
    }
}

impl Counted {
    fn by(gauge: &Gauge) -> Self {
        gauge.inc();
        Self(gauge.clone())
    }
}

impl Drop for Counted {
    fn drop(&mut self) {
        self.0.dec();
    }
}
