//! Framing on a stream: a 4-byte big-endian length, then the content. An empty frame is a keep-alive.

use std::io;
use std::time::{Duration, Instant};

use bytes::{Buf as _, BufMut as _, Bytes, BytesMut};
use consensus::message::MESSAGE_BYTES;
use parking_lot::Mutex;
use thiserror::Error;
use tokio::io::{AsyncRead, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _};
use tokio::time::timeout;

use super::lane::Lane;
use super::streams::StreamKind;
use super::traffic::{RateLimiter, Traffic};

/// How long a peer may stay silent on the consensus stream, or stop reading it, before the link is dropped.
pub(super) const SILENCE: Duration = Duration::from_secs(5);
/// Silence is excused if another stream has brought something within this time. A peer that has died is still noticed
/// after [`SILENCE`], because its heartbeats came until shortly before.
const BUSY: Duration = Duration::from_secs(3);
/// How often an idle consensus stream carries a keep-alive. A validator's heartbeats come more often, so it needs none.
const KEEP_ALIVE: Duration = Duration::from_millis(2_500);
/// How many bytes are allocated at a time. Memory is allocated as data arrives, not up front for a frame's declared
/// length.
const CHUNK: usize = 64 << 10;
/// Maximum bytes per read. The stream zeroes the read buffer on every call, so a larger buffer would be slower.
const PIECE: usize = 16 << 10;
const LENGTH: usize = 4;

#[derive(Debug, Error)]
pub(super) enum StreamError {
    #[error("{0}")]
    Io(#[from] io::Error),
    #[error("silent for {} s", SILENCE.as_secs())]
    Silent,
    #[error("the peer has stopped reading from the stream")]
    Stuck,
    #[error("a frame of {0} bytes exceeds the size limit")]
    TooLarge(usize),
    #[error("{0}")]
    Junk(String),
}

impl StreamError {
    /// Whether the peer seems to be down or unreachable.
    pub(super) fn is_silence(&self) -> bool {
        matches!(self, Self::Silent | Self::Stuck)
    }

    /// Whether this is a protocol violation.
    pub(super) fn is_fault(&self) -> bool {
        matches!(self, Self::TooLarge(_) | Self::Junk(_))
    }
}

/// Waits for one read or write, and returns `None` if that takes too long. Only the consensus stream tells whether a
/// peer lives. A busy peer pauses the other streams on purpose, and dropping the link for that would let a flood of
/// batches cut off the votes.
async fn in_time<T>(way: StreamKind, step: impl Future<Output = T>) -> Option<T> {
    match way {
        StreamKind::Consensus => timeout(SILENCE, step).await.ok(),
        StreamKind::Blocks | StreamKind::Batches | StreamKind::Outbox => Some(step.await),
    }
}

/// When a stream last brought a piece of a long frame.
#[derive(Debug, Default)]
pub(super) struct LastPiece(Mutex<Option<Instant>>);

impl LastPiece {
    pub(super) fn is_within(&self, time: Duration) -> bool {
        self.0.lock().is_some_and(|at| at.elapsed() < time)
    }
}

/// Reads frames from a stream, subject to its rate limit.
pub(super) struct FrameReader<'a, S> {
    stream: S,
    way: StreamKind,
    meter: &'a RateLimiter,
    /// The part of the current length prefix or frame that has been received so far.
    buffer: BytesMut,
    pub(super) progress: Option<&'a LastPiece>,
    /// The link's other streams. Their frames can keep a very slow link busy for longer than [`SILENCE`]. Dropping it
    /// would lose them, and they would begin again on the next one.
    pub(super) others: Vec<&'a LastPiece>,
}

impl<'a, S: AsyncRead + Unpin> FrameReader<'a, S> {
    pub(super) fn new(stream: S, way: StreamKind, meter: &'a RateLimiter) -> Self {
        Self { stream, way, meter, buffer: BytesMut::new(), progress: None, others: Vec::new() }
    }

    /// Returns the next non-empty frame, in a buffer of its own. `heard` is called for every frame, including
    /// keep-alives, and for every piece of a long one.
    pub(super) async fn next(&mut self, mut heard: impl FnMut()) -> Result<Bytes, StreamError> {
        loop {
            let length =
                usize::try_from(self.read(LENGTH, &mut heard).await?.get_u32()).unwrap_or(usize::MAX);
            if length > MESSAGE_BYTES {
                return Err(StreamError::TooLarge(length));
            }
            let frame = self.read(length, &mut heard).await?;
            heard();
            self.meter.count(length).await;
            if length > 0 {
                return Ok(frame);
            }
        }
    }

    #[cfg(test)]
    pub(super) fn held(&self) -> usize {
        self.buffer.capacity()
    }

    async fn read(&mut self, length: usize, heard: &mut impl FnMut()) -> Result<Bytes, StreamError> {
        while self.buffer.len() < length {
            let missing = length - self.buffer.len();
            self.buffer.reserve(missing.min(CHUNK));
            let mut room = (&mut self.buffer).limit(missing.min(PIECE));
            let read = self.stream.read_buf(&mut room);
            let read = in_time(self.way, read).await;
            if read.is_none() && self.others.iter().any(|other| other.is_within(BUSY)) {
                continue;
            }
            if read.ok_or(StreamError::Silent)?? == 0 {
                return Err(io::Error::from(io::ErrorKind::UnexpectedEof).into());
            }
            if let Some(progress) = self.progress.filter(|_| length > PIECE) {
                *progress.0.lock() = Some(Instant::now());
                heard();
            }
        }
        Ok(std::mem::take(&mut self.buffer).freeze())
    }
}

