//! Asks Linux about one TCP connection, as `ss --info` does. See sock_diag(7). The socket option `TCP_INFO` has the same
//! figures, but no safe interface.

use std::io::{self, Read as _};
use std::net::{IpAddr, SocketAddr};
use std::time::Duration;

use socket2::{Domain, Socket, Type};

const AF_NETLINK: i32 = 16;
const NETLINK_SOCK_DIAG: i32 = 4;
const SOCK_DIAG_BY_FAMILY: u16 = 20;
const NLM_F_REQUEST: u16 = 1;
const AF_INET: u8 = 2;
const AF_INET6: u8 = 10;
const IPPROTO_TCP: u8 = 6;
/// The attribute that holds `struct tcp_info`.
const INET_DIAG_INFO: u16 = 2;

/// The sizes of `struct nlmsghdr`, `inet_diag_req_v2`, `inet_diag_msg` and `nlattr`.
const HEADER_BYTES: u32 = 16;
const REQUEST_BYTES: u32 = 56;
const MESSAGE_BYTES: u32 = 72;
const ATTRIBUTE_HEADER_BYTES: usize = 4;
/// An answer has about 500 bytes.
const ANSWER_BYTES: usize = 2048;

/// Offsets in `struct tcp_info`.
const RETRANSMITS: usize = 2;
const PROBES: usize = 3;
const LAST_DATA_RECV: usize = 52;
const LAST_ACK_RECV: usize = 56;

/// What the kernel has heard from the other end of a connection.
#[derive(Debug)]
pub(super) struct Contact {
    /// The time since its last packet.
    pub(super) silence: Duration,
    /// The retransmissions or probes in a row that it has not acknowledged.
    pub(super) unanswered: u8,
}

/// It does not block, because the kernel answers while it takes the request.
///
/// # Errors
/// `Unsupported` on other systems, and where a sandbox forbids netlink.
pub(super) fn contact(local: SocketAddr, peer: SocketAddr) -> io::Result<Contact> {
    if !cfg!(target_os = "linux") {
        return Err(io::ErrorKind::Unsupported.into());
    }
    let mut socket = open()?;
    socket.set_nonblocking(true)?;
    socket.send(&request(local, peer))?;
    let mut answer = [0; ANSWER_BYTES];
    let length = socket.read(&mut answer)?;
    parse(&answer[..length]).ok_or_else(|| io::ErrorKind::NotFound.into())
}

fn open() -> io::Result<Socket> {
    use rustix::io::Errno;
    Socket::new(Domain::from(AF_NETLINK), Type::DGRAM, Some(NETLINK_SOCK_DIAG.into())).map_err(|error| {
        match Errno::from_io_error(&error) {
            Some(Errno::MFILE | Errno::NFILE | Errno::NOBUFS | Errno::NOMEM) => error,
            _ => io::Error::new(io::ErrorKind::Unsupported, error),
        }
    })
}

fn request(local: SocketAddr, peer: SocketAddr) -> Vec<u8> {
    let (family, interface) = match peer {
        SocketAddr::V4(_) => (AF_INET, 0),
        SocketAddr::V6(peer) => (AF_INET6, peer.scope_id()),
    };
    let (sequence_and_sender, any_state, any_cookie) = ([0; 8], [0xff; 4], [0xff; 8]);
    let wanted_attributes = 1 << (INET_DIAG_INFO - 1);
    let fields: [&[u8]; 12] = [
        &(HEADER_BYTES + REQUEST_BYTES).to_ne_bytes(),
        &SOCK_DIAG_BY_FAMILY.to_ne_bytes(),
        &NLM_F_REQUEST.to_ne_bytes(),
        &sequence_and_sender,
        &[family, IPPROTO_TCP, wanted_attributes, 0],
        &any_state,
        &local.port().to_be_bytes(),
        &peer.port().to_be_bytes(),
        &padded(local.ip()),
        &padded(peer.ip()),
        &interface.to_ne_bytes(),
        &any_cookie,
    ];
    fields.concat()
}

fn padded(address: IpAddr) -> [u8; 16] {
    match address {
        IpAddr::V4(address) => (u128::from(address.to_bits()) << 96).to_be_bytes(),
        IpAddr::V6(address) => address.octets(),
    }
}

/// `None` if the answer is an error.
fn parse(answer: &[u8]) -> Option<Contact> {
    let kind = u16::from_ne_bytes(field(answer, size_of::<u32>())?);
    let attributes =
        answer.get((HEADER_BYTES + MESSAGE_BYTES) as usize..).filter(|_| kind == SOCK_DIAG_BY_FAMILY)?;
    let info = attribute(attributes, INET_DIAG_INFO)?;
    let milliseconds = |offset| field(info, offset).map(u32::from_ne_bytes);
    let silence_ms = milliseconds(LAST_DATA_RECV)?.min(milliseconds(LAST_ACK_RECV)?);
    let unanswered = *info.get(RETRANSMITS)?.max(info.get(PROBES)?);
    Some(Contact { silence: Duration::from_millis(silence_ms.into()), unanswered })
}

/// Each attribute begins with its length and its kind, and is padded to four bytes.
fn attribute(mut attributes: &[u8], wanted: u16) -> Option<&[u8]> {
    loop {
        let length = usize::from(u16::from_ne_bytes(field(attributes, 0)?));
        let content = attributes.get(ATTRIBUTE_HEADER_BYTES..length)?;
        if u16::from_ne_bytes(field(attributes, size_of::<u16>())?) == wanted {
            return Some(content);
        }
        attributes = attributes.get(length.next_multiple_of(4)..)?;
    }
}

fn field<const N: usize>(bytes: &[u8], offset: usize) -> Option<[u8; N]> {
    bytes.get(offset..)?.first_chunk().copied()
}

#[cfg(test)]
mod tests {
    use std::io::Write as _;
    use std::net::{TcpListener, TcpStream};
    use std::time::Instant;

    use super::*;

    #[test]
    #[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
    fn the_silence_of_a_real_connection_grows_until_its_peer_sends() {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let mut client = TcpStream::connect(listener.local_addr().unwrap()).unwrap();
        let (mut accepted, peer) = listener.accept().unwrap();
        let ask = || contact(listener.local_addr().unwrap(), peer).unwrap();
        let pause = Duration::from_millis(300);
        std::thread::sleep(pause);
        // The kernel counts in ticks of up to 10 ms.
        let tick = Duration::from_millis(10);
        assert!(ask().silence + tick >= pause, "{:?}", ask());
        let sent_at = Instant::now();
        client.write_all(b"x").unwrap();
        accepted.read_exact(&mut [0]).unwrap();
        let Contact { silence, unanswered } = ask();
        assert!(silence <= sent_at.elapsed() + tick, "{silence:?}");
        assert_eq!(unanswered, 0);
    }
}
