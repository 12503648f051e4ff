//! The part of the network code that runs inside libp2p. It decides who may connect, and opens streams on the
//! connections.
//!
//! Streams are opened here, and not by `libp2p-stream`, because that keeps a sender for every connection that ever
//! existed.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::net::IpAddr;
use std::task::{Context, Poll, Waker};

use libp2p::core::Endpoint;
use libp2p::core::transport::PortUse;
use libp2p::multiaddr::Protocol;
use libp2p::swarm::{
    ConnectionDenied, ConnectionId, FromSwarm, ListenFailure, NetworkBehaviour, NotifyHandler, Stream,
    THandlerInEvent, ToSwarm,
};
use libp2p::{Multiaddr, PeerId};
use thiserror::Error;
use tokio::time::Instant;

use super::budget::Budget;
use super::streams::{Names, Open, StreamOutcome, StreamUse, Streams};

/// Limits on concurrent handshakes with unknown addresses, in total and for each address.
const STRANGERS: usize = 16;
const STRANGERS_PER_ADDRESS: usize = 2;
/// Limit on concurrent handshakes with each known peer address. These slots are reserved for that address.
const PER_KNOWN_ADDRESS: usize = 64;
/// Maximum handshakes per second. All unknown addresses share one limit, and each known address has its own. Bursts of
/// up to [`BURST`] seconds' worth are allowed. Each handshake costs about a millisecond.
const HANDSHAKES: f64 = 20.0;
const BURST: f64 = 4.0;
/// How many addresses are remembered for each peer.
const ADDRESSES: usize = 4;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Error)]
enum ConnectionRefusal {
    #[error("too many handshakes at once")]
    Crowded,
    #[error("not a validator of this network")]
    Stranger,
    #[error("banned after a protocol violation")]
    Banned,
}

impl From<ConnectionRefusal> for ConnectionDenied {
    fn from(refusal: ConnectionRefusal) -> Self {
        Self::new(refusal)
    }
}

/// An event on a connection.
#[derive(Debug)]
pub(super) enum Brought {
    Ready(OpenStream),
    /// The peer does not support this network's stream protocols.
    Foreign(ConnectionId),
    WithoutVitals(ConnectionId),
}

#[derive(Debug)]
pub(super) struct OpenStream {
    pub(super) connection: ConnectionId,
    pub(super) way: StreamUse,
    /// Whether the peer opened the stream. Only the side that opens a stream sends frames on it.
    pub(super) is_inbound: bool,
    pub(super) stream: Stream,
}

/// Accepts connections from validators, and opens streams on them.
#[derive(Debug)]
pub(super) struct ConnectionGate {
    peers: BTreeSet<PeerId>,
    /// Whether nodes that are not in `peers` may connect, too.
    pub(super) is_open: bool,
    names: Names,
    /// The addresses of each peer, newest last.
    known: BTreeMap<PeerId, VecDeque<IpAddr>>,
    /// Handshake rate limits: one shared by all unknown addresses, and one for each known address.
    strangers: Budget,
    of_known: BTreeMap<IpAddr, Budget>,
    banned: BTreeSet<PeerId>,
    /// Inbound connections that are still in their handshake.
    pending: BTreeMap<ConnectionId, Option<IpAddr>>,
    events: VecDeque<ToSwarm<Brought, Open>>,
    waker: Option<Waker>,
}

impl ConnectionGate {
    pub(super) fn new(peers: BTreeSet<PeerId>, names: Names) -> Self {
        Self {
            peers,
            is_open: false,
            names,
            known: BTreeMap::new(),
            strangers: Budget::new(HANDSHAKES, BURST),
            of_known: BTreeMap::new(),
            banned: BTreeSet::new(),
            pending: BTreeMap::new(),
            events: VecDeque::new(),
            waker: None,
        }
    }

    pub(super) fn add_peer(&mut self, peer: PeerId) {
        self.peers.insert(peer);
    }

    pub(super) fn remove_peer(&mut self, peer: &PeerId) {
        self.peers.remove(peer);
        self.known.remove(peer);
        self.banned.remove(peer);
    }

    /// Remembers an address of a peer.
    pub(super) fn know(&mut self, peer: PeerId, address: IpAddr) {
        let address = address.to_canonical();
        let known = self.known.entry(peer).or_default();
        if !known.contains(&address) {
            known.push_back(address);
            if known.len() > ADDRESSES {
                known.pop_front();
            }
            self.of_known.entry(address).or_insert_with(|| Budget::new(HANDSHAKES, BURST));
            let known = &self.known;
            self.of_known.retain(|address, _| known.values().flatten().any(|it| it == address));
        }
    }

    /// Bans a peer, or lifts its ban.
    pub(super) fn set_banned(&mut self, peer: PeerId, is_banned: bool) {
        match is_banned {
            true => self.banned.insert(peer),
            false => self.banned.remove(&peer),
        };
    }

    /// Opens the streams that this node sends on.
    pub(super) fn open(&mut self, peer_id: PeerId, connection: ConnectionId) {
        let handler = NotifyHandler::One(connection);
        self.events.push_back(ToSwarm::NotifyHandler { peer_id, handler, event: Open });
        if let Some(waker) = self.waker.take() {
            waker.wake();
        }
    }

    fn admit(&mut self, address: Option<IpAddr>) -> Result<(), ConnectionRefusal> {
        let of_address = self.pending.values().filter(|pending| **pending == address).count();
        let is_known = |address: &Option<IpAddr>| address.is_some_and(|it| self.of_known.contains_key(&it));
        let strangers = self.pending.values().filter(|pending| !is_known(pending)).count();
        let now = Instant::now();
        let is_free = match address.and_then(|address| self.of_known.get_mut(&address)) {
            Some(budget) => of_address < PER_KNOWN_ADDRESS && budget.try_take(1.0, now),
            None => {
                let has_place = strangers < STRANGERS && of_address < STRANGERS_PER_ADDRESS;
                has_place && self.strangers.try_take(1.0, now)
            }
        };
        if is_free { Ok(()) } else { Err(ConnectionRefusal::Crowded) }
    }

