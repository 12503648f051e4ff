//! Runs each node of a network in its own network namespace, connected to a common switch. Tests can take interfaces
//! down and drop packets inside the namespaces. The nodes are not notified.
//!
//! The switch is a bridge in a separate namespace. It is also connected to the test process's namespace, so that
//! clients can reach every node. This requires root, `ip` and `nft`. Everything is removed after the test. If a test
//! process is killed, the next test process removes what it left behind.

mod firewall;

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::net::Ipv4Addr;
use std::path::Path;
use std::process::{Command, Stdio};
use std::sync::atomic::{AtomicU32, Ordering};

use rustix::process::{Pid, Signal, kill_process};

use crate::binary::{Ran, run};
use crate::testnet::Testnet;
use crate::tools;

pub use firewall::Firewall;

/// The prefix of all namespace names. It is followed by the test's process id.
const PREFIX: &str = "dgt-cut-";
/// The last byte of the IP address that the test process uses.
const TESTS_HOST: u8 = 254;
/// The ports for peers, clients and the operator. All nodes use the same ones, since each has its own namespace.
const NETWORK_PORT: u16 = 8101;
pub(crate) const API_PORT: u16 = 8108;
pub(crate) const ADMIN_PORT: u16 = 8115;
/// The port for transaction processors, on nodes that have one.
const COMPONENT_PORT: u16 = 4004;

/// Which end of a link drops a packet.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum End {
    Sender,
    Receiver,
}

#[derive(Debug)]
pub struct Namespaces {
    /// What the names of these namespaces begin with, and no others.
    prefix: String,
    /// The third byte of the addresses.
    subnet: u8,
    hosts: usize,
}

impl Namespaces {
    /// Creates a namespace for every node of a stopped network, and configures the nodes with their addresses
    /// in those namespaces.
    pub fn house(network: &mut Testnet) -> Self {
        tools::require("nft");
        Self::house_with(network, 0)
    }

    /// Also creates namespaces for hosts without a node. They are numbered after the nodes.
    pub(crate) fn house_with(network: &mut Testnet, extra_hosts: usize) -> Self {
        static HOUSED: AtomicU32 = AtomicU32::new(0);
        tools::require_root();
        tools::require("ip");
        remove_leftovers();
        let prefix = format!("{PREFIX}{}-{}-", std::process::id(), HOUSED.fetch_add(1, Ordering::Relaxed));
        let mut namespaces = Self { prefix, subnet: 0, hosts: network.len() + extra_hosts };
        namespaces.wire();
        for node in 0..network.len() {
            let settings = network.home(node).path().join("etc/dgt.toml");
            let mut text = namespaces.settings(network, node);
            if std::fs::read_to_string(&settings).is_ok_and(|old| old.contains("[component]")) {
                text += &format!(
                    "\n[component]\naddress = \"{}:{COMPONENT_PORT}\"\nexposed = true\n",
                    namespaces.address(node)
                );
            }
            std::fs::write(&settings, text).unwrap_or_else(|error| panic!("{}: {error}", settings.display()));
            network.run_under(node, namespaces.enter(node));
        }
        namespaces
    }

    fn wire(&mut self) {
        let switch = self.switch();
        ip(&["netns", "add", &switch]);
        ip(&["-n", &switch, "link", "add", "br0", "up", "type", "bridge"]);
        // Only one interface can have a name, so whoever creates it owns the subnet.
        let outside = |subnet: u8| format!("{PREFIX}{subnet}");
        let claim = |subnet: &u8| {
            let name = outside(*subnet);
            let ran =
                try_ip(&["link", "add", &name, "type", "veth", "peer", "name", "tests", "netns", &switch]);
            assert!(ran.code == Some(0) || ran.stderr.contains("File exists"), "{ran:?}");
            ran.code == Some(0)
        };
        self.subnet = (0..=u8::MAX).find(claim).expect("a subnet should be free");
        let outside = outside(self.subnet);
        ip(&["address", "add", &format!("{}/24", self.host(TESTS_HOST)), "dev", &outside]);
        ip(&["link", "set", &outside, "up"]);
        ip(&["-n", &switch, "link", "set", "tests", "master", "br0", "up"]);
        (0..self.hosts).for_each(|host| self.add_host(host));
    }

    fn add_host(&self, host: usize) {
        let (switch, name, cable) = (self.switch(), self.name(host), format!("node{host}"));
        ip(&["netns", "add", &name]);
        ip(&["-n", &switch, "link", "add", &cable, "type", "veth", "peer", "name", "eth0", "netns", &name]);
        ip(&["-n", &switch, "link", "set", &cable, "master", "br0", "up"]);
        let address = self.address(host);
        self.ip_batch(host, &format!("address add {address}/24 dev eth0\nlink set eth0 up\nlink set lo up"));
    }

    fn settings(&self, network: &Testnet, own: usize) -> String {
        let peer = |node| format!("{}={}:{NETWORK_PORT}", network.name(node), self.address(node));
        let peers: Vec<String> = (0..network.len()).filter(|node| *node != own).map(peer).collect();
        let address = self.address(own);
        let peers = peers.join(",");
        // `Home::configure` finds a table by the line break before it.
        format!(
            "\n[api]\naddress = \"{address}:{API_PORT}\"\nlogin = false\n\n\
             [admin]\naddress = \"{address}:{ADMIN_PORT}\"\n\n\
             [network]\naddress = \"{address}:{NETWORK_PORT}\"\npeers = \"{peers}\"\n"
        )
    }

    fn switch(&self) -> String {
        format!("{}switch", self.prefix)
    }

    pub(crate) fn name(&self, host: usize) -> String {
        format!("{}{host}", self.prefix)
    }

    pub(crate) fn address(&self, host: usize) -> Ipv4Addr {
        self.host(u8::try_from(host + 1).expect("invariant: a test network has at most 255 nodes"))
    }

    /// An address in the range that RFC 2544 reserves for benchmarking network devices.
    fn host(&self, host: u8) -> Ipv4Addr {
        Ipv4Addr::new(198, 18, self.subnet, host)
    }

    /// A command prefix that runs a program in a host's namespace.
    pub(crate) fn enter(&self, host: usize) -> Vec<OsString> {
        ["ip", "netns", "exec", &self.name(host)].map(OsString::from).to_vec()
    }

    pub(crate) fn ip_on(&self, host: usize, words: &[&str]) -> String {
        ip(&[&["-n", &self.name(host)], words].concat())
    }

    /// Runs each line as a command of `ip`, all in one process.
    pub(crate) fn ip_batch(&self, host: usize, lines: &str) {
        let file = tempfile::NamedTempFile::new().expect("creating a temporary file");
        std::fs::write(&file, lines).expect("writing the commands");
        self.ip_on(host, &["-batch", &file.path().to_string_lossy()]);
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
        for node in 0..self.hosts {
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
        all_names().iter().filter(|name| name.starts_with(&self.prefix)).for_each(|name| remove(name));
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
