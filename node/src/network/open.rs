//! Sets up networking: binds the port and checks the net key before any task is started.

use std::collections::BTreeSet;
use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr};

use anyhow::{Context as _, Result, bail};
use ledger_types::{NetworkId, PrivateKey, PublicKey};
use libp2p::Swarm;
use libp2p::identity::{Keypair, ed25519};
use libp2p::swarm;
use tokio_util::sync::CancellationToken;

use super::gate::ConnectionGate;
use super::link::Inbox;
use super::links::Links;
use super::manager::ConnectionManager;
use super::transport::Transport;
use crate::thread;

/// Maximum number of streams under negotiation per connection. Further ones are dropped.
const NEGOTIATING: usize = 8;

#[derive(Clone, Debug)]
pub(crate) struct Config {
    /// The network id is part of the handshake, so nodes of different networks cannot connect.
    pub network_id: NetworkId,
    pub net_key: PrivateKey,
    pub transport: Transport,
    /// The address to listen on.
    pub address: SocketAddr,
}

/// A network layer that is bound to its port but not yet started. Once started, it performs the I/O for the links.
pub(crate) struct Network {
    swarm: Swarm<ConnectionGate>,
    links: Links,
    transport: Transport,
    stop: CancellationToken,
}

/// Binds the port. All connections are refused until a roster is set. Must be called within a tokio runtime.
pub(crate) fn open(config: Config) -> Result<(Links, Network)> {
    let Config { network_id, net_key, transport, address } = config;
    let key = keypair(&net_key)?;
    let gate = ConnectionGate::new(BTreeSet::new(), transport.names(network_id)?);
    let connections = transport.connections(&key, network_id)?;
    let config = swarm::Config::with_tokio_executor().with_max_negotiating_inbound_streams(NEGOTIATING);
    let mut swarm = Swarm::new(connections, gate, key.public().to_peer_id(), config);
    listen(&mut swarm, transport, address)
        .with_context(|| format!("network.address: listening on {address}"))?;
    let links = Links::new(transport);
    let stop = CancellationToken::new();
    Ok((links.clone(), Network { swarm, links, transport, stop }))
}

/// Binds the port. As with the REST port, `[::]` means all addresses, including IPv4 ones.
fn listen(swarm: &mut Swarm<ConnectionGate>, transport: Transport, address: SocketAddr) -> Result<()> {
    transport.probe(address)?;
    swarm.listen_on(transport.multiaddress(address))?;
    if address.ip() == Ipv6Addr::UNSPECIFIED {
        swarm.listen_on(transport.multiaddress((Ipv4Addr::UNSPECIFIED, address.port()).into()))?;
    }
    Ok(())
}

fn keypair(key: &PrivateKey) -> Result<Keypair> {
    if !matches!(key.public_key(), PublicKey::Ed25519(_)) {
        bail!("the net key must be an ed25519 key");
    }
    // Copy the key, because `try_from_bytes` wipes its input.
    let mut secret = *key.secret_bytes();
    Ok(ed25519::SecretKey::try_from_bytes(&mut secret).map(ed25519::Keypair::from)?.into())
}

impl Network {
    /// Lets the first few nodes that connect become peers, although no roster lists them.
    pub(crate) fn admitting_strangers(mut self) -> Self {
        self.swarm.behaviour_mut().is_open = true;
        self
    }

    /// Starts the connection manager, which runs until the returned token is cancelled. Must be called within
    /// a tokio runtime. If the task panics, `on_panic` is called with the reason.
    pub(crate) fn start(
        self,
        inbox: impl Inbox,
        on_panic: impl FnOnce(String) + Send + 'static,
    ) -> CancellationToken {
        let mut process = [0; 16];
        // Unlikely to fail: opening the port also needs random numbers and would have failed first.
        if let Err(error) = getrandom::fill(&mut process) {
            tracing::error!(%error, "the system's random number generator failed");
        }
        let Self { swarm, links, transport, stop } = self;
        let manager = ConnectionManager::new(swarm, links, inbox, process, transport);
        thread::spawn_task("links", manager.run(stop.clone()), on_panic);
        stop
    }
}
