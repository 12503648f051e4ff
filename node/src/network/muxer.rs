//! Yamux, with little buffered below it. Noise would take 192 KiB from it while the socket takes nothing, and a vote would
//! wait behind that: for seconds on a slow link.

use std::io;
use std::pin::Pin;
use std::task::{Context, Poll, ready};

use futures_util::io::{AsyncRead, AsyncWrite};
use libp2p::core::UpgradeInfo;
use libp2p::core::upgrade::{InboundConnectionUpgrade, OutboundConnectionUpgrade};
use libp2p::yamux::Config;

/// As much as one frame of Yamux.
const UNFLUSHED_BYTES: usize = 16 << 10;

#[derive(Clone)]
pub(super) struct Muxer(pub(super) Config);

/// Takes no more once [`UNFLUSHED_BYTES`] wait in the stream's buffers.
pub(super) struct Shallow<S> {
    inner: S,
    unflushed: usize,
}

impl UpgradeInfo for Muxer {
    type Info = <Config as UpgradeInfo>::Info;
    type InfoIter = <Config as UpgradeInfo>::InfoIter;

    fn protocol_info(&self) -> Self::InfoIter {
        self.0.protocol_info()
    }
}

macro_rules! upgrade {
    ($direction:ident, $method:ident) => {
        impl<S: AsyncRead + AsyncWrite + Send + Unpin + 'static> $direction<S> for Muxer {
            type Output = <Config as $direction<Shallow<S>>>::Output;
            type Error = <Config as $direction<Shallow<S>>>::Error;
            type Future = <Config as $direction<Shallow<S>>>::Future;

            fn $method(self, inner: S, info: Self::Info) -> Self::Future {
                self.0.$method(Shallow { inner, unflushed: 0 }, info)
            }
        }
    };
}
upgrade!(InboundConnectionUpgrade, upgrade_inbound);
upgrade!(OutboundConnectionUpgrade, upgrade_outbound);

impl<S: AsyncRead + Unpin> AsyncRead for Shallow<S> {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut [u8],
    ) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.inner).poll_read(context, buffer)
    }
}

impl<S: AsyncWrite + Unpin> AsyncWrite for Shallow<S> {
    fn poll_write(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &[u8],
    ) -> Poll<io::Result<usize>> {
        if self.unflushed >= UNFLUSHED_BYTES {
            ready!(self.as_mut().poll_flush(context))?;
        }
        let written = ready!(Pin::new(&mut self.inner).poll_write(context, buffer))?;
        self.unflushed += written;
        Poll::Ready(Ok(written))
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        ready!(Pin::new(&mut self.inner).poll_flush(context))?;
        self.unflushed = 0;
        Poll::Ready(Ok(()))
    }

    fn poll_close(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.inner).poll_close(context)
    }
}

#[cfg(test)]
mod tests {
    use futures_util::io::BufWriter;
    use futures_util::{AsyncReadExt as _, AsyncWriteExt as _, FutureExt as _};
    use tokio_util::compat::TokioAsyncReadCompatExt as _;

    use super::{Shallow, UNFLUSHED_BYTES};

    #[tokio::test]
    async fn a_deep_buffer_takes_little_until_the_peer_reads() {
        let (near, far) = tokio::io::duplex(1 << 10);
        let mut shallow = Shallow { inner: BufWriter::with_capacity(1 << 20, near.compat()), unflushed: 0 };
        let taken: usize = (0..100).map_while(|_| shallow.write(&[7; 4 << 10]).now_or_never()?.ok()).sum();
        assert_eq!(taken, UNFLUSHED_BYTES);
        let (mut heard, mut far) = (vec![0; taken], far.compat());
        let (written, read) = tokio::join!(shallow.write(b"vote"), far.read_exact(&mut heard));
        assert_eq!((written.unwrap(), read.unwrap()), (4, ()));
    }
}
