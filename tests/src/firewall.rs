//! Makes a peer on loopback vanish, by dropping packets. Neither end is told.
//!
//! The whole test runs in a network namespace of its own, which ends with it. That needs root, `ip`, `ss` and `nft`.

use std::process::Command;
use std::time::{Duration, Instant};

use crate::binary::run;
use crate::tools;

/// Set for the test program that runs in the namespace.
const INSIDE: &str = "DGT_INSIDE_FIREWALL";
/// "About a minute", in which each connection must notice a vanished peer and go on.
const LIMIT: Duration = Duration::from_secs(70);

pub struct Firewall(());

impl Firewall {
    /// Runs the calling test again in a new namespace, and there calls `test`.
    pub fn around(test: impl FnOnce(&Self)) {
        tools::require_root();
        ["ip", "ss", "nft", "unshare"].into_iter().for_each(tools::require);
        if std::env::var_os(INSIDE).is_some() {
            run(Command::new("ip").args(["link", "set", "lo", "up"])).ok();
            nft("add table inet wall; add chain inet wall in { type filter hook input priority 0; }");
            return test(&Self(()));
        }
        let thread = std::thread::current();
        let name = thread.name().expect("a test's thread should have its name");
        let mut again = Command::new("unshare");
        again.arg("--net").arg(std::env::current_exe().unwrap()).env(INSIDE, "1");
        let again = again.args([name, "--exact", "--ignored", "--nocapture"]);
        let printed = again.stderr(std::io::stderr()).output().expect("running unshare");
        let summary = String::from_utf8_lossy(&printed.stdout);
        assert!(printed.status.success() && summary.contains(" 1 passed"), "{summary}");
    }

    /// Drops the packets of the connections that exist to a port. New ones work.
    pub fn forget(&self, port: u16) {
        let listed =
            run(Command::new("ss").args(["-Htn", "state", "established", &format!("dport = {port}")])).ok();
        let clients = listed.lines().filter_map(|line| line.split_whitespace().nth(2)?.rsplit(':').next());
        let clients = Vec::from_iter(clients).join(", ");
        assert!(!clients.is_empty(), "nobody is connected to port {port}");
        nft(&format!("add rule inet wall in tcp sport {{ {clients} }} tcp dport {port} drop"));
        nft(&format!("add rule inet wall in tcp dport {{ {clients} }} tcp sport {port} drop"));
    }

    /// Drops all packets to and from a port, as if its machine were gone.
    pub fn unplug(&self, port: u16) {
        nft(&format!(
            "add rule inet wall in tcp dport {port} drop; add rule inet wall in tcp sport {port} drop"
        ));
    }

    pub fn heal(&self) {
        nft("flush chain inet wall in");
    }
}

/// Prints how long after a peer had vanished something happened, and asserts that this was about a minute at most.
#[track_caller]
#[allow(clippy::print_stderr, reason = "the time is a result of the test")]
pub fn assert_soon(what: &str, vanished: Instant) {
    let took = vanished.elapsed();
    eprintln!("{what} after {:.0} s", took.as_secs_f64());
    assert!(took < LIMIT, "{what} only after {took:?}");
}

/// The port of an address or a URL without a path.
pub fn port_of(address: &str) -> u16 {
    address.rsplit(':').next().and_then(|port| port.parse().ok()).expect("the address should end in a port")
}

fn nft(commands: &str) {
    run(Command::new("nft").arg(commands)).ok();
}
