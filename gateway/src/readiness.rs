//! Watches whether the nodes are ready. `/readyz` needs no token, so it reports what was last seen and sends no request.
//! The callers' clients skip a node that was last seen silent.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result};
use dgt::thread;
use dgt_client::{Client, Error};
use parking_lot::RwLock;
use prometheus_client::metrics::gauge::Gauge;

use crate::metrics::Metrics;
use crate::settings::{Settings, pinned_client};

const INTERVAL: Duration = Duration::from_secs(1);
const PROBE_TIMEOUT: Duration = Duration::from_secs(5);

#[derive(Clone, Copy, PartialEq, Eq)]
enum NodeState {
    Ready,
    /// It says so, or fails at once. Trying it costs no time, and it may be back before the next probe.
    NotReady,
    /// A request would wait for its timeout.
    Silent,
}

/// What the last probe of each node has found, by the node's URL.
#[derive(Default)]
pub(crate) struct NodeStates(RwLock<HashMap<String, NodeState>>);

impl NodeStates {
    /// Without a ready node, a silent one is still tried, because it may only be slow.
    pub(crate) fn should_skip(&self, url: &str) -> bool {
        let states = self.0.read();
        states.get(url) == Some(&NodeState::Silent) && states.values().any(|state| *state == NodeState::Ready)
    }
}

/// For each node, a gauge that is 1 while the node is ready.
pub(crate) struct Readiness(Vec<Gauge>);

impl Readiness {
    /// Starts a thread for each node, so that a silent one does not delay the others. They end with the process.
    pub(crate) fn watch(
        settings: &Settings,
        states: &Arc<NodeStates>,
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
            let states = Arc::clone(states);
            thread::spawn(
                "readiness",
                gauge.clone(),
                move |gauge| probe(&node, gauge, &states),
                on_panic.clone(),
            )
            .context("starting a thread")?;
            Ok(gauge)
        };
        settings.nodes.iter().map(watch).collect::<Result<_>>().map(Self)
    }

    pub(crate) fn has_ready_node(&self) -> bool {
        self.0.iter().any(|gauge| gauge.get() == 1)
    }
}

fn probe(node: &Client, gauge: &Gauge, states: &NodeStates) {
    let mut was_ready = None;
    loop {
        let began = Instant::now();
        let result = node.ready();
        let state = match &result {
            Ok(()) => NodeState::Ready,
            Err(Error::NoAnswer { .. } | Error::BrokenAnswer { .. }) if began.elapsed() >= INTERVAL => {
                NodeState::Silent
            }
            Err(_) => NodeState::NotReady,
        };
        states.0.write().insert(node.url().to_owned(), state);
        match &result {
            _ if was_ready == Some(result.is_ok()) => {}
            Ok(()) => tracing::info!(node = node.url(), "a node is ready"),
            Err(error) => tracing::warn!(node = node.url(), reason = %error, "a node is not ready"),
        }
        was_ready = Some(result.is_ok());
        gauge.set(result.is_ok().into());
        std::thread::sleep(INTERVAL.saturating_sub(began.elapsed()));
    }
}
