//! A socket with a write timeout. Without the timeout, closing a connection could hang if the peer stops reading.
//!
//! It also reads ahead while a write is blocked. Yamux reads nothing until it has written its answer to a ping, so two
//! nodes that both send more than a slow link takes would wait for each other.

use std::collections::VecDeque;
use std::io;
use std::pin::Pin;
use std::task::{Context, Poll, ready};

use futures_util::io::{AsyncRead, AsyncWrite};
use tokio::time::{Instant, Sleep, sleep};

use super::frames::SILENCE;

/// How much is read ahead. It exceeds what a peer must write before its answer to a ping.
const AHEAD_BYTES: usize = 1 << 20;

/// A socket whose writes fail if they make no progress for [`SILENCE`].
#[derive(Debug)]
pub(super) struct PeerSocket<S> {
    inner: S,
    /// The timeout, armed while a write is blocked.
    due: Option<Pin<Box<Sleep>>>,
    ahead: VecDeque<u8>,
}

impl<S: AsyncRead + Unpin> PeerSocket<S> {
    pub(super) fn new(inner: S) -> Self {
        Self { inner, due: None, ahead: VecDeque::new() }
    }

    /// Returns the result of a write, or an error if the write has been blocked for too long.
    fn watch<T>(&mut self, context: &mut Context<'_>, outcome: Poll<io::Result<T>>) -> Poll<io::Result<T>> {
        if outcome.is_ready() {
            self.due = None;
            return outcome;
        }
        self.read_ahead(context);
        let due = self.due.get_or_insert_with(|| Box::pin(sleep(SILENCE)));
        if due.deadline() > Instant::now() {
            ready!(due.as_mut().poll(context));
        }
        Poll::Ready(Err(io::Error::new(io::ErrorKind::TimedOut, "the peer has stopped reading")))
    }

    /// An end or an error is left to the next read.
    fn read_ahead(&mut self, context: &mut Context<'_>) {
        let mut piece = [0; 16 << 10];
        while self.ahead.len() < AHEAD_BYTES
            && let Poll::Ready(Ok(count @ 1..)) = Pin::new(&mut self.inner).poll_read(context, &mut piece)
        {
            self.ahead.extend(&piece[..count]);
            // One task reads and writes, and the socket will not wake it for these bytes.
            context.waker().wake_by_ref();
        }
    }
}

impl<S: AsyncRead + Unpin> AsyncRead for PeerSocket<S> {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut [u8],
    ) -> Poll<io::Result<usize>> {
        if self.ahead.is_empty() {
            self.ahead.shrink_to_fit();
            return Pin::new(&mut self.inner).poll_read(context, buffer);
        }
        Poll::Ready(io::Read::read(&mut self.ahead, buffer))
    }
}

impl<S: AsyncRead + AsyncWrite + Unpin> AsyncWrite for PeerSocket<S> {
    fn poll_write(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &[u8],
    ) -> Poll<io::Result<usize>> {
        let outcome = Pin::new(&mut self.inner).poll_write(context, buffer);
        self.watch(context, outcome)
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffers: &[io::IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        let outcome = Pin::new(&mut self.inner).poll_write_vectored(context, buffers);
        self.watch(context, outcome)
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        let outcome = Pin::new(&mut self.inner).poll_flush(context);
        self.watch(context, outcome)
    }

    fn poll_close(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        let outcome = Pin::new(&mut self.inner).poll_close(context);
        self.watch(context, outcome)
    }
}

#[cfg(test)]
mod tests {
    use futures_util::{AsyncReadExt as _, AsyncWriteExt as _};
    use tokio_util::compat::TokioAsyncReadCompatExt as _;

    use super::{PeerSocket, SILENCE};

    #[tokio::test]
    async fn two_sides_that_write_before_they_read_do_not_wait_for_each_other() {
        let (near, far) = tokio::io::duplex(1 << 10);
        let sent = Vec::from_iter((0..200_000_u32).map(|it| (it % 251) as u8));
        let talk = async |end: tokio::io::DuplexStream| {
            let (mut socket, mut heard) = (PeerSocket::new(end.compat()), vec![0; sent.len()]);
            socket.write_all(&sent).await.unwrap();
            socket.read_exact(&mut heard).await.unwrap();
            heard == sent
        };
        assert_eq!(tokio::join!(talk(near), talk(far)), (true, true));
    }

    #[tokio::test]
    #[ignore = "slow"]
    async fn writing_fails_if_the_peer_does_not_read() {
        let (near, far) = tokio::io::duplex(1 << 10);
        let mut socket = PeerSocket::new(near.compat());
        let began = std::time::Instant::now();
        let error = socket.write_all(&[0; 1 << 12]).await.unwrap_err();
        assert_eq!(error.kind(), std::io::ErrorKind::TimedOut);
        assert!(began.elapsed() >= SILENCE);
        drop(far);
    }
}
