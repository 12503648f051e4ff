//! Runs each node of a network in its own network namespace, connected to a common switch. Tests can take interfaces
//! down and drop packets inside the namespaces. The nodes are not notified.
//!
//! The switch is a bridge in a separate namespace. It is also connected to the test process's namespace, so that
//! clients can reach every node. This requires root, `ip` and `nft`. Everything is removed after the test. If a test
//! process is killed, the next test process removes what it left behind.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::net::Ipv4Addr;
use std::path::Path;
use std::process::{Command, Stdio};

use rustix::process::{Pid, Signal, kill_process};

use crate::binary::{Ran, run};
use crate::testnet::Testnet;
use crate::tools;

/// The prefix of all namespace names. It is followed by the test's process id.
const PREFIX: &str = "dgt-cut-";
/// The last byte of the IP address that the test process uses.
const TESTS_HOST: u8 = 254;
/// The ports for peers, clients and the operator. All nodes use the same ones, since each has its own namespace.
const NETWORK_PORT: u16 = 8101;
const API_PORT: u16 = 8108;
const ADMIN_PORT: u16 = 8115;

/// Which end of a link drops a packet.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum End {
    Sender,
    Receiver,
}

#[derive(Debug)]
pub struct Namespaces {
    pid: u32,
    nodes: usize,
}

impl Namespaces {
    /// Creates a namespace for every node of a stopped network, and configures the nodes with their addresses
    /// in those namespaces.
    pub fn house(network: &mut Testnet) -> Self {
        tools::require_root();
        tools::require("ip");
        tools::require("nft");
        remove_leftovers();
        let namespaces = Self { pid: std::process::id(), nodes: network.len() };
        namespaces.wire();
        for node in 0..network.len() {
            let settings = network.home(node).path().join("etc/dgt.toml");
            std::fs::write(&settings, namespaces.settings(network, node))
                .unwrap_or_else(|error| panic!("{}: {error}", settings.display()));
            let enter = ["ip", "netns", "exec", &namespaces.name(node)].map(OsString::from);
            network.run_under(node, enter.to_vec());
        }
        namespaces
    }

    fn wire(&self) {
        let switch = self.switch();
        let outside = format!("dgt{}", self.pid);
        let tests_address = format!("{}/24", self.host(TESTS_HOST));
        ip(&["netns", "add", &switch]);
        ip(&["-n", &switch, "link", "add", "br0", "up", "type", "bridge"]);
        ip(&["link", "add", &outside, "type", "veth", "peer", "name", "tests", "netns", &switch]);
        ip(&["address", "add", &tests_address, "dev", &outside]);
        ip(&["link", "set", &outside, "up"]);
        ip(&["-n", &switch, "link", "set", "tests", "master", "br0", "up"]);
        for node in 0..self.nodes {
            let name = self.name(node);
            let cable = format!("node{node}");
            let address = format!("{}/24", self.address(node));
            ip(&["netns", "add", &name]);
            ip(&[
                "-n", &switch, "link", "add", &cable, "type", "veth", "peer", "name", "eth0", "netns", &name,
            ]);
            ip(&["-n", &switch, "link", "set", &cable, "master", "br0", "up"]);
            ip(&["-n", &name, "address", "add", &address, "dev", "eth0"]);
            ip(&["-n", &name, "link", "set", "eth0", "up"]);
            ip(&["-n", &name, "link", "set", "lo", "up"]);
        }
    }

    fn settings(&self, network: &Testnet, own: usize) -> String {
        let peer = |node| format!("{}={}:{NETWORK_PORT}", network.name(node), self.address(node));
        let peers: Vec<String> = (0..self.nodes).filter(|node| *node != own).map(peer).collect();
        let address = self.address(own);
        let peers = peers.join(",");
        format!(
            "[api]\naddress = \"{address}:{API_PORT}\"\n\n[admin]\naddress = \"127.0.0.1:{ADMIN_PORT}\"\n\n\
             [network]\naddress = \"{address}:{NETWORK_PORT}\"\npeers = \"{peers}\"\n"
        )
    }

    fn switch(&self) -> String {
        format!("{PREFIX}{}-switch", self.pid)
    }

