//! Finds out how plain HTTP gets through the proxies. Most only forward it, but some allow only `CONNECT`, and some nodes
//! can be reached only through the proxy for HTTPS.
//!
//! A probe decides, so that the request itself is sent once, and no post has to be repeated on a guess.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use dgt_api_types::Health;
use ureq::config::Config;
use ureq::unversioned::transport::{Connector as _, RustlsConnector};
use ureq::{Agent, Error};

use super::pinned::{PinnedConnector, Pins};
use super::proxy::Proxies;
use super::tcp::Dialer;
use super::watch::{Watch, WatchConnector};

const LONGEST_PROBE: Duration = Duration::from_secs(5);
const PROBE_BYTES: u64 = 1_024;
/// What proxies answer if they cannot reach a server.
const FAILURES: [u16; 4] = [500, 502, 503, 504];
/// What proxies answer to a request that they do not allow.
const REFUSALS: [u16; 5] = [400, 403, 405, 407, 501];

/// The agents that may reach one node.
#[derive(Clone)]
pub(crate) struct Ways {
    usual: Agent,
    /// Only for plain HTTP behind a proxy.
    tunnel: Option<Agent>,
    /// The one through which the node has answered, or a server in front of it.
    found: Arc<Mutex<Option<Agent>>>,
}

/// How far a probe got, from the least to the most promising.
#[derive(Clone, Copy, PartialEq, PartialOrd)]
enum Reach {
    Blocked,
    /// Somebody else has answered, such as a server in front of the node.
    Other,
    /// The proxy has tried, so the node may be down only for now.
    Tried,
    Node,
}

impl Ways {
    pub(crate) fn new(url: &str, config: Config, proxies: Proxies, pins: Option<Arc<dyn Pins>>) -> Self {
        let tunnel = proxies.tunnelling(url).map(|proxies| agent(config.clone(), proxies, None));
        Self { usual: agent(config, proxies, pins), tunnel, found: Arc::default() }
    }

    /// The agent for a request to the node at `url`. The probes take at most half of the request's `time`.
    pub(crate) fn choose(&self, url: &str, time: Duration) -> Agent {
        let Some(tunnel) = &self.tunnel else { return self.usual.clone() };
        if let Some(found) = &*self.found() {
            return found.clone();
        }
        // To ureq, zero is no limit.
        let limit = (time / 4).clamp(Duration::from_millis(1), LONGEST_PROBE);
        let forwarded = probe(&self.usual, url, limit, &REFUSALS);
        // In an open tunnel, a refusal is not the proxy's.
        let tunnelled = (forwarded < Reach::Node).then(|| probe(tunnel, url, limit, &[]));
        let (way, reach) = match tunnelled {
            Some(Reach::Node) => (tunnel, Reach::Node),
            Some(tunnelled) if forwarded == Reach::Blocked && tunnelled > forwarded => (tunnel, tunnelled),
            _ => (&self.usual, forwarded),
        };
        if matches!(reach, Reach::Node | Reach::Other) {
            *self.found() = Some(way.clone());
        }
        way.clone()
    }

    /// Has the next request probe again, because one got no answer.
    pub(crate) fn forget(&self) {
        *self.found() = None;
    }

    fn found(&self) -> MutexGuard<'_, Option<Agent>> {
        self.found.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// An agent that asks `proxies` and `pins` for each connection, so that neither a redirect nor a renewed certificate can
/// mislead it. It checks all ports without a pin as `config` says.
fn agent(config: Config, proxies: Proxies, pins: Option<Arc<dyn Pins>>) -> Agent {
    let plain = proxies.clone().chain(Dialer::default());
    let secured = plain.chain(PinnedConnector(pins)).chain(RustlsConnector::default());
    Agent::with_parts(config, secured.chain(WatchConnector), proxies)
}

fn probe(agent: &Agent, url: &str, limit: Duration, refusals: &[u16]) -> Reach {
    let request = agent.get(format!("{url}/healthz")).config().timeout_global(Some(limit)).build();
    let (answer, _) = Watch { needs_new: true, ..Watch::default() }.over(|| request.call());
    match answer {
        Ok(response) if FAILURES.contains(&response.status().as_u16()) => Reach::Tried,
        Ok(response) if refusals.contains(&response.status().as_u16()) => Reach::Blocked,
        Ok(mut response) => {
            let body = response.body_mut().with_config().limit(PROBE_BYTES).read_to_vec().unwrap_or_default();
            let is_node = response.status().is_success() && serde_json::from_slice::<Health>(&body).is_ok();
            if is_node { Reach::Node } else { Reach::Other }
        }
        Err(Error::Timeout(_)) => Reach::Tried,
        // ureq has the status only in this text.
        Err(Error::ConnectProxyFailed(text)) if FAILURES.iter().any(|it| text.contains(&it.to_string())) => {
            Reach::Tried
        }
        Err(_) => Reach::Blocked,
    }
}
