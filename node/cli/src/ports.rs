//! Finds out which process is using a port.

use std::io::ErrorKind;
use std::net::{IpAddr, SocketAddr, TcpListener};
use std::path::PathBuf;

use data_encoding::HEXUPPER;

use super::process::Pid;
use crate::output::printable;

/// The state code that marks a listening socket in /proc/net/tcp.
const LISTENS: &str = "0A";
/// How many characters of a command line are shown.
const COMMAND_CHARS: usize = 60;

/// Describes the process that listens on an address, if there is one.
pub(super) fn is_taken(address: SocketAddr) -> Option<String> {
    let refused = TcpListener::bind(address).err()?;
    (refused.kind() == ErrorKind::AddrInUse).then(|| listener(address.port()))
}

/// Returns the PID and command line of the process that listens on a port. Neither can be read if the process belongs
/// to another user.
fn listener(port: u16) -> String {
    let sockets = listening_on(port);
    let entries = std::fs::read_dir("/proc").into_iter().flatten().flatten();
    let mut pids = entries.filter_map(|entry| entry.file_name().to_str()?.parse::<u32>().ok());
    let Some(pid) = pids.find(|pid| !held_by(*pid, &sockets).is_empty()) else {
        return "a process of another user".to_owned();
    };
    let command = std::fs::read(format!("/proc/{pid}/cmdline")).unwrap_or_default();
    let command = String::from_utf8_lossy(&command).replace('\0', " ");
    let command: String = command.trim().chars().take(COMMAND_CHARS).collect();
    format!("process {pid} ({})", printable(&command))
}

/// Whether a process other than `pid` listens on the port. Requires permission to list the open files of `pid`.
pub(crate) fn is_of_another_process(port: u16, pid: Pid) -> bool {
    let sockets = listening_on(port);
    !sockets.is_empty() && held_by(pid.as_raw_nonzero().get().unsigned_abs(), &sockets).is_empty()
}

/// The addresses on which a process listens. Empty if that cannot be seen.
pub(super) fn addresses_of(pid: Pid) -> Vec<SocketAddr> {
    held_by(pid.as_raw_nonzero().get().unsigned_abs(), &listening())
}

struct Socket {
    address: SocketAddr,
    /// As shown in `/proc/PID/fd`.
    name: PathBuf,
}

fn listening() -> Vec<Socket> {
    let tables =
        ["/proc/net/tcp", "/proc/net/tcp6"].map(|table| std::fs::read_to_string(table).unwrap_or_default());
    tables.iter().flat_map(|table| table.lines()).filter_map(socket).collect()
}

fn listening_on(port: u16) -> Vec<Socket> {
    listening().into_iter().filter(|socket| socket.address.port() == port).collect()
}

/// Parses a line of `/proc/net/tcp`, if it describes a socket that listens.
fn socket(line: &str) -> Option<Socket> {
    let fields: Vec<&str> = line.split_whitespace().collect();
    let (ip, port) = fields.get(1).filter(|_| fields.get(3) == Some(&LISTENS))?.split_once(':')?;
    // The address is printed as words of 32 bits, each in the machine's byte order.
    let mut bytes = HEXUPPER.decode(ip.as_bytes()).ok()?;
    if cfg!(target_endian = "little") {
        bytes.chunks_mut(4).for_each(<[u8]>::reverse);
    }
    let v4 = <[u8; 4]>::try_from(&bytes[..]).map(IpAddr::from);
    let ip = v4.or_else(|_| <[u8; 16]>::try_from(&bytes[..]).map(IpAddr::from)).ok()?;
    let address = SocketAddr::new(ip, u16::from_str_radix(port, 16).ok()?);
    Some(Socket { address, name: format!("socket:[{}]", fields.get(9)?).into() })
}

/// The addresses of those sockets that a process has open.
fn held_by(pid: u32, sockets: &[Socket]) -> Vec<SocketAddr> {
    let open = std::fs::read_dir(format!("/proc/{pid}/fd")).into_iter().flatten().flatten();
    let files = open.filter_map(|file| std::fs::read_link(file.path()).ok());
    files.filter_map(|file| Some(sockets.iter().find(|socket| socket.name == file)?.address)).collect()
}

#[cfg(test)]
mod tests {
    use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr, TcpListener};

    use super::{addresses_of, is_taken};

    #[test]
    fn the_process_that_listens_is_named() {
        for ip in [Ipv4Addr::LOCALHOST.into(), Ipv6Addr::LOCALHOST.into()] {
            let Ok(listener) = TcpListener::bind(SocketAddr::new(ip, 0)) else { continue };
            let address = listener.local_addr().unwrap();
            let holder = is_taken(address).unwrap();
            assert!(holder.starts_with(&format!("process {} (", std::process::id())), "{holder}");
            assert!(addresses_of(rustix::process::getpid()).contains(&address));
            assert_eq!(is_taken(SocketAddr::new(ip, 0)), None);
        }
    }
}