    fn name(&self, node: usize) -> String {
        format!("{PREFIX}{}-{node}", self.pid)
    }

    fn address(&self, node: usize) -> Ipv4Addr {
        self.host(u8::try_from(node + 1).expect("invariant: a test network has at most 255 nodes"))
    }

    /// An address in the range that RFC 2544 reserves for benchmarking network devices.
    fn host(&self, host: u8) -> Ipv4Addr {
        Ipv4Addr::new(
            198,
            18,
            u8::try_from(self.pid % 256).expect("invariant: the remainder fits in u8"),
            host,
        )
    }

    /// For each pair of nodes, drops all packets that the first node sends to the second.
    pub fn silence(&self, pairs: &[(usize, usize)], end: End) {
        let mut dropped: BTreeMap<usize, Vec<String>> = BTreeMap::new();
        for &(from, to) in pairs {
            let (at, far) = if end == End::Sender { (from, to) } else { (to, from) };
            dropped.entry(at).or_default().push(self.address(far).to_string());
        }
        let (hook, field) = if end == End::Sender { ("output", "daddr") } else { ("input", "saddr") };
        for (node, far) in dropped {
            let drop = format!("ip {field} {{ {} }} counter drop;", far.join(", "));
            let chain = format!("{{ type filter hook {hook} priority 0; {drop} }}");
            self.nft(node, &[&format!("table ip cut {{ chain cut {chain}; }}")]);
        }
    }

    /// Takes a node's network link down, cutting it off from clients too.
    pub fn unplug(&self, node: usize) {
        ip(&["-n", &self.name(node), "link", "set", "eth0", "down"]);
    }

    /// Brings all network links back up and removes all filters. Returns the number of packets that were dropped by
    /// filters.
    pub fn heal(&self) -> u64 {
        let mut dropped = 0;
        for node in 0..self.nodes {
            let rules = self.nft(node, &["list", "ruleset"]);
            let counts = rules.split("packets ").skip(1).filter_map(|rest| rest.split(' ').next());
            dropped += counts.map(|count| count.parse::<u64>().expect("parsing an nft counter")).sum::<u64>();
            self.nft(node, &["flush", "ruleset"]);
            ip(&["-n", &self.name(node), "link", "set", "eth0", "up"]);
        }
        dropped
    }

    fn nft(&self, node: usize, words: &[&str]) -> String {
        ip(&[&["netns", "exec", &self.name(node), "nft"], words].concat())
    }
}

impl Drop for Namespaces {
    fn drop(&mut self) {
        all_names().iter().filter(|name| owner(name) == Some(self.pid)).for_each(|name| remove(name));
    }
}

/// Removes the namespaces of test processes that no longer exist.
fn remove_leftovers() {
    let is_gone = |pid: u32| !Path::new("/proc").join(pid.to_string()).exists();
    all_names().iter().filter(|name| owner(name).is_some_and(is_gone)).for_each(|name| remove(name));
}

fn all_names() -> Vec<String> {
    let listed = try_ip(&["netns", "list"]).stdout;
    listed.lines().filter_map(|line| line.split_whitespace().next()).map(str::to_owned).collect()
}

/// The process id of the test that created a namespace.
fn owner(name: &str) -> Option<u32> {
    name.strip_prefix(PREFIX)?.split('-').next()?.parse().ok()
}

/// Removes a namespace and its interfaces, and kills its processes. Does nothing if the namespace does not exist.
fn remove(name: &str) {
    for pid in try_ip(&["netns", "pids", name]).stdout.split_whitespace() {
        let pid = pid.parse().ok().and_then(Pid::from_raw).expect("`ip` should print process ids");
        let _ = kill_process(pid, Signal::KILL);
    }
    try_ip(&["netns", "delete", name]);
}

fn ip(arguments: &[&str]) -> String {
    let ran = try_ip(arguments);
    assert_eq!(ran.code, Some(0), "ip {}: {ran:?}", arguments.join(" "));
    ran.stdout
}

fn try_ip(arguments: &[&str]) -> Ran {
    run(Command::new("ip").args(arguments).stdin(Stdio::null()))
}
