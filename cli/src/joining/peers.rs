//! The addresses at which a joining node dials the validators.

use std::net::SocketAddr;

use anyhow::Result;
use txfamilies::topology::is_endpoint;

use super::network::ServedNetwork;
use crate::ask::tell;
use crate::output::printable;
use dgt::home::names;

/// Adds the validators that are missing from `peers`, except `own`. `url` is the node that served `network`.
pub(crate) fn peers(
    network: &ServedNetwork,
    url: &str,
    own: Option<&str>,
    mut peers: Vec<(String, String)>,
) -> Result<Vec<(String, String)>> {
    let committee = &network.committee;
    for (id, validator) in
        committee.validators().filter(|(_, validator)| Some(validator.name.as_str()) != own)
    {
        let is_meant = |name: &str| names::find(committee, name) == Some(id);
        if peers.iter().any(|(name, _)| is_meant(name)) {
            continue;
        }
        let name = &validator.name;
        match network.addresses.get(name).and_then(|address| dialable(address, url)) {
            Some(address) if is_meant(name) && !name.contains([',', '=', ' ']) => {
                peers.push((name.clone(), address));
            }
            Some(address) => peers.push((id.to_string(), address)),
            None => tell(format_args!(
                "note: the address of {} is unknown, so this node cannot dial that peer. Add the address to \
                 network.peers",
                printable(name)
            )),
        }
    }
    Ok(peers)
}

/// Makes a reported address dialable, or returns `None` if it is invalid. A wildcard IP is replaced with the host of
/// `url`: the node at `url` reports its own address as a wildcard if it listens on all interfaces and has no advertised
/// address.
fn dialable(address: &str, url: &str) -> Option<String> {
    let address = match address.parse::<SocketAddr>() {
        Ok(socket) if socket.ip().is_unspecified() => {
            format!("{}:{}", dgt_client::url::parsed(url)?.host()?, socket.port())
        }
        _ => address.to_owned(),
    };
    is_endpoint(&address).then_some(address)
}

#[cfg(test)]
mod tests {
    use super::dialable;

    #[test]
    fn a_wildcard_stands_for_the_node_that_was_asked_and_invalid_addresses_are_dropped() {
        let url = "https://a1.example:8108";
        assert_eq!(dialable("0.0.0.0:8101", url).unwrap(), "a1.example:8101");
        assert_eq!(dialable("a2.example:8101", url).unwrap(), "a2.example:8101");
        assert_eq!(dialable("a2.example:1,b1=b1.example:1", url), None);
    }
}
