//! Watches whether the nodes are ready. `/readyz` needs no token, so it reports what was last seen and sends no request.

use std::time::Duration;

use anyhow::{Context as _, Result};
use dgt::thread;
use dgt_client::Client;
use prometheus_client::metrics::gauge::Gauge;

use crate::metrics::Metrics;
use crate::settings::{Settings, pinned_client};

const INTERVAL: Duration = Duration::from_secs(1);
const PROBE_TIMEOUT: Duration = Duration::from_secs(5);

/// For each node, a gauge that is 1 while the node is ready.
pub(crate) struct Readiness(Vec<Gauge>);

impl Readiness {
    /// Starts a thread for each node, so that a silent one does not delay the others. They end with the process.
    pub(crate) fn watch(
        settings: &Settings,
        metrics: &Metrics,
        on_panic: &(impl FnOnce(String) + Clone + Send + 'static),
    ) -> Result<Self> {
        let watch = |url: &String| {
            // Without a position, a node that was restored or lags is judged only by its own readiness.
            let node = pinned_client(url, &[], settings.network_id.0)
                .timeout(PROBE_TIMEOUT)
                .without_position()
                .build()?;
            let gauge = metrics.node_ready(node.url());
            thread::spawn("readiness", gauge.clone(), move |gauge| probe(&node, gauge), on_panic.clone())
                .context("starting a thread")?;
            Ok(gauge)
        };
        settings.nodes.iter().map(watch).collect::<Result<_>>().map(Self)
    }

    pub(crate) fn has_ready_node(&self) -> bool {
        self.0.iter().any(|gauge| gauge.get() == 1)
    }
}

fn probe(node: &Client, gauge: &Gauge) {
    let mut was_ready = None;
    loop {
        let result = node.ready();
        match &result {
            _ if was_ready == Some(result.is_ok()) => {}
            Ok(()) => tracing::info!(node = node.url(), "a node is ready"),
            Err(error) => tracing::warn!(node = node.url(), reason = %error, "a node is not ready"),
        }
        was_ready = Some(result.is_ok());
        gauge.set(result.is_ok().into());
        std::thread::sleep(INTERVAL);
    }
}
