//! TCP connections that notice a vanished peer, to the first of a name's addresses that answers.
//!
//! ureq's own have no keepalive, and wait for each address in turn.

use std::io::{self, ErrorKind, Read as _, Write as _};
use std::net::{SocketAddr, TcpStream};
use std::sync::{Mutex, PoisonError, mpsc};
use std::time::{Duration, Instant};

use socket2::{SockRef, TcpKeepalive};
use ureq::unversioned::transport::{
    Buffers, ConnectionDetails, Connector, Either, LazyBuffers, NextTimeout, Transport,
};
use ureq::{Error, Timeout};

/// The head start of each address over the next, as Happy Eyeballs (RFC 8305) recommends.
const HEAD_START: Duration = Duration::from_millis(250);
/// Not every system takes any limit for a socket. All give up on connecting sooner than this.
const LONGEST_STEP: Duration = Duration::from_secs(600);
/// The system asks the peer of an idle connection after this long, which also keeps a firewall from forgetting it.
const KEEPALIVE_AFTER: Duration = Duration::from_secs(15);
/// A peer that acknowledges nothing for this long has vanished.
#[cfg(any(target_os = "linux", target_os = "macos"))]
const VANISHED_AFTER: Duration = Duration::from_secs(45);
#[cfg(any(target_os = "linux", target_os = "macos"))]
const KEEPALIVE_EVERY: Duration = Duration::from_secs(5);
/// Bytes count as sent once the socket has taken them, so it should take few that it cannot send yet.
#[cfg(target_os = "linux")]
const UNSENT_BYTES: u32 = 64 << 10;

#[derive(Debug, Default)]
pub(super) struct Dialer {
    /// The address that answered last. It is tried first.
    preferred: Mutex<Option<SocketAddr>>,
}

impl<In: Transport> Connector<In> for Dialer {
    type Out = Either<In, Tcp>;

    fn connect(
        &self,
        details: &ConnectionDetails<'_>,
        proxied: Option<In>,
    ) -> Result<Option<Self::Out>, Error> {
        if proxied.is_some() {
            return Ok(proxied.map(Either::A));
        }
        let preferred = || self.preferred.lock().unwrap_or_else(PoisonError::into_inner);
        let addresses = in_order(&details.addrs, *preferred());
        let limit = (*details.timeout.after).clamp(Duration::from_millis(1), LONGEST_STEP);
        let stream = race(&addresses, limit).map_err(|error| match error.kind() {
            ErrorKind::TimedOut => Error::Timeout(Timeout::Connect),
            _ => error.into(),
        })?;
        *preferred() = stream.peer_addr().ok();
        stream.set_nodelay(true)?;
        // Some sandboxes lack these options, and the connection works without them.
        let _ = keep_alive(&stream);
        let buffers =
            LazyBuffers::new(details.config.input_buffer_size(), details.config.output_buffer_size());
        Ok(Some(Either::B(Tcp { stream, buffers })))
    }
}

/// IPv6 and IPv4 take turns, because all addresses of one family often fail together.
fn in_order(addresses: &[SocketAddr], preferred: Option<SocketAddr>) -> Vec<SocketAddr> {
    let rank_in_family =
        |at: usize| addresses[..at].iter().filter(|other| other.is_ipv4() == addresses[at].is_ipv4()).count();
    let mut order = Vec::from_iter(0..addresses.len());
    order.sort_by_key(|at| (Some(addresses[*at]) != preferred, rank_in_family(*at)));
    order.into_iter().map(|at| addresses[at]).collect()
}

/// The first connection that is made. An address is tried when the one before it has failed, or had its head start.
fn race(addresses: &[SocketAddr], limit: Duration) -> io::Result<TcpStream> {
    if let [only] = addresses {
        return TcpStream::connect_timeout(only, limit);
    }
    let began = Instant::now();
    let (finish, results) = mpsc::channel();
    let mut failure = io::Error::from(ErrorKind::TimedOut);
    for &address in addresses {
        let (finish, left) = (finish.clone(), limit.saturating_sub(began.elapsed()));
        if left.is_zero() {
            break;
        }
        let connect = move || _ = finish.send(TcpStream::connect_timeout(&address, left));
        std::thread::Builder::new().name("connect".to_owned()).spawn(connect)?;
        match results.recv_timeout(HEAD_START.min(left)) {
            Ok(Ok(stream)) => return Ok(stream),
            Ok(Err(error)) => failure = error,
            Err(_) => {}
        }
    }
    drop(finish);
    for result in results {
        match result {
            Ok(stream) => return Ok(stream),
            Err(error) => failure = error,
        }
    }
    Err(failure)
}

