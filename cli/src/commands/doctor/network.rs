//! Checks that the node and its peers can reach each other.

use std::collections::{BTreeMap, BTreeSet};
use std::net::{IpAddr, TcpStream, ToSocketAddrs as _};
use std::time::Duration;

use ledger_types::{Topology, ValidatorId};

use super::report::Finding;
use dgt::clusters;
use dgt::config::Settings;
use dgt::config::Transport;
use dgt::home::{names, peers};

/// Timeout for connecting to a peer.
const PATIENCE: Duration = Duration::from_secs(2);

/// Warns if `network.address` is a loopback address although a peer is on another machine.
pub(super) fn unreachable(
    topology: &Topology,
    settings: &Settings,
    own: Option<ValidatorId>,
) -> Option<Finding> {
    let is_local = |host: &str| {
        host == "localhost"
            || host.trim_matches(['[', ']']).parse::<IpAddr>().is_ok_and(|ip| ip.is_loopback())
    };
    let is_far = |address: &String| address.rsplit_once(':').is_some_and(|(host, _)| !is_local(host));
    // Look up peer names in `topology` only if this node's own place is known. If it is not, `topology` may be
    // outdated.
    let place = |name: &str| own.and(names::find(topology, name));
    let is_own = |name: &str| own.is_some() && place(name) == own;
    let (name, address) = settings.peers.iter().find(|(name, address)| !is_own(name) && is_far(address))?;
    let listen = settings.network.filter(|listen| listen.ip().is_loopback())?;
    let peer = place(name).map_or_else(|| name.clone(), |id| names::both(topology, id));
    let what =
        format!("network.address is {listen}, which only this machine can reach, but {peer} is at {address}");
    let fix = "set network.address to an address that the peers can reach, or to 0.0.0.0 with the same port";
    Some(Finding::warning(what, fix))
}

/// Checks that the peers accept connections. Their identity is not checked, because only a running node can verify it.
/// If this node has never been started (`has_begun` is false), its peers may not be running yet either. `declared`
/// contains the addresses recorded on the ledger.
pub(super) fn reach(
    topology: &Topology,
    declared: &BTreeMap<String, String>,
    settings: &Settings,
    own: ValidatorId,
    has_begun: bool,
) -> Vec<Finding> {
    if settings.transport != Transport::Tcp {
        return Vec::new();
    }
    let configured = match peers::resolve(settings, topology) {
        Ok((configured, _)) => configured,
        Err(error) => return vec![Finding::unchecked("the peers' addresses", &error)],
    };
    let failures: BTreeMap<ValidatorId, String> = std::thread::scope(|scope| {
        let others = topology.validators().filter(|(id, _)| *id != own);
        let dialling = others.map(|(id, validator)| {
            let addresses = configured.get(&id).into_iter().chain(declared.get(&validator.name));
            scope.spawn(move || Some((id, failure(addresses.collect())?)))
        });
        let dialling: Vec<_> = dialling.collect();
        dialling.into_iter().filter_map(|thread| thread.join().ok().flatten()).collect()
    });
    let mut findings: Vec<Finding> = failures
        .iter()
        .map(|(id, reason)| {
            let what = format!("cannot reach {} {reason}", names::both(topology, *id));
            let fix =
                "check with the peer's operator that the peer is running; if so, correct network.peers or the \
                 firewall rules";
            Finding::warning(what, fix)
        })
        .collect();
    if let Some(lacking) = clusters::lacking(topology, |id| !failures.contains_key(&id)) {
        let what = format!("too few validators can be reached: no block can become final ({lacking})");
        findings.push(match has_begun {
            true => Finding::error(what, "start the missing validators, or restore the connection to them"),
            false => Finding::warning(what, "start the peers too; this is normal if they have never run"),
        });
    }
    findings
}

/// Tries a peer's addresses, and returns the errors if none accepts a connection. Returns `None` if one accepts. Also
/// returns `None` if no address is known, because the peer then dials this node.
fn failure(addresses: BTreeSet<&String>) -> Option<String> {
    let reasons =
        addresses.into_iter().map(|address| Some(format!("at {address}: {}", connect(address).err()?)));
    Some(reasons.collect::<Option<Vec<_>>>()?.join(", nor ")).filter(|reasons| !reasons.is_empty())
}

/// Tries each IP address of a host until one accepts a connection. Returns the last error if none does.
fn connect(address: &str) -> Result<(), String> {
    let found =
        address.to_socket_addrs().map_err(|error| format!("its host name cannot be resolved: {error}"))?;
    let mut reason = "its host name resolves to no IP address".to_owned();
    for place in found {
        match TcpStream::connect_timeout(&place, PATIENCE) {
            Ok(_) => return Ok(()),
            Err(error) => reason = error.to_string(),
        }
    }
    Err(reason)
}
