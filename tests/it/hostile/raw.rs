//! Writes Yamux frames directly, including those that a correct library never sends.

use std::io;
use std::net::{Ipv4Addr, SocketAddr};

use ledger_types::NetworkId;
use libp2p::identity::Keypair;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _, ReadHalf, WriteHalf};
use tokio_util::compat::{Compat, FuturesAsyncReadCompatExt as _};

use super::dial::{self, Secured};
use super::link::YAMUX;

// Frame types.
const DATA: u8 = 0;
const WINDOW: u8 = 1;
const PING: u8 = 2;
// Flags.
const SYN: u16 = 1;
const ACK: u16 = 2;
/// The length of a frame header.
const HEAD: usize = 12;
/// The initial window of a stream: how many bytes may be sent before the receiver extends it.
pub(crate) const CREDIT: u32 = 256 << 10;

/// The write half of a connection. Its Yamux frames are built by hand, without the library.
pub(crate) struct Raw(WriteHalf<Compat<Secured>>);

/// The read half of a connection.
pub(crate) struct Ears(ReadHalf<Compat<Secured>>);

/// A frame received from the node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Said {
    /// A ping that expects a pong.
    Ping(u32),
    /// Increases a stream's flow-control window by the given number of bytes.
    Window(u32, u32),
    /// Any other frame, which is skipped.
    Other,
}

impl Raw {
    /// # Errors
    /// If the node refuses the connection.
    pub(crate) async fn dial(
        from: Ipv4Addr,
        to: SocketAddr,
        network: NetworkId,
        key: &Keypair,
    ) -> io::Result<(Self, Ears)> {
        let mut secured = dial::secure(dial::connect(from, to).await?, network, key).await?.compat();
        dial::propose(&mut secured, YAMUX).await?;
        let (read, write) = tokio::io::split(secured);
        Ok((Self(write), Ears(read)))
    }

    /// Sends many pings, each of which expects a pong.
    ///
    /// # Errors
    /// If the connection is closed.
    pub(crate) async fn pings(&mut self, count: u32) -> io::Result<()> {
        let pings: Vec<u8> = (0..count).flat_map(|number| head(PING, SYN, 0, number)).collect();
        self.write(&pings).await
    }

    /// Answers a ping.
    ///
    /// # Errors
    /// If the connection is closed.
    pub(crate) async fn pong(&mut self, number: u32) -> io::Result<()> {
        self.write(&head(PING, ACK, 0, number)).await
    }

    /// # Errors
    /// If the connection is closed.
    pub(crate) async fn open(&mut self, stream: u32) -> io::Result<()> {
        self.write(&head(WINDOW, SYN, stream, 0)).await
    }

    /// Sends data on a stream, ignoring the stream's flow-control window.
    ///
    /// # Errors
    /// If the connection is closed.
    pub(crate) async fn data(&mut self, stream: u32, bytes: &[u8]) -> io::Result<()> {
        let length = u32::try_from(bytes.len()).map_err(io::Error::other)?;
        self.write(&[&head(DATA, 0, stream, length), bytes].concat()).await
    }

    async fn write(&mut self, bytes: &[u8]) -> io::Result<()> {
        self.0.write_all(bytes).await?;
        self.0.flush().await
    }
}

impl Ears {
    /// # Errors
    /// If the connection is closed.
    pub(crate) async fn read(&mut self) -> io::Result<Said> {
        let mut head = [0; HEAD];
        self.0.read_exact(&mut head).await?;
        let [_, kind, f0, f1, s0, s1, s2, s3, l0, l1, l2, l3] = head;
        let stream = u32::from_be_bytes([s0, s1, s2, s3]);
        let length = u32::from_be_bytes([l0, l1, l2, l3]);
        Ok(match kind {
            DATA => {
                let mut rest = (&mut self.0).take(u64::from(length));
                tokio::io::copy(&mut rest, &mut tokio::io::sink()).await?;
                Said::Other
            }
            WINDOW => Said::Window(stream, length),
            PING if u16::from_be_bytes([f0, f1]) == SYN => Said::Ping(length),
            _ => Said::Other,
        })
    }
}

fn head(kind: u8, flags: u16, stream: u32, length: u32) -> [u8; HEAD] {
    let [f0, f1] = flags.to_be_bytes();
    let [s0, s1, s2, s3] = stream.to_be_bytes();
    let [l0, l1, l2, l3] = length.to_be_bytes();
    [0, kind, f0, f1, s0, s1, s2, s3, l0, l1, l2, l3]
}