    fn check(&self, peer: &PeerId) -> Result<(), ConnectionRefusal> {
        match (self.is_open || self.peers.contains(peer), self.banned.contains(peer)) {
            (false, _) => Err(ConnectionRefusal::Stranger),
            (true, true) => Err(ConnectionRefusal::Banned),
            (true, false) => Ok(()),
        }
    }
}

impl NetworkBehaviour for ConnectionGate {
    type ConnectionHandler = Streams;
    type ToSwarm = Brought;

    fn handle_pending_inbound_connection(
        &mut self,
        connection: ConnectionId,
        _local: &Multiaddr,
        remote: &Multiaddr,
    ) -> Result<(), ConnectionDenied> {
        let address = ip_of(remote);
        self.admit(address)?;
        self.pending.insert(connection, address);
        Ok(())
    }

    fn handle_established_inbound_connection(
        &mut self,
        connection: ConnectionId,
        peer: PeerId,
        _local: &Multiaddr,
        _remote: &Multiaddr,
    ) -> Result<Streams, ConnectionDenied> {
        self.pending.remove(&connection);
        self.check(&peer)?;
        Ok(Streams::new(self.names.clone()))
    }

    fn handle_established_outbound_connection(
        &mut self,
        _connection: ConnectionId,
        peer: PeerId,
        _address: &Multiaddr,
        _role: Endpoint,
        _port_use: PortUse,
    ) -> Result<Streams, ConnectionDenied> {
        self.check(&peer)?;
        Ok(Streams::new(self.names.clone()))
    }

    fn on_swarm_event(&mut self, event: FromSwarm<'_>) {
        if let FromSwarm::ListenFailure(ListenFailure { connection_id, .. }) = event {
            self.pending.remove(&connection_id);
        }
    }

    fn on_connection_handler_event(
        &mut self,
        _peer: PeerId,
        connection: ConnectionId,
        outcome: StreamOutcome,
    ) {
        let brought = match outcome {
            StreamOutcome::Opened { way, is_inbound, stream } => {
                Brought::Ready(OpenStream { connection, way, is_inbound, stream })
            }
            StreamOutcome::Refused => Brought::Foreign(connection),
            StreamOutcome::WithoutVitals => Brought::WithoutVitals(connection),
        };
        self.events.push_back(ToSwarm::GenerateEvent(brought));
    }

    fn poll(&mut self, context: &mut Context<'_>) -> Poll<ToSwarm<Brought, THandlerInEvent<Self>>> {
        match self.events.pop_front() {
            Some(event) => Poll::Ready(event),
            None => {
                self.waker = Some(context.waker().clone());
                Poll::Pending
            }
        }
    }
}

pub(super) fn ip_of(address: &Multiaddr) -> Option<IpAddr> {
    address.iter().find_map(|part| match part {
        Protocol::Ip4(ip) => Some(IpAddr::V4(ip)),
        Protocol::Ip6(ip) => Some(IpAddr::V6(ip).to_canonical()),
        _ => None,
    })
}

#[cfg(test)]
mod tests {
    use std::net::{IpAddr, Ipv4Addr};

    use libp2p::PeerId;
    use libp2p::swarm::ConnectionId;

    use super::{
        ConnectionGate, ConnectionRefusal, Names, PER_KNOWN_ADDRESS, STRANGERS, STRANGERS_PER_ADDRESS,
    };

    fn gate() -> ConnectionGate {
        ConnectionGate::new([].into(), Names::new(None).expect("the protocol names should be valid"))
    }

    fn ip(last: u8) -> Option<IpAddr> {
        Some(IpAddr::V4(Ipv4Addr::new(10, 0, 0, last)))
    }

    #[test]
    fn unknown_addresses_cannot_use_up_the_slots_of_known_ones() {
        let mut gate = gate();
        gate.know(PeerId::random(), ip(1).unwrap());
        let mut next = 0;
        let mut fill = |gate: &mut ConnectionGate, address| {
            let mut taken = 0;
            while gate.admit(address).is_ok() {
                gate.pending.insert(ConnectionId::new_unchecked(next), address);
                (next, taken) = (next + 1, taken + 1);
            }
            taken
        };
        let strangers: usize = (2..200).map(|last| fill(&mut gate, ip(last))).sum();
        assert_eq!(strangers, STRANGERS);
        assert_eq!(gate.pending.values().filter(|it| **it == ip(2)).count(), STRANGERS_PER_ADDRESS);
        assert_eq!(gate.admit(ip(200)), Err(ConnectionRefusal::Crowded));
        assert_eq!(fill(&mut gate, ip(1)), PER_KNOWN_ADDRESS, "known addresses should have reserved slots");
    }

    #[test]
    fn only_the_newest_addresses_of_a_peer_are_remembered() {
        let mut gate = gate();
        let peer = PeerId::random();
        (1..200).for_each(|last| gate.know(peer, ip(last).unwrap()));
        let known: Vec<IpAddr> = gate.of_known.keys().copied().collect();
        assert_eq!(known, [196, 197, 198, 199].map(|last| ip(last).unwrap()));
    }

    #[test]
    fn short_handshakes_count_towards_the_rate_limit() {
        let mut gate = gate();
        let admitted = (0..1_000).filter(|_| gate.admit(ip(9)).is_ok()).count();
        assert!((80..90).contains(&admitted), "{admitted}");
    }
}
