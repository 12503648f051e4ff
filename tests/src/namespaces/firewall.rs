//! A stateful firewall that can forget its connections, as one does after an idle timeout or a failover. It then drops
//! their packets, and tells neither end.

use std::net::{Ipv4Addr, TcpListener};
use std::sync::atomic::{AtomicU32, Ordering};

use serde_json::Value;

use super::{Namespaces, TESTS_HOST, ip};

/// A host of its own, which passes each TCP port on to the same port of the test process.
pub struct Firewall<'a> {
    namespaces: &'a Namespaces,
    host: usize,
    /// A connection is marked with the era in which it began. Only those of the current one pass.
    era: AtomicU32,
}

impl<'a> Firewall<'a> {
    /// There can be one for these namespaces. [`Namespaces::heal`] leaves it alone.
    pub fn new(namespaces: &'a Namespaces) -> Self {
        let (host, tests) = (namespaces.hosts, namespaces.host(TESTS_HOST));
        namespaces.add_host(host);
        ip(&["netns", "exec", &namespaces.name(host), "sh", "-c", "echo 1 > /proc/sys/net/ipv4/ip_forward"]);
        let rules = format!(
            "table ip firewall {{
               set struck {{ type inet_service; flags dynamic; }}
               chain inbound {{ type nat hook prerouting priority dstnat; meta l4proto tcp dnat to {tests}; }}
               chain outbound {{ type nat hook postrouting priority srcnat; masquerade; }}
               chain known {{ }}
               chain filter {{
                 type filter hook forward priority filter; policy drop;
                 jump known
                 tcp flags & psh == psh ct direction original add @struck {{ tcp dport }}
                 tcp flags & psh == psh ct direction reply add @struck {{ tcp sport }}
               }}
             }}"
        );
        namespaces.nft(host, &[&rules]);
        let firewall = Self { namespaces, host, era: AtomicU32::new(0) };
        firewall.forget();
        firewall
    }

    /// Listens on a free port behind the firewall. Clients reach that port at [`Self::address`].
    pub fn listen(&self) -> TcpListener {
        TcpListener::bind((self.namespaces.host(TESTS_HOST), 0)).expect("listening behind the firewall")
    }

    pub fn address(&self) -> Ipv4Addr {
        self.namespaces.address(self.host)
    }

    /// Forgets all connections. New ones pass.
    pub fn forget(&self) {
        let era = self.era.fetch_add(1, Ordering::SeqCst) + 1;
        let rules = format!(
            "flush chain ip firewall known
             add rule ip firewall known tcp flags == syn ct mark set {era}
             add rule ip firewall known ct mark {era} accept"
        );
        self.namespaces.nft(self.host, &[&rules]);
    }

    /// It changes with each [`Self::forget`].
    pub fn era(&self) -> u32 {
        self.era.load(Ordering::SeqCst)
    }

    /// The ports at which it has dropped data, in either direction.
    pub fn struck_ports(&self) -> Vec<u16> {
        let listed = self.namespaces.nft(self.host, &["--json", "list set ip firewall struck"]);
        let mut listed: Value = serde_json::from_str(&listed).expect("parsing nft's JSON");
        serde_json::from_value(listed["nftables"][1]["set"]["elem"].take()).unwrap_or_default()
    }
}
