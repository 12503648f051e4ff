//! Feeds arbitrary bytes to the code that reads a peer's frames.
//!
//! `DGT_FUZZ_CASES` sets the number of inputs (default 1,000). proptest prints the failing input and its
//! seed.

use std::collections::VecDeque;
use std::io;
use std::pin::Pin;
use std::task::{Context, Poll};

use bytes::Bytes;
use consensus::message::MESSAGE_BYTES;
use futures_util::FutureExt as _;
use proptest::prelude::*;
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};

use super::frames::{FrameReader, StreamError, send_all};
use super::lane::{Lane, Overflow};
use super::streams::StreamKind;
use super::traffic::{RateLimiter, Traffic};
use super::vitals;

/// How many bytes a reader may allocate in excess of the bytes sent to it.
const SLACK: usize = 256 << 10;

fn cases() -> u32 {
    std::env::var("DGT_FUZZ_CASES")
        .map_or(1_000, |text| text.parse().expect("DGT_FUZZ_CASES must be a number"))
}

/// A stream that delivers its bytes piece by piece, and then ends.
struct Pieces(VecDeque<Vec<u8>>);

impl AsyncRead for Pieces {
    fn poll_read(
        mut self: Pin<&mut Self>,
        _: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        if let Some(piece) = self.0.front_mut() {
            let rest = piece.split_off(piece.len().min(buffer.remaining()));
            buffer.put_slice(piece);
            match rest.is_empty() {
                true => _ = self.0.pop_front(),
                false => *piece = rest,
            }
        }
        Poll::Ready(Ok(()))
    }
}

/// Collects the bytes written to it. Writes fail once it holds a given number of bytes.
struct Sink(Vec<u8>, usize);

impl AsyncWrite for Sink {
    fn poll_write(mut self: Pin<&mut Self>, _: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        if self.0.len() >= self.1 {
            return Poll::Ready(Err(io::ErrorKind::BrokenPipe.into()));
        }
        let bytes = &bytes[..bytes.len().min(self.1 - self.0.len())];
        self.0.extend_from_slice(bytes);
        Poll::Ready(Ok(bytes.len()))
    }

    fn poll_flush(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(Ok(()))
    }

    fn poll_shutdown(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(Ok(()))
    }
}

fn written(frames: &[Vec<u8>]) -> Vec<u8> {
    let head = |frame: &Vec<u8>| u32::try_from(frame.len()).unwrap().to_be_bytes();
    frames.iter().flat_map(|frame| head(frame).into_iter().chain(frame.iter().copied())).collect()
}

/// Reads to the end. Returns the frames, the error that ended the stream, and the peak memory use.
fn read(pieces: Vec<Vec<u8>>) -> (Vec<Vec<u8>>, StreamError, usize) {
    let meter = RateLimiter::new(StreamKind::Batches);
    let mut reader = FrameReader::new(
        Pieces(pieces.into_iter().filter(|it| !it.is_empty()).collect()),
        StreamKind::Consensus,
        &meter,
    );
    let mut frames = Vec::new();
    let mut most = 0;
    loop {
        let next = reader.next(|| {}).now_or_never().expect("this reader should never have to wait");
        most = most.max(reader.held());
        match next {
            Ok(frame) => frames.push(frame.to_vec()),
            Err(error) => return (frames, error, most),
        }
    }
}

fn runtime() -> tokio::runtime::Runtime {
    tokio::runtime::Builder::new_current_thread().enable_time().build().unwrap()
}

/// Interesting lengths: small, near the limit, and arbitrary.
fn length() -> impl Strategy<Value = u32> {
    let limit = u32::try_from(MESSAGE_BYTES).unwrap();
    prop_oneof![0..40_u32, limit - 2..limit + 3, any::<u32>()]
}

/// Valid frames, followed by bytes that do not necessarily form a frame.
fn stream() -> impl Strategy<Value = (Vec<Vec<u8>>, Vec<u8>)> {
    let bytes = |most| prop::collection::vec(any::<u8>(), 0..most);
    let claimed =
        (length(), bytes(60)).prop_map(|(length, bytes)| [&length.to_be_bytes()[..], &bytes].concat());
    (prop::collection::vec(bytes(300), 0..12), prop_oneof![bytes(60), claimed])
}

proptest! {
    #![proptest_config(ProptestConfig { cases: cases(), failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn arbitrary_bytes_are_read_as_frames_and_then_an_error((sent, rest) in stream(), step in 1..400_usize) {
        let runtime = runtime();
        let _runtime = runtime.enter();
        let bytes = [written(&sent), rest].concat();
        let (frames, error, most) = read(bytes.chunks(step).map(<[u8]>::to_vec).collect());
        prop_assert!(most <= bytes.len() + SLACK, "allocated {most} bytes for {} bytes of input", bytes.len());
        // Re-encoding the frames reproduces the input, except for keep-alives.
        let spoken: Vec<Vec<u8>> = sent.into_iter().filter(|frame| !frame.is_empty()).collect();
        prop_assert!(frames.starts_with(&spoken), "{frames:?}");
        let mut left = &bytes[..];
        for frame in &frames {
            while left.starts_with(&[0; 4]) {
                left = &left[4..];
            }
            let again = written(std::slice::from_ref(frame));
            prop_assert!(left.starts_with(&again));
            left = &left[again.len()..];
        }
        while left.starts_with(&[0; 4]) {
            left = &left[4..];
        }
        let claimed = left.first_chunk().map(|head| u32::from_be_bytes(*head) as usize);
        match error {
            StreamError::TooLarge(length) => prop_assert!(length > MESSAGE_BYTES && claimed == Some(length)),
            StreamError::Io(error) => {
                prop_assert_eq!(error.kind(), io::ErrorKind::UnexpectedEof);
                prop_assert!(claimed.is_none_or(|length| length <= MESSAGE_BYTES && left.len() < length + 4));
            }
            error => prop_assert!(false, "{error}"),
        }
    }

    #[test]
    fn arbitrary_bytes_are_vitals_with_a_plain_version(bytes in prop::collection::vec(any::<u8>(), 48)) {
        let read = vitals::decode(&bytes.try_into().unwrap());
        prop_assert!(read.version.bytes().all(|byte| byte.is_ascii_graphic() && !b"<>&\"".contains(&byte)));
        prop_assert_eq!(vitals::decode(&vitals::encode(&read)), read);
    }

    #[test]
    #[ignore = "slow"]
    fn sent_frames_read_back(frames in prop::collection::vec(prop::collection::vec(any::<u8>(), 1..3_000), 1..12), large in 0..40_000usize) {
        let frames = [&frames[..1], &[vec![7; 1 + large]], &frames[1..]].concat();
        let runtime = runtime();
        let lane = Lane::new(1 << 20, Overflow::Refuse);
        frames.iter().for_each(|frame| lane.push(Bytes::from(frame.clone())));
        let traffic = Traffic::default();
        let expected = written(&frames);
        let mut sink = Sink(Vec::new(), expected.len());
        // The sink fails on this frame, and that failure ends the stream.
        lane.push(Bytes::from_static(b"last"));
        runtime.block_on(send_all(&lane, &traffic, StreamKind::Consensus, &mut sink));
        prop_assert_eq!(&sink.0, &expected);
        let _runtime = runtime.enter();
        prop_assert_eq!(read(vec![sink.0]).0, frames);
    }
}
