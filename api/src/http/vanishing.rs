//! Notices a peer that has vanished without closing its connection, as when its machine loses power or a firewall
//! forgets the connection.
//!
//! TCP keepalive does that while nothing is being sent. Otherwise the kernel retransmits for a quarter of an hour.
//! `TCP_USER_TIMEOUT` would shorten that, but it also ends a living peer that merely does not read for so long, and a
//! subscriber may pause. So the node asks the kernel when it last heard from the peer, and whether it has tried since.

mod sock_diag;

use std::io;
use std::net::SocketAddr;
use std::sync::Once;
use std::time::Duration;

use socket2::{SockRef, TcpKeepalive};
use tokio::net::TcpStream;
use tokio::time::sleep;

/// A peer has vanished once its machine has answered nothing for this long.
const SILENCE: Duration = Duration::from_secs(50);
/// Keepalive sends its first probe after this long, and gives up at [`SILENCE`].
const PROBE_AFTER: Duration = Duration::from_secs(20);
const PROBE_EVERY: Duration = Duration::from_secs(5);
const PROBES: u32 = 6;
/// A peer that does not read is probed only every two minutes, so silence proves nothing. Nor does one attempt, which
/// may still be on its way.
const UNANSWERED_ATTEMPTS: u8 = 2;

/// Switches keepalive on. The future then ends when the peer has vanished with data on its way. In the other cases a
/// read or write fails first, with an error that [`is_vanishing`] knows.
pub fn watch_peer(stream: &TcpStream) -> impl Future<Output = io::Error> + Send + use<> {
    let keepalive =
        TcpKeepalive::new().with_time(PROBE_AFTER).with_interval(PROBE_EVERY).with_retries(PROBES);
    if let Err(error) = SockRef::from(stream).set_tcp_keepalive(&keepalive) {
        tracing::debug!(%error, "cannot switch TCP keepalive on");
    }
    let ends = stream.local_addr().ok().zip(stream.peer_addr().ok());
    async move {
        if let Some((local, peer)) = ends {
            match until_vanished(local, peer).await {
                Ok(()) => return io::ErrorKind::TimedOut.into(),
                Err(error) => report_blindness(&error),
            }
        }
        std::future::pending().await
    }
}

/// Whether an error of the socket itself means that the kernel has given up on the peer. If a router has said why the
/// peer does not answer, the kernel reports that instead of the timeout.
pub fn is_vanishing(error: &io::Error) -> bool {
    use io::ErrorKind::{HostUnreachable, NetworkUnreachable, TimedOut};
    matches!(error.kind(), TimedOut | HostUnreachable | NetworkUnreachable)
}

/// Fails if this system does not describe its connections.
async fn until_vanished(local: SocketAddr, peer: SocketAddr) -> io::Result<()> {
    let mut pause = SILENCE;
    loop {
        sleep(pause).await;
        pause = match sock_diag::contact(local, peer) {
            Ok(contact) if contact.silence >= SILENCE && contact.unanswered >= UNANSWERED_ATTEMPTS => {
                return Ok(());
            }
            Ok(contact) => SILENCE.saturating_sub(contact.silence).max(PROBE_EVERY),
            Err(error) if error.kind() == io::ErrorKind::Unsupported => return Err(error),
            // The connection has just ended, or the process is short of files for a moment.
            Err(_passing) => PROBE_EVERY,
        };
    }
}

fn report_blindness(error: &io::Error) {
    static REPORTED: Once = Once::new();
    REPORTED.call_once(|| {
        tracing::info!(%error, "cannot inspect TCP connections: a subscriber that vanishes is noticed only when TCP gives up");
    });
}