fn keep_alive(stream: &TcpStream) -> io::Result<()> {
    let socket = SockRef::from(stream);
    let keepalive = TcpKeepalive::new().with_time(KEEPALIVE_AFTER);
    #[cfg(any(target_os = "linux", target_os = "macos"))]
    let keepalive = keepalive
        .with_interval(KEEPALIVE_EVERY)
        .with_retries((VANISHED_AFTER - KEEPALIVE_AFTER).div_duration_f32(KEEPALIVE_EVERY) as u32);
    socket.set_tcp_keepalive(&keepalive)?;
    #[cfg(target_os = "linux")]
    {
        // Keepalive pauses while there are bytes that the peer has not acknowledged.
        socket.set_tcp_user_timeout(Some(VANISHED_AFTER))?;
        socket.set_tcp_notsent_lowat(UNSENT_BYTES)?;
    }
    Ok(())
}

#[derive(Debug)]
pub(super) struct Tcp {
    stream: TcpStream,
    buffers: LazyBuffers,
}

/// Makes one read or write, which gets a limit for its socket. A signal does not end it.
fn within(timeout: NextTimeout, mut step: impl FnMut(Duration) -> io::Result<usize>) -> Result<usize, Error> {
    let began = Instant::now();
    loop {
        let left = timeout.after.saturating_sub(began.elapsed());
        if left.is_zero() {
            return Err(Error::Timeout(timeout.reason));
        }
        match step(left.min(LONGEST_STEP)) {
            Err(error) if matches!(error.kind(), ErrorKind::Interrupted | ErrorKind::WouldBlock) => {}
            // Elsewhere, this says that the peer has vanished.
            Err(error) if cfg!(windows) && error.kind() == ErrorKind::TimedOut => {}
            done => return Ok(done?),
        }
    }
}

impl Transport for Tcp {
    fn buffers(&mut self) -> &mut dyn Buffers {
        &mut self.buffers
    }

    fn transmit_output(&mut self, amount: usize, timeout: NextTimeout) -> Result<(), Error> {
        let (began, mut unsent) = (Instant::now(), &self.buffers.output()[..amount]);
        while !unsent.is_empty() {
            let after = timeout.after.saturating_sub(began.elapsed()).into();
            let sent = within(NextTimeout { after, ..timeout }.for_write(), |left| {
                // macOS refuses this once the peer has closed. Then the write does not block, and names the cause.
                let _ = self.stream.set_write_timeout(Some(left));
                self.stream.write(unsent)
            })?;
            unsent = &unsent[sent..];
        }
        Ok(())
    }

    fn await_input(&mut self, timeout: NextTimeout) -> Result<bool, Error> {
        let amount = within(timeout.for_read(), |left| {
            let _ = self.stream.set_read_timeout(Some(left));
            self.stream.read(self.buffers.input_append_buf())
        })?;
        self.buffers.input_appended(amount);
        Ok(amount > 0)
    }

    /// An idle connection that has anything to read was closed, or is out of step.
    fn is_open(&mut self) -> bool {
        self.stream.set_nonblocking(true).is_ok()
            && self.stream.peek(&mut [0]).is_err_and(|error| error.kind() == ErrorKind::WouldBlock)
            && self.stream.set_nonblocking(false).is_ok()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_dead_address_delays_the_next_only_briefly() {
        let [dead, live] = [(); 2].map(|()| std::net::TcpListener::bind("127.0.0.1:0").unwrap());
        let addresses = [&dead, &live].map(|listener| listener.local_addr().unwrap());
        // A listener whose queue is full drops further attempts, as a firewall does.
        SockRef::from(&dead).listen(1).unwrap();
        let _queued = Vec::from_iter(
            (0..200).map_while(|_| TcpStream::connect_timeout(&addresses[0], HEAD_START).ok()),
        );
        let began = Instant::now();
        assert_eq!(race(&addresses, Duration::from_secs(30)).unwrap().peer_addr().unwrap(), addresses[1]);
        assert!(began.elapsed() < Duration::from_secs(5));
    }

    #[test]
    fn the_families_take_turns_after_the_address_that_answered_last() {
        let [a, b, c, d] = ["[::1]:1", "[::1]:2", "127.0.0.1:3", "127.0.0.1:4"].map(|it| it.parse().unwrap());
        assert_eq!(in_order(&[a, b, c, d], None), [a, c, b, d]);
        assert_eq!(in_order(&[a, b, c, d], Some(d)), [d, a, c, b]);
    }
}
