//! The transport of the links: TCP with Noise and Yamux, or QUIC. All nodes of a network use the same one.

use std::net::{SocketAddr, TcpListener, UdpSocket};
use std::str::FromStr;
use std::time::Duration;
use std::{fmt, io};

use anyhow::{Context as _, Result};
use ledger_types::NetworkId;
use libp2p::core::muxing::StreamMuxerBox;
use libp2p::core::transport::Boxed;
use libp2p::core::upgrade::Version;
use libp2p::identity::Keypair;
use libp2p::multiaddr::Protocol;
use libp2p::{Multiaddr, PeerId, Transport as _, noise, tcp, yamux};

use super::muxer::Muxer;
use super::socket::PeerSocket;
use super::streams::Names;

/// Timeout for connecting and completing the handshake. A second timeout of the same length covers opening the streams
/// and receiving the peer's `Welcome`.
pub(super) const HANDSHAKE: Duration = Duration::from_secs(3);
/// Maximum number of streams per connection. Of its receive window of 1 GiB, Yamux keeps 256 KiB for each allowed stream,
/// and lets the open ones grow into the rest. So this limit gives a far link 2 MiB more, and no more than that if the peer
/// fakes its round-trip time.
const STREAMS: usize = 4_096 - 8;
/// The streams of a link take turns only until their bytes enter the socket. So it takes little that it cannot send yet,
/// or a vote would wait there behind a whole window of batches.
#[cfg(target_os = "linux")]
const UNSENT_BYTES: u32 = 16 << 10;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Transport {
    /// TCP with Noise and Yamux. The network id is the Noise prologue.
    #[default]
    Tcp,
    /// QUIC. Its handshake checks only the keys, so the network id is added to the stream protocol names instead.
    Quic,
}

/// Authenticated, multiplexed connections.
pub(super) type Connections = Boxed<(PeerId, StreamMuxerBox)>;

impl Transport {
    /// Whether this build supports the transport.
    pub(crate) fn is_built(self) -> bool {
        self == Self::Tcp || cfg!(feature = "quic")
    }

    /// Formats an address for display: the transport, then `HOST:PORT`.
    pub fn endpoint(self, address: &str) -> String {
        format!("{self}://{address}")
    }

    pub(super) fn multiaddress(self, address: SocketAddr) -> Multiaddr {
        let host = Multiaddr::from(address.ip());
        match self {
            Self::Tcp => host.with(Protocol::Tcp(address.port())),
            Self::Quic => host.with(Protocol::Udp(address.port())).with(Protocol::QuicV1),
        }
    }

    /// Checks that the port is free by binding and releasing it. libp2p enables TCP port reuse, so without this check
    /// two nodes could share a port, and each would get half of the connections.
    pub(super) fn probe(self, address: SocketAddr) -> io::Result<()> {
        match self {
            Self::Tcp => TcpListener::bind(address).map(drop),
            Self::Quic => UdpSocket::bind(address).map(drop),
        }
    }

    pub(super) fn names(self, network_id: NetworkId) -> Result<Names> {
        let bound_to = (self == Self::Quic).then_some(network_id);
        Names::new(bound_to).context("building the stream protocol names")
    }

    pub(super) fn connections(self, key: &Keypair, network_id: NetworkId) -> Result<Connections> {
        match self {
            Self::Tcp => over_tcp(key, network_id),
            Self::Quic => over_quic(key),
        }
    }
}

fn over_tcp(key: &Keypair, network_id: NetworkId) -> Result<Connections> {
    let noise = noise::Config::new(key).context("preparing the handshake")?;
    let mut muxer = yamux::Config::default();
    muxer.set_max_num_streams(STREAMS);
    let transport = tcp::tokio::Transport::new(tcp::Config::new().nodelay(true))
        .map(|stream, _| {
            #[cfg(target_os = "linux")]
            let _ = socket2::SockRef::from(&stream.0).set_tcp_notsent_lowat(UNSENT_BYTES);
            PeerSocket::new(stream)
        })
        .upgrade(Version::V1Lazy)
        .authenticate(noise.with_prologue(network_id.0.to_vec()))
        .multiplex(Muxer(muxer))
        .timeout(HANDSHAKE)
        .boxed();
    Ok(transport)
}

#[cfg(feature = "quic")]
fn over_quic(key: &Keypair) -> Result<Connections> {
    use super::frames::SILENCE;

    /// Maximum number of open streams per connection. An honest peer opens one for each kind of frame.
    const STREAMS: u32 = 16;
    /// Limits on unread bytes, per stream and per connection.
    const STREAM_BYTES: u32 = 1 << 20;
    const CONNECTION_BYTES: u32 = 6 << 20;

    let mut config = libp2p::quic::Config::new(key);
    config.handshake_timeout = HANDSHAKE;
    config.max_idle_timeout = u32::try_from(SILENCE.as_millis()).unwrap_or(u32::MAX);
    config.keep_alive_interval = SILENCE / 3;
    config.max_concurrent_stream_limit = STREAMS;
    (config.max_stream_data, config.max_connection_data) = (STREAM_BYTES, CONNECTION_BYTES);
    let transport = libp2p::quic::tokio::Transport::new(config)
        .map(|(peer, connection), _| (peer, StreamMuxerBox::new(connection)))
        .boxed();
    Ok(transport)
}

#[cfg(not(feature = "quic"))]
fn over_quic(_key: &Keypair) -> Result<Connections> {
    anyhow::bail!("this program was built without QUIC (the cargo feature quic)")
}

impl fmt::Display for Transport {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Tcp => "tcp",
            Self::Quic => "quic",
        })
    }
}

impl FromStr for Transport {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        match text {
            "tcp" => Ok(Self::Tcp),
            "quic" => Ok(Self::Quic),
            _ => Err("expected tcp or quic".to_owned()),
        }
    }
}
