//! Establishes a link to a node just as a real peer does: with libp2p's Yamux, three streams in each direction, and
//! framed messages.

use std::collections::VecDeque;
use std::future::poll_fn;
use std::io;
use std::net::{Ipv4Addr, SocketAddr};
use std::task::{Context, Poll};
use std::time::Duration;

use bytes::Bytes;
use ledger_types::NetworkId;
use libp2p::core::muxing::StreamMuxerExt as _;
use libp2p::core::upgrade::OutboundConnectionUpgrade as _;
use libp2p::identity::Keypair;
use libp2p::yamux;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::sync::{mpsc, oneshot};
use tokio::task::JoinSet;
use tokio_util::compat::{Compat, FuturesAsyncReadCompatExt as _};

use super::dial::{self, Secured};

/// The protocol name of the multiplexer.
pub(crate) const YAMUX: &str = "/yamux/1.0.0";
/// The protocol name of the stream for consensus messages.
pub(crate) const CONSENSUS: &str = "/dgt/consensus/1";
/// The protocol name of the stream for entries and block ranges.
pub(crate) const BLOCKS: &str = "/dgt/blocks/1";
pub(crate) const BATCHES: &str = "/dgt/batches/1";
pub(crate) const OUTBOX: &str = "/dgt/outbox/1";
pub(crate) const VITALS: &str = "/dgt/vitals/1";
/// The protocol name of the stream for private values.
pub(crate) const PRIVATE: &str = "/dgt/private/1";
/// The handshake reply that tells a peer that its process has been accepted.
const WELCOME: u8 = 1;
/// The capacity of the queue of received frames. Frames are dropped while the queue is full.
const HEARD: usize = 4_096;
/// The maximum size of a frame.
const FRAME_BYTES: usize = consensus::message::MESSAGE_BYTES;

pub(crate) type Stream = Compat<yamux::Stream>;
type Muxer = yamux::Muxer<Secured>;

/// A connection with its streams. Dropping it closes all of them.
pub(crate) struct Link {
    opens: mpsc::Sender<oneshot::Sender<yamux::Stream>>,
    heard: mpsc::Receiver<Bytes>,
    _tasks: JoinSet<()>,
}

/// Whether this side reads the messages that the node sends.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Ears {
    Open,
    /// Streams that the node opens are accepted but never read.
    Closed,
    /// Like `Open`, but the stream of vitals is refused.
    WithoutVitals,
    /// Like `Open`, but a node that asks for private values gets this body for every row, after this time.
    Answering(&'static [u8], Duration),
}

/// The three streams for sending to a node.
pub(crate) struct Ways {
    /// The stream for votes, certificates, proposals and requests.
    pub(crate) consensus: Stream,
    /// The stream for entries and block ranges.
    pub(crate) blocks: Stream,
    pub(crate) batches: Stream,
}

impl Link {
    /// # Errors
    /// If the node refuses the connection.
    pub(crate) async fn dial(
        (from, to): (Ipv4Addr, SocketAddr),
        network: NetworkId,
        key: &Keypair,
        ears: Ears,
    ) -> io::Result<Self> {
        let secured = dial::secure(dial::connect(from, to).await?, network, key).await?;
        let mut secured = tokio_util::compat::FuturesAsyncReadCompatExt::compat(secured);
        dial::propose(&mut secured, YAMUX).await?;
        let muxer = yamux::Config::default().upgrade_outbound(secured.into_inner(), YAMUX).await?;
        let (opens, to_open) = mpsc::channel(64);
        let (inbound, opened) = mpsc::channel(64);
        let (tell, heard) = mpsc::channel(HEARD);
        let mut tasks = JoinSet::new();
        tasks.spawn(drive(muxer, to_open, inbound));
        tasks.spawn(listen(opened, tell, ears));
        Ok(Self { opens, heard, _tasks: tasks })
    }

    /// Opens a stream without negotiating a protocol.
    ///
    /// # Errors
    /// If the connection is closed.
    pub(crate) async fn open(&self) -> io::Result<Stream> {
        let (give, given) = oneshot::channel();
        let gone = |_| io::Error::from(io::ErrorKind::BrokenPipe);
        self.opens.send(give).await.map_err(|_| io::Error::from(io::ErrorKind::BrokenPipe))?;
        Ok(given.await.map_err(gone)?.compat())
    }

    /// Opens a stream for a protocol.
    ///
    /// # Errors
    /// If the node refuses the stream.
    pub(crate) async fn open_way(&self, name: &str) -> io::Result<Stream> {
        let mut stream = self.open().await?;
        dial::propose(&mut stream, name).await?;
        Ok(stream)
    }

