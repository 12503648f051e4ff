//! The files of a joining node: keys, settings, the network file, and the change that admits the node.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};

use anyhow::{Context as _, Result, bail, ensure};
use genesis::NetworkFile;
use ledger_types::VoteKey;
use ledger_types::signature::Curve;
use ledger_types::topology::NetKey;
use txfamilies::topology::TopologyChange;

use super::flags::Join;
use crate::joining::{CHANGE_FILE, ServedNetwork, peers};
use dgt::config::{FileValues, file_values, format_peers, has_password, parse_peers, template_with};
use dgt::home::Home;
use dgt::home::keys::{KeyFiles, generate};
use dgt::home::network_file::{read_network, write_whole, write_with_mode};
use dgt::home::node_keys::{self, ed25519};
use dgt::home::signing_key::SigningKey;
use dgt::home::unused;

/// How far the API port is above the network port. Test networks use the same offset: 8101 and 8108.
const API_PORT_DISTANCE: u16 = 7;

pub(super) struct MachineKeys {
    vote: SigningKey,
    net: SigningKey,
}

impl MachineKeys {
    /// Reads the keys. A missing key is generated but not yet written to disk. If the node has voted before, a missing
    /// key is an error instead.
    pub(super) fn read_or_make(home: &Home) -> Result<Self> {
        let key = |name| match home.vote_generation_file().exists() {
            true => Ok(node_keys::read_needed(home, name)?),
            false => node_keys::read(home, name)?.map_or_else(|| generate(Curve::Ed25519), Ok),
        };
        Ok(Self { vote: key("vote")?, net: key("net")? })
    }

    pub(super) fn public(&self) -> Result<(VoteKey, NetKey)> {
        Ok((VoteKey(ed25519(&self.vote)?), NetKey(ed25519(&self.net)?)))
    }

    fn write(&self, home: &Home) -> Result<()> {
        for (name, key) in [("vote", &self.vote), ("net", &self.net)] {
            if node_keys::read(home, name)?.is_none_or(|stored| stored.public_key() != key.public_key()) {
                KeyFiles::new(&home.keys(), name).write(key, false)?;
            }
        }
        Ok(())
    }
}

/// Fails if the folder belongs to another network.
pub(super) fn check_network(home: &Home, network: &NetworkFile) -> Result<()> {
    let has_ledger = unused::has_ledger(&home.data());
    if !has_ledger && !home.network_file().exists() {
        return Ok(());
    }
    let stored = read_network(&home.network_file())?.lineage();
    let folder = home.path().display();
    ensure!(
        stored.is_begin_of(&network.lineage()),
        "{folder} belongs to network {}; use another folder",
        stored.current()
    );
    ensure!(
        !has_ledger || stored == network.lineage(),
        "the network was rolled back, but the ledger in {folder} was not. Run `dgt rollback` on that folder first"
    );
    Ok(())
}

pub(super) fn write(
    home: &Home,
    join: &Join,
    network: &ServedNetwork,
    keys: &MachineKeys,
    change: Option<&TopologyChange>,
) -> Result<()> {
    let file = home.settings_file();
    let stored = if file.exists() { file_values(&file)? } else { FileValues::new() };
    let values = settings(join, network, stored.clone())?;
    home.create()?;
    // Write the network file first. If this command is interrupted, that file keeps `dgt start` from creating a
    // single-node network.
    write_whole(&home.network_file(), &network.file.to_toml())?;
    let had_keys = node_keys::read(home, "vote")?.is_some();
    keys.write(home)?;
    if had_keys {
        // Whether or not these keys have a seat now, they may have had one earlier, which the node must not take again.
        dgt::raise_reached_epoch(home, network.file.lineage().current(), network.epoch)?;
    }
    if values != stored {
        write_with_mode(&file, &template_with(&values), if has_password(&values) { 0o600 } else { 0o666 })?;
    }
    change.map_or(Ok(()), |change| {
        write_whole(&home.path().join(CHANGE_FILE), &format!("{}\n", change.to_json()))
    })
}

/// Adds the settings of a joining node to the operator's existing settings.
fn settings(join: &Join, network: &ServedNetwork, mut values: FileValues) -> Result<FileValues> {
    let default_listen = listen_address(&join.address)?;
    if join.api.is_some() || !values.contains_key("api.address") {
        let port = default_listen.port().checked_add(API_PORT_DISTANCE);
        let api = join.api.or(port.map(|port| (Ipv4Addr::LOCALHOST, port).into()));
        values.insert(
            "api.address",
            api.context(
                "there is no default port for the REST interface, because the node's own port is too high. \
                 Choose the address of the REST interface with --api",
            )?
            .to_string(),
        );
    }
    let known = parse_peers(values.get("network.peers").map_or("", String::as_str));
    let known = known.map_err(anyhow::Error::msg).context("network.peers")?;
    let peers = peers(network, &join.urls[0], Some(&join.name), known)?;
    // Remove `network.follow`, which would make the node a replica. A replica never votes.
    values.remove("network.follow");
    values.extend([
        ("network.address", join.listen.unwrap_or(default_listen).to_string()),
        ("network.advertise", join.address.clone()),
        ("network.peers", format_peers(&peers)),
        ("network.join", join.urls.join(",")),
    ]);
    values.extend(network.checkpoint.map(|checkpoint| ("network.checkpoint", checkpoint.to_string())));
    Ok(values)
}

fn listen_address(address: &str) -> Result<SocketAddr> {
    let (host, port) = address.rsplit_once(':').context("--address has no port")?;
    let ip = match host.trim_matches(['[', ']']).parse::<IpAddr>() {
        Ok(ip) if ip.is_unspecified() => {
            bail!("--address {address}: peers cannot dial a wildcard; use this machine's name or IP address")
        }
        Ok(ip) if ip.is_loopback() => ip,
        Ok(IpAddr::V6(_)) => Ipv6Addr::UNSPECIFIED.into(),
        Err(_) if host.eq_ignore_ascii_case("localhost") => Ipv4Addr::LOCALHOST.into(),
        _ => Ipv4Addr::UNSPECIFIED.into(),
    };
    Ok(SocketAddr::new(ip, port.parse()?))
}

#[cfg(test)]
mod tests {
    use super::listen_address;

    #[test]
    fn a_node_listens_on_all_interfaces_unless_its_address_is_loopback() {
        let listens = ["localhost:1", "[::1]:1", "new.example:1", "[2001:db8::1]:1"]
            .map(|address| listen_address(address).unwrap().to_string());
        assert_eq!(listens, ["127.0.0.1:1", "[::1]:1", "0.0.0.0:1", "[::]:1"]);
    }
}