/// Sends the frames of a lane until the stream fails.
pub(super) async fn send_all<S: AsyncWrite + Unpin>(
    lane: &Lane,
    sent: &Traffic,
    way: StreamKind,
    mut stream: S,
) -> StreamError {
    loop {
        let frames = if way == StreamKind::Consensus {
            timeout(KEEP_ALIVE, lane.take()).await.unwrap_or_else(|_| vec![Bytes::new()])
        } else {
            lane.take().await
        };
        if let Err(error) = send(way, &mut stream, &frames).await {
            return error;
        }
        frames.iter().filter(|frame| !frame.is_empty()).for_each(|frame| sent.add(frame.len()));
        match in_time(way, stream.flush()).await {
            None => return StreamError::Stuck,
            Some(Err(error)) => return error.into(),
            Some(Ok(())) => {}
        }
    }
}

/// Writes frames in chunks. The timeout applies to each chunk. Small frames share one, because each write becomes a frame
/// of the multiplexer, and may become a packet.
async fn send<S: AsyncWrite + Unpin>(
    way: StreamKind,
    stream: &mut S,
    frames: &[Bytes],
) -> Result<(), StreamError> {
    let bytes: usize = frames.iter().map(|frame| LENGTH + frame.len()).sum();
    let mut gathered = Vec::with_capacity(bytes.min(2 * PIECE));
    for frame in frames {
        gathered.put_u32(u32::try_from(frame.len()).map_err(|_| StreamError::TooLarge(frame.len()))?);
        let (first, rest) = frame.split_at(frame.len().min(PIECE));
        gathered.extend_from_slice(first);
        if gathered.len() >= PIECE {
            write(way, stream, &gathered).await?;
            gathered.clear();
        }
        for piece in rest.chunks(CHUNK) {
            write(way, stream, piece).await?;
        }
    }
    write(way, stream, &gathered).await
}

async fn write<S: AsyncWrite + Unpin>(
    way: StreamKind,
    stream: &mut S,
    piece: &[u8],
) -> Result<(), StreamError> {
    Ok(in_time(way, stream.write_all(piece)).await.ok_or(StreamError::Stuck)??)
}

#[cfg(test)]
mod tests {
    use std::time::{Duration, Instant};

    use super::super::lane::{Lane, Overflow};
    use super::super::streams::StreamKind;
    use super::super::traffic::{RateLimiter, Traffic};
    use super::{Bytes, FrameReader, LastPiece, MESSAGE_BYTES, Mutex, SILENCE, StreamError, send_all};

    #[tokio::test]
    async fn frames_are_read_as_they_were_sent() {
        let (near, far) = tokio::io::duplex(1 << 10);
        let lane = Lane::new(1 << 20, Overflow::Refuse);
        let frames =
            [Bytes::from_static(b"one"), Bytes::from(vec![7; 200_000]), Bytes::from_static(b"three")];
        frames.iter().for_each(|frame| lane.push(frame.clone()));
        let traffic = Traffic::default();
        let meter = RateLimiter::new(StreamKind::Blocks);
        let mut reader = FrameReader::new(far, StreamKind::Blocks, &meter);
        let reading = async {
            for frame in &frames {
                assert_eq!(reader.next(|| {}).await.unwrap(), frame);
            }
        };
        tokio::select! {
            () = reading => {}
            error = send_all(&lane, &traffic, StreamKind::Blocks, near) => unreachable!("{error}"),
        }
    }

    #[tokio::test]
    #[ignore = "slow"]
    async fn silence_is_excused_only_while_another_stream_brings_bytes() {
        let meter = RateLimiter::new(StreamKind::Consensus);
        let is_dropped = async |last_piece: Instant| {
            let ((_near, far), other) = (tokio::io::duplex(1), LastPiece(Mutex::new(Some(last_piece))));
            let mut reader = FrameReader::new(far, StreamKind::Consensus, &meter);
            reader.others.push(&other);
            tokio::time::timeout(SILENCE + SILENCE / 10, reader.next(|| {})).await.is_ok()
        };
        let now = Instant::now();
        assert_eq!(tokio::join!(is_dropped(now), is_dropped(now + SILENCE)), (true, false));
    }

    #[tokio::test]
    async fn a_length_beyond_the_limit_is_refused_without_allocating_it() {
        let meter = RateLimiter::new(StreamKind::Consensus);
        let length = u32::try_from(MESSAGE_BYTES + 1).unwrap().to_be_bytes();
        let mut reader = FrameReader::new(&length[..], StreamKind::Consensus, &meter);
        let error = reader.next(|| {}).await.unwrap_err();
        assert!(matches!(error, StreamError::TooLarge(_)) && error.is_fault(), "{error}");
        // A frame that declares the maximum length but has no data must not cause a large allocation.
        let length = u32::try_from(MESSAGE_BYTES).unwrap().to_be_bytes();
        let mut reader = FrameReader::new(&length[..], StreamKind::Consensus, &meter);
        assert!(matches!(reader.next(|| {}).await.unwrap_err(), StreamError::Io(_)));
        assert!(reader.buffer.capacity() <= 1 << 17, "{}", reader.buffer.capacity());
    }

    #[tokio::test]
    async fn a_flood_is_read_at_the_limited_rate() {
        let meter = RateLimiter::new(StreamKind::Consensus);
        // Send so many frames that, once the burst allowance is used up, the rest take two seconds at the permitted
        // rate.
        let count = 6 * 4_000;
        let flood: Vec<u8> = std::iter::repeat_n([0, 0, 0, 1, 9], count).flatten().collect();
        let mut reader = FrameReader::new(&flood[..], StreamKind::Consensus, &meter);
        let began = Instant::now();
        for _ in 0..count {
            reader.next(|| {}).await.unwrap();
        }
        assert!(began.elapsed() >= Duration::from_millis(1_900), "{:?}", began.elapsed());
    }
}
