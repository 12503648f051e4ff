//! Connects to a node from any loopback address, and performs all or part of the handshake.

use std::io;
use std::net::{IpAddr, Ipv4Addr, SocketAddr};

use ledger_types::NetworkId;
use libp2p::core::upgrade::OutboundConnectionUpgrade as _;
use libp2p::identity::Keypair;
use libp2p::noise;
use tokio::io::{AsyncRead, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _};
use tokio::net::{TcpSocket, TcpStream};
use tokio_util::compat::{Compat, TokioAsyncReadCompatExt as _};

/// The first line of every protocol negotiation.
const MULTISTREAM: &str = "/multistream/1.0.0";
const NOISE: &str = "/noise";
/// The maximum length of a negotiation line. Longer lines need a two-byte length prefix, but no protocol name here is
/// that long.
const LONGEST_LINE: usize = 127;

/// An encrypted connection without a multiplexer.
pub(crate) type Secured = noise::Output<Compat<TcpStream>>;

/// Maps a number to a loopback address. The result is never a network address, a broadcast address, or the honest
/// nodes' address (127.0.0.1).
pub(crate) fn source(number: u64) -> Ipv4Addr {
    let [.., third, last] = (number % 60_000).to_be_bytes();
    Ipv4Addr::new(127, 1, third, last.clamp(1, 254))
}

/// Connects from the source address `from`. Closing the stream resets the connection. This avoids TIME_WAIT, which
/// could use up the local ports.
///
/// # Errors
/// If the node refuses the connection.
pub(crate) async fn connect(from: Ipv4Addr, to: SocketAddr) -> io::Result<TcpStream> {
    let socket = TcpSocket::new_v4()?;
    socket.bind(SocketAddr::new(IpAddr::V4(from), 0))?;
    let stream = socket.connect(to).await?;
    stream.set_zero_linger()?;
    stream.set_nodelay(true)?;
    Ok(stream)
}

/// Negotiates a protocol as the initiator.
///
/// # Errors
/// If the other side refuses the protocol or closes the connection.
pub(crate) async fn propose<S: AsyncRead + AsyncWrite + Unpin>(stream: &mut S, name: &str) -> io::Result<()> {
    stream.write_all(&proposal(name)).await?;
    stream.flush().await?;
    for expected in [MULTISTREAM, name] {
        let line = read_line(stream).await?;
        if line != expected {
            return Err(io::Error::other(format!("{line:?} instead of {expected:?}")));
        }
    }
    Ok(())
}

/// Accepts the protocol that the other side proposes if it `is_known`, and returns its name.
///
/// # Errors
/// If the other side proposes an unknown one, violates the negotiation protocol or closes the connection.
pub(crate) async fn accept<S: AsyncRead + AsyncWrite + Unpin>(
    stream: &mut S,
    is_known: impl Fn(&str) -> bool,
) -> io::Result<String> {
    read_line(stream).await?;
    stream.write_all(&line(MULTISTREAM)).await?;
    stream.flush().await?;
    let name = read_line(stream).await?;
    if !is_known(&name) {
        stream.write_all(&line("na")).await?;
        stream.flush().await?;
        // A reset could overtake the answer, so the other side ends the stream.
        read_line(stream).await?;
        return Err(io::Error::other(format!("{name} is unknown")));
    }
    stream.write_all(&line(&name)).await?;
    stream.flush().await?;
    Ok(name)
}

/// Encodes the negotiation lines that propose a protocol.
pub(crate) fn proposal(name: &str) -> Vec<u8> {
    [line(MULTISTREAM), line(name)].concat()
}

fn line(name: &str) -> Vec<u8> {
    let length = u8::try_from(name.len() + 1).expect("the protocol name should be short");
    [&[length], name.as_bytes(), b"\n"].concat()
}

async fn read_line<S: AsyncRead + Unpin>(stream: &mut S) -> io::Result<String> {
    let length = usize::from(stream.read_u8().await?);
    if length == 0 || length > LONGEST_LINE {
        return Err(io::Error::other("the negotiation line has an invalid length"));
    }
    let mut line = vec![0; length];
    stream.read_exact(&mut line).await?;
    line.pop();
    String::from_utf8(line).map_err(io::Error::other)
}

/// Performs the Noise handshake, which authenticates both sides.
///
/// # Errors
/// If either side aborts the handshake.
pub(crate) async fn secure(mut stream: TcpStream, network: NetworkId, key: &Keypair) -> io::Result<Secured> {
    propose(&mut stream, NOISE).await?;
    let noise = noise::Config::new(key).map_err(io::Error::other)?.with_prologue(network.0.to_vec());
    let (_, secured) = noise.upgrade_outbound(stream.compat(), NOISE).await.map_err(io::Error::other)?;
    Ok(secured)
}
