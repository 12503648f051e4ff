//! The laboratory: a network whose hosts are behind slow uplinks, as companies are.
//!
//! Each host has one of the [`Namespaces`]. Whatever it sends to another host is routed through its uplink, to any
//! port. The test process reaches all hosts through the switch instead, at full speed and uncounted.

mod forwarder;
mod import;
mod steady;

use std::ffi::OsString;
use std::fmt::{self, Display, Formatter};
use std::path::Path;

use serde_json::Value;

use crate::namespaces::{ADMIN_PORT, API_PORT, Namespaces};
use crate::node::{Home, Start};
use crate::released;
use crate::testnet::Testnet;
use crate::user::User;
use forwarder::Forwarder;

pub use import::{Content, Import, Imported, Writes, rows};
pub use steady::{Second, Steady, padded};

/// What every uplink is like. Only sending is limited.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Links {
    /// The rate in Mbit/s, counting IP headers. 0 is no limit.
    pub mbit: f64,
    /// The delay in each direction.
    pub delay_ms: f64,
    /// The share of packets that are lost at random.
    pub loss_percent: f64,
    /// Whether the nodes of a cluster have fast links to each other, and share one uplink.
    pub is_per_cluster: bool,
}

impl Links {
    /// 20 Mbit/s and 20 ms.
    pub const SLOW: Self = Self { mbit: 20.0, delay_ms: 20.0, loss_percent: 0.0, is_per_cluster: false };

    pub fn bytes_per_second(self) -> f64 {
        self.mbit * 1e6 / 8.0
    }
}

impl Display for Links {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        let Self { mbit, delay_ms, loss_percent, is_per_cluster } = *self;
        let rate = if mbit > 0.0 { format!("{mbit} Mbit/s") } else { "any rate".to_owned() };
        let owner = if is_per_cluster { "cluster" } else { "node" };
        write!(f, "{rate}, {delay_ms} ms and {loss_percent} % loss for each {owner}")
    }
}

/// Hosts are numbered from 0: first the network's nodes, then the extra hosts.
#[derive(Debug)]
pub struct Lab {
    // Fields are dropped in this order: the forwarder must end before its devices are removed.
    forwarder: Forwarder,
    namespaces: Namespaces,
    /// The number of each host's uplink.
    uplinks: Vec<usize>,
}

impl Lab {
    /// Moves the nodes of a stopped network behind uplinks. This replaces their `etc/dgt.toml`, so configure them
    /// afterwards. Each of the `extra_hosts` has no validator, and an uplink of its own.
    pub fn house(network: &mut Testnet, links: Links, extra_hosts: usize) -> Self {
        let namespaces = Namespaces::house_with(network, extra_hosts);
        let mut uplinks: Vec<usize> = (0..network.len() + extra_hosts).collect();
        if links.is_per_cluster {
            for nodes in (0..).map(|cluster| network.cluster(cluster)).take_while(|nodes| !nodes.is_empty()) {
                nodes.iter().for_each(|node| uplinks[*node] = nodes[0]);
            }
        }
        let hosts = uplinks.iter().enumerate().map(|(host, uplink)| (namespaces.name(host), *uplink));
        let lab = Self { forwarder: Forwarder::start(links, hosts), namespaces, uplinks };
        (0..lab.uplinks.len()).for_each(|host| lab.route(host));
        lab
    }

    fn route(&self, host: usize) {
        // The device's queue only bridges the forwarder's pauses. The uplink's buffer is in the forwarder.
        let mut commands = "link set uplink up txqueuelen 10000\n".to_owned();
        let own = self.namespaces.address(host);
        for far in (0..self.uplinks.len()).filter(|far| self.uplinks[*far] != self.uplinks[host]) {
            // Cubic is the default of Linux and fills buffers. This machine's default may be kinder.
            commands += &format!("route add {} dev uplink src {own} congctl cubic\n", self.address(far));
        }
        // A device without an address fails the strict check of reverse paths.
        self.namespaces.ip_batch(host, &format!("address add {own}/32 dev uplink\n{commands}"));
    }

    /// Gives a host another rate, which also limits what it receives. 0 is no limit.
    pub fn limit(&self, host: usize, mbit: f64) {
        self.forwarder.set_rate(host, mbit);
    }

    /// Lets no packet pass to or from a host, until [`Self::limit`].
    pub fn unplug(&self, host: usize) {
        self.forwarder.set_rate(host, -1.0);
    }

    pub fn address(&self, host: usize) -> String {
        self.namespaces.address(host).to_string()
    }

    /// The URL of the REST interface of the node on a host.
    pub fn api_url(&self, host: usize) -> String {
        format!("http://{}:{API_PORT}", self.address(host))
    }

    /// The URL of the admin port of the node on a host.
    pub fn admin_url(&self, host: usize) -> String {
        format!("http://{}:{ADMIN_PORT}", self.address(host))
    }

    /// A command prefix that runs a program on a host.
    pub fn enter(&self, host: usize) -> Vec<OsString> {
        self.namespaces.enter(host)
    }

    /// The same user, with the same files, whose commands run on a host.
    pub fn on(&self, host: usize, user: User) -> User {
        user.under(self.enter(host))
    }

    /// The command that starts a node on an extra host, such as a replica.
    pub fn start(&self, host: usize, home: &Home) -> Start {
        let [api, admin] = [API_PORT, ADMIN_PORT].map(|port| format!("{}:{port}", self.address(host)));
        let start = Start::as_settled(home, &self.enter(host)).set(&["api.login=false"]);
        start.arg("--api").arg(api).arg("--admin").arg(admin)
    }

    /// Makes a node run another `dgt`, such as a release, from its next start on.
    pub fn run_instead(&self, network: &mut Testnet, node: usize, program: &Path) {
        network.run_under(node, [self.enter(node), released::instead(program)].concat());
    }

    /// The bytes that each host has sent into its uplink so far, with IP headers and with the packets that were lost.
    pub fn sent(&self) -> Vec<u64> {
        let sent = |host| {
            let shown = self.namespaces.ip_on(host, &["-json", "-statistics", "link", "show", "uplink"]);
            let devices: Value = serde_json::from_str(&shown).expect("`ip` should print JSON");
            devices[0]["stats64"]["tx"]["bytes"].as_u64().expect("a device should count its bytes")
        };
        (0..self.uplinks.len()).map(sent).collect()
    }

    /// The bytes that each host has sent since [`Self::sent`] returned `before`.
    pub fn sent_since(&self, before: &[u64]) -> Vec<u64> {
        self.sent().iter().zip(before).map(|(now, before)| now - before).collect()
    }
}