    /// Opens all three streams and sends `process` to the node as the id of this process.
    ///
    /// # Errors
    /// If the node refuses the link, for example because it already has a link to another process with this key.
    pub(crate) async fn introduce(&self, process: [u8; 16]) -> io::Result<Ways> {
        let mut consensus = self.open_way(CONSENSUS).await?;
        consensus.write_all(&process).await?;
        consensus.flush().await?;
        let answer = consensus.read_u8().await?;
        if answer != WELCOME {
            return Err(io::Error::other(format!("the node refused this process with code {answer}")));
        }
        let blocks = self.open_way(BLOCKS).await?;
        let batches = self.open_way(BATCHES).await?;
        Ok(Ways { consensus, blocks, batches })
    }

    /// The next frame from the node on any stream. `None` if the connection is closed.
    pub(crate) async fn heard(&mut self) -> Option<Bytes> {
        self.heard.recv().await
    }
}

/// Writes a frame.
///
/// # Errors
/// If the stream is closed.
pub(crate) async fn say(stream: &mut Stream, frame: &[u8]) -> io::Result<()> {
    stream.write_u32(u32::try_from(frame.len()).map_err(io::Error::other)?).await?;
    stream.write_all(frame).await?;
    stream.flush().await
}

/// Drives the connection until it is closed or its owner is dropped.
async fn drive(
    mut muxer: Muxer,
    mut to_open: mpsc::Receiver<oneshot::Sender<yamux::Stream>>,
    inbound: mpsc::Sender<yamux::Stream>,
) {
    let mut wanted = VecDeque::new();
    poll_fn(|context| {
        while let Poll::Ready(Some(open)) = to_open.poll_recv(context) {
            wanted.push_back(open);
        }
        loop {
            match step(&mut muxer, &mut wanted, &inbound, context) {
                Ok(true) => {}
                Ok(false) => return Poll::Pending,
                Err(_) => return Poll::Ready(()),
            }
        }
    })
    .await;
}

/// Polls the multiplexer once without blocking. Returns whether it made progress.
fn step(
    muxer: &mut Muxer,
    wanted: &mut VecDeque<oneshot::Sender<yamux::Stream>>,
    inbound: &mpsc::Sender<yamux::Stream>,
    context: &mut Context<'_>,
) -> Result<bool, yamux::Error> {
    let mut is_busy = false;
    if !wanted.is_empty()
        && let Poll::Ready(stream) = muxer.poll_outbound_unpin(context)
    {
        let stream = stream?;
        let _ = wanted.pop_front().map(|open| open.send(stream));
        is_busy = true;
    }
    if let Poll::Ready(stream) = muxer.poll_inbound_unpin(context) {
        let _ = inbound.try_send(stream?);
        is_busy = true;
    }
    if let Poll::Ready(event) = muxer.poll_unpin(context) {
        event?;
        is_busy = true;
    }
    Ok(is_busy)
}

/// Accepts the streams that the node opens.
async fn listen(mut opened: mpsc::Receiver<yamux::Stream>, tell: mpsc::Sender<Bytes>, ears: Ears) {
    let mut readers = JoinSet::new();
    while let Some(stream) = opened.recv().await {
        readers.spawn(read(stream.compat(), tell.clone(), ears));
    }
}

/// Reads to the end of a stream that the node opened.
async fn read(mut stream: Stream, tell: mpsc::Sender<Bytes>, ears: Ears) -> io::Result<()> {
    let name = dial::accept(&mut stream, |name| ears != Ears::WithoutVitals || name != VITALS).await?;
    if name == CONSENSUS {
        stream.read_exact(&mut [0; 16]).await?;
        stream.write_u8(WELCOME).await?;
        stream.flush().await?;
    }
    if ears == Ears::Closed {
        // Waiting forever keeps the stream open.
        return std::future::pending().await;
    }
    loop {
        let length = usize::try_from(stream.read_u32().await?).map_err(io::Error::other)?;
        if length > FRAME_BYTES {
            return Err(io::Error::other("the frame exceeds the size limit"));
        }
        let mut frame = vec![0; length];
        stream.read_exact(&mut frame).await?;
        if let (Ears::Answering(body, delay), PRIVATE) = (ears, name.as_str()) {
            tokio::time::sleep(delay).await;
            say(&mut stream, &same_bodies(&frame, body)).await?;
        } else if length > 0 {
            let _ = tell.try_send(frame.into());
        }
    }
}

/// The answer to a question for private values. Its number of rows follows a flag, a height and an address.
fn same_bodies(question: &[u8], body: &[u8]) -> Vec<u8> {
    let count: [u8; 4] = question[44..48].try_into().expect("these are four bytes");
    let one = [&(body.len() as u32).to_be_bytes()[..], body].concat();
    [&[1], &count[..], &one.repeat(u32::from_be_bytes(count) as usize)].concat()
}
