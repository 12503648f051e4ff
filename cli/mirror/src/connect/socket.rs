//! The socket below a session. The feed opens it itself, so that the watchdog can see its traffic and close it.

use std::io;
use std::pin::Pin;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use socket2::{SockRef, Socket, TcpKeepalive};
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::net::{TcpStream, UnixStream};
use tokio::sync::watch;

use super::error::ConnectResult;
use super::parameters::ConnectionParameters;
use super::servers::ServerAddress;

// With libpq's defaults, the feed would wait hours for a server that has vanished. With these, noticing that and one
// more attempt to connect to it take less than a minute.
const KEEPALIVE_IDLE_SECONDS: i32 = 10;
const KEEPALIVE_INTERVAL_SECONDS: i32 = 5;
const USER_TIMEOUT_MS: i32 = 25_000;

#[derive(Clone)]
pub(super) struct SocketOptions {
    keepalive: Option<TcpKeepalive>,
    /// `None` if the user has chosen to wait as long as the system does.
    pub(super) user_timeout: Option<Duration>,
}

trait Duplex: AsyncRead + AsyncWrite + Send + Unpin {}

impl<T: AsyncRead + AsyncWrite + Send + Unpin> Duplex for T {}

/// A stream that signals whenever bytes move in either direction.
pub(super) struct ObservedStream {
    stream: Box<dyn Duplex>,
    traffic: watch::Sender<()>,
}

/// A second handle to the socket of an [`ObservedStream`]. It keeps the socket open, so drop it when `traffic` ends.
pub(super) struct SocketControl {
    socket: Socket,
    pub(super) traffic: watch::Receiver<()>,
}

impl SocketOptions {
    pub(super) fn new(parameters: &ConnectionParameters) -> ConnectResult<Self> {
        let mut keepalive = TcpKeepalive::new();
        if let Some(idle) = parameters.seconds("keepalives_idle", KEEPALIVE_IDLE_SECONDS)? {
            keepalive = keepalive.with_time(idle);
        }
        if let Some(interval) = parameters.seconds("keepalives_interval", KEEPALIVE_INTERVAL_SECONDS)? {
            keepalive = keepalive.with_interval(interval);
        }
        if let Some(count) = parameters.positive("keepalives_count", 0)? {
            keepalive = keepalive.with_retries(count);
        }
        let user_timeout = parameters.positive("tcp_user_timeout", USER_TIMEOUT_MS)?;
        Ok(Self {
            keepalive: parameters.positive("keepalives", 1)?.map(|_| keepalive),
            user_timeout: user_timeout.map(|milliseconds| Duration::from_millis(milliseconds.into())),
        })
    }

    pub(super) async fn open(&self, address: ServerAddress) -> io::Result<(ObservedStream, SocketControl)> {
        let (socket, stream): (_, Box<dyn Duplex>) = match address {
            ServerAddress::Tcp(address) => {
                let stream = TcpStream::connect(address).await?;
                stream.set_nodelay(true)?;
                let socket = SockRef::from(&stream).try_clone()?;
                self.keepalive.iter().try_for_each(|keepalive| socket.set_tcp_keepalive(keepalive))?;
                (socket, Box::new(stream))
            }
            ServerAddress::Unix(path) => {
                let stream = UnixStream::connect(path).await?;
                (SockRef::from(&stream).try_clone()?, Box::new(stream))
            }
        };
        let (sender, traffic) = watch::channel(());
        let control = SocketControl { socket, traffic };
        control.set_user_timeout(self.user_timeout);
        Ok((ObservedStream { stream, traffic: sender }, control))
    }
}

impl SocketControl {
    /// Has no effect on a Unix socket, or on other systems than Linux.
    #[cfg_attr(not(target_os = "linux"), allow(unused_variables, reason = "only Linux has the option"))]
    pub(super) fn set_user_timeout(&self, timeout: Option<Duration>) {
        #[cfg(target_os = "linux")]
        let _ = self.socket.set_tcp_user_timeout(timeout);
    }

    /// Makes all reads and writes of the stream fail, also those that are waiting.
    pub(super) fn close(self) {
        // It fails only if the connection has ended already.
        let _ = self.socket.shutdown(std::net::Shutdown::Both);
    }
}

impl AsyncRead for ObservedStream {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        let before = buffer.filled().len();
        ready!(Pin::new(&mut self.stream).poll_read(context, buffer))?;
        if buffer.filled().len() > before {
            self.traffic.send_replace(());
        }
        Poll::Ready(Ok(()))
    }
}

impl AsyncWrite for ObservedStream {
    fn poll_write(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        let written = ready!(Pin::new(&mut self.stream).poll_write(context, bytes))?;
        self.traffic.send_replace(());
        Poll::Ready(Ok(written))
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_flush(context)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_shutdown(context)
    }
}
