//! Checks the addresses of the other validators in this node's settings against the network file.

use std::collections::BTreeMap;
use std::net::SocketAddr;

use anyhow::{Result, bail};
use consensus::quorum::faulty;
use genesis::Genesis;
use ledger_types::topology::Validator;
use ledger_types::{PrivateKey, PublicKey, Topology, ValidatorId};

use crate::config::Settings;
use crate::names;
use crate::network::{Config, PeerConfig};

/// The configuration of the links. `None` in a network of one.
///
/// # Errors
/// Names what is missing or wrong in the settings or keys.
pub(crate) fn network_config(
    settings: &Settings,
    genesis: &Genesis,
    own: ValidatorId,
    net_key: PrivateKey,
) -> Result<Option<Config>> {
    let topology = &genesis.topology;
    let mut addresses = addresses(settings, topology)?;
    let count = topology.validators().count();
    if count == 1 {
        return Ok(None);
    }
    let Some(address) = settings.network else {
        bail!(
            "network.address is not set: in a network of {count} validators, this node needs an IP:PORT to \
             listen on"
        );
    };
    let transport = settings.transport;
    if !transport.is_built() {
        bail!(
            "network.transport is {transport}, but this dgt was built without the cargo feature {transport}"
        );
    }
    let is_of = |validator: &Validator| PublicKey::Ed25519(validator.net_key.0) == net_key.public_key();
    if !topology.validator(own).is_some_and(is_of) {
        let other = topology.validators().find(|(_, validator)| is_of(validator));
        let whose = other.map(|(id, _)| format!(", but the one for {}", names::both(topology, id)));
        let own = names::both(topology, own);
        bail!("the net key is not the one that the network file has for {own}{}", whose.unwrap_or_default());
    }
    // All nodes may use the same list, so it may contain this node, too.
    let mut peers = BTreeMap::new();
    let mut lacking = Vec::new();
    for (id, validator) in topology.validators().filter(|(id, _)| *id != own) {
        match addresses.remove(&id) {
            Some(address) => _ = peers.insert(id, PeerConfig { net_key: validator.net_key, address }),
            None => lacking.push(names::both(topology, id)),
        }
    }
    if !lacking.is_empty() {
        bail!("network.peers has no address for {}", lacking.join(", "));
    }
    let believed = faulty(count) + 1;
    Ok(Some(Config { network_id: genesis.lineage.current(), net_key, transport, address, peers, believed }))
}

/// The addresses in the settings, by validator.
///
/// # Errors
/// If a name is not in the network file, or two names belong to the same validator.
pub(crate) fn addresses(settings: &Settings, topology: &Topology) -> Result<BTreeMap<ValidatorId, String>> {
    let mut addresses = BTreeMap::new();
    let mut strangers = Vec::new();
    for (name, address) in &settings.peers {
        match names::find(topology, name) {
            None => strangers.push(name.as_str()),
            Some(peer) if addresses.insert(peer, address.clone()).is_some() => {
                bail!("network.peers has two addresses for {}", names::both(topology, peer));
            }
            Some(_) => {}
        }
    }
    if !strangers.is_empty() {
        let strangers = strangers.join(", ");
        bail!("network.peers names validators that are not in the network file: {strangers}");
    }
    Ok(addresses)
}

/// The address at which others reach this node: its network address, or its API address in a single-node network.
pub(crate) fn endpoint(settings: &Settings, api: SocketAddr) -> String {
    let own = settings.network.unwrap_or(api).to_string();
    settings.transport.endpoint(settings.advertise.as_ref().unwrap_or(&own))
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, reason = "tests")]

    use super::{endpoint, network_config};
    use crate::config::Settings;
    use crate::network::Transport;
    use crate::testing::{key, network, validator};

    fn settings(nodes: &[u16]) -> Settings {
        let peer = |node: &u16| (validator(*node).to_string(), format!("10.0.0.{node}:8101"));
        Settings {
            network: Some("10.0.0.1:8101".parse().unwrap()),
            peers: nodes.iter().map(peer).collect(),
            ..Settings::default()
        }
    }

    fn refusal(settings: &Settings, nodes: u8) -> String {
        network_config(settings, &network(nodes), validator(1), key(101)).unwrap_err().to_string()
    }

    #[test]
    fn every_other_validator_needs_an_address_and_unknown_names_are_refused() {
        let whole =
            network_config(&settings(&[1, 2, 3, 4]), &network(4), validator(1), key(101)).unwrap().unwrap();
        let peers: Vec<String> =
            whole.peers.iter().map(|(id, peer)| format!("{id} {}", peer.address)).collect();
        let others = ["c1-2 10.0.0.2:8101", "c1-3 10.0.0.3:8101", "c1-4 10.0.0.4:8101"];
        assert_eq!(peers, others, "this node's own address is ignored");
        assert_eq!(whole.believed, 2);
        assert_eq!(refusal(&settings(&[3]), 4), "network.peers has no address for c1-2, c1-4");
        let strange = refusal(&settings(&[2, 3, 9]), 3);
        assert!(strange.ends_with("not in the network file: c1-9"), "{strange}");
        let deaf = Settings { network: None, ..settings(&[2, 3]) };
        assert!(refusal(&deaf, 3).starts_with("network.address is not set"));
    }

    #[test]
    fn another_nodes_net_key_is_refused() {
        let wrong =
            network_config(&settings(&[2, 3]), &network(3), validator(1), key(102)).unwrap_err().to_string();
        assert_eq!(
            wrong,
            "the net key is not the one that the network file has for c1-1, but the one for c1-2"
        );
    }

    #[test]
    fn a_transport_that_is_not_built_in_is_refused() {
        let over_quic = Settings { transport: Transport::Quic, ..settings(&[2, 3]) };
        let made = network_config(&over_quic, &network(3), validator(1), key(101));
        match cfg!(feature = "quic") {
            true => assert_eq!(made.unwrap().unwrap().transport, Transport::Quic),
            false => assert!(made.unwrap_err().to_string().contains("the cargo feature quic")),
        }
    }

    #[test]
    fn a_network_of_one_needs_no_addresses() {
        assert!(network_config(&Settings::default(), &network(1), validator(1), key(101)).unwrap().is_none());
        assert!(refusal(&settings(&[2]), 1).contains("c1-2"), "a network of one has no c1-2");
    }

    #[test]
    fn the_endpoint_is_the_address_that_others_use() {
        let api = "127.0.0.1:8108".parse().unwrap();
        assert_eq!(endpoint(&Settings::default(), api), "tcp://127.0.0.1:8108");
        assert_eq!(endpoint(&settings(&[]), api), "tcp://10.0.0.1:8101");
        let over_quic = Settings { transport: Transport::Quic, ..settings(&[]) };
        assert_eq!(endpoint(&over_quic, api), "quic://10.0.0.1:8101");
        let behind = Settings { advertise: Some("a.example:1".to_owned()), ..settings(&[]) };
        assert_eq!(endpoint(&behind, api), "tcp://a.example:1");
    }
}
