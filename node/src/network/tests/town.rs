//! A test network whose nodes run only the link layer.

use std::net::SocketAddr;
use std::time::Duration;

use bytes::Bytes;
use consensus::Recipients;
use ledger_types::signature::Curve;
use ledger_types::topology::NetKey;
use ledger_types::{NetworkId, PrivateKey, PublicKey, ValidatorId};
use tokio::sync::mpsc;
use tokio::time::timeout;
use tokio_util::sync::CancellationToken;

use super::super::frames::SILENCE;
use super::super::trouble::LinkProblem;
use super::super::{Config, Inbox, Links, PeerConfig, Roster, StreamKind, Transport, open};

/// Timeout for every wait in a test.
pub(super) const PATIENCE: Duration = Duration::from_secs(30);

/// An event that an inbox received.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Told {
    Frame(ValidatorId, StreamKind, Bytes),
    Displaced,
}

struct Recorder(mpsc::UnboundedSender<Told>);

impl Inbox for Recorder {
    async fn take(&self, from: NetKey, way: StreamKind, frame: Bytes) -> Result<(), String> {
        assert_ne!(&frame[..], b"panic", "the test requested this panic");
        if &frame[..] == b"junk" {
            return Err("junk".to_owned());
        }
        if &frame[..] == b"pause" {
            tokio::time::sleep(SILENCE + Duration::from_secs(2)).await;
        }
        let from = (0..10).find(|node| net_key(*node) == from).map(place).unwrap();
        let _ = self.0.send(Told::Frame(from, way, frame));
        Ok(())
    }

    fn displaced(&self, _by: &[ValidatorId]) {
        let _ = self.0.send(Told::Displaced);
    }
}

pub(super) fn place(node: u16) -> ValidatorId {
    ValidatorId { cluster: 0, node }
}

pub(super) fn key(node: u16) -> PrivateKey {
    PrivateKey::from_bytes(Curve::Ed25519, [u8::try_from(node).unwrap() + 1; 32]).unwrap()
}

pub(super) fn net_key(node: u16) -> NetKey {
    match key(node).public_key() {
        PublicKey::Ed25519(bytes) => NetKey(bytes),
        PublicKey::Secp256k1(_) => unreachable!("the key was created as an ed25519 key"),
    }
}

/// Keeps a port bound until this value is dropped.
pub(super) enum Held {
    Tcp(std::net::TcpListener),
    Udp(std::net::UdpSocket),
}

impl Held {
    pub(super) fn bind(transport: Transport, address: &str) -> Self {
        match transport {
            Transport::Tcp => Self::Tcp(std::net::TcpListener::bind(address).unwrap()),
            Transport::Quic => Self::Udp(std::net::UdpSocket::bind(address).unwrap()),
        }
    }

    fn address(&self) -> SocketAddr {
        match self {
            Self::Tcp(socket) => socket.local_addr().unwrap(),
            Self::Udp(socket) => socket.local_addr().unwrap(),
        }
    }
}

pub(super) fn free_port(transport: Transport) -> SocketAddr {
    Held::bind(transport, "127.0.0.1:0").address()
}

/// The ports that a test network's nodes listen on.
pub(super) struct Town {
    transport: Transport,
    pub(super) network_id: NetworkId,
    pub(super) addresses: Vec<SocketAddr>,
}

/// A node's links, and a receiver for everything that arrives in its inbox.
pub(super) struct Node {
    pub(super) links: Links,
    told: mpsc::UnboundedReceiver<Told>,
    pub(super) stop: CancellationToken,
}

impl Town {
    pub(super) fn over(transport: Transport, size: usize) -> Self {
        // All are held at once, because the kernel may hand out a released port again.
        let held: Vec<Held> = (0..size).map(|_| Held::bind(transport, "127.0.0.1:0")).collect();
        let addresses = held.iter().map(Held::address).collect();
        Self { transport, network_id: NetworkId([7; 32]), addresses }
    }

    pub(super) fn roster(&self, own: u16) -> Roster {
        let peer = |(node, address): (u16, &SocketAddr)| {
            (
                net_key(node),
                PeerConfig {
                    name: place(node).to_string(),
                    place: Some(place(node)),
                    handover: None,
                    addresses: vec![address.to_string()],
                },
            )
        };
        let peers = (0..).zip(&self.addresses).filter(|(node, _)| *node != own).map(peer).collect();
        Roster { epoch: 0, peers, believed: 1 }
    }

    pub(super) fn config(&self, own: u16) -> Config {
        Config {
            network_id: self.network_id,
            net_key: key(own),
            transport: self.transport,
            address: self.addresses[usize::from(own)],
        }
    }

    pub(super) async fn start(&self, own: u16) -> Node {
        start(self.config(own), self.roster(own)).await
    }
}

pub(super) async fn start(config: Config, roster: Roster) -> Node {
    let opened = async {
        loop {
            match open(config.clone()) {
                Ok(opened) => break opened,
                // QUIC releases its port when its last connection is closed, a moment after the node has
                // stopped.
                Err(error) if format!("{error:#}").contains("in use") => {
                    tokio::time::sleep(Duration::from_millis(10)).await;
                }
                Err(error) => panic!("{error:#}"),
            }
        }
    };
    let (links, network) = timeout(PATIENCE, opened).await.expect("timed out waiting for the port");
    links.set_roster(roster);
    let (tell, told) = mpsc::unbounded_channel();
    Node { links, told, stop: network.start(Recorder(tell), |reason| panic!("{reason}")) }
}

impl Node {
    pub(super) async fn next(&mut self) -> Told {
        timeout(PATIENCE, self.told.recv())
            .await
            .expect("nothing arrived in time")
            .expect("the node should be running")
    }

    /// Waits until the inbox receives `what`, discarding anything before it.
    pub(super) async fn hears(&mut self, what: &Told) {
        while self.next().await != *what {}
    }

    /// Waits until a link is up.
    pub(super) async fn links_to(&self, peer: u16) {
        self.sees(peer, true).await;
    }

    /// Waits for a link to go down and come back up.
    pub(super) async fn links_again_to(&self, peer: u16) {
        self.sees(peer, false).await;
        self.sees(peer, true).await;
    }

    pub(super) async fn sees(&self, peer: u16, is_up: bool) {
        let mut link = self.links.peer(&net_key(peer)).unwrap().watch();
        timeout(PATIENCE, link.wait_for(|is| *is == is_up))
            .await
            .expect("timed out waiting for the link to change")
            .unwrap();
    }

    /// Waits until `trouble` is reported for the link to `peer`.
    pub(super) async fn is_told(&self, peer: u16, trouble: &LinkProblem) {
        let is_known = || {
            let states = self.links.states();
            let known = states.into_iter().find(|state| state.peer == place(peer)).and_then(|it| it.trouble);
            known.as_ref() == Some(trouble)
        };
        let wait = async {
            while !is_known() {
                tokio::time::sleep(Duration::from_millis(10)).await;
            }
        };
        timeout(PATIENCE, wait)
            .await
            .unwrap_or_else(|_| panic!("{peer} {trouble}: {:?}", self.links.states()));
    }

    pub(super) fn says(&self, way: StreamKind, frame: &'static [u8]) {
        self.links.put(Recipients::Others, way, &Bytes::from_static(frame));
    }
}

impl Drop for Node {
    fn drop(&mut self) {
        self.stop.cancel();
    }
}
