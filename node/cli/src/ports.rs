//! Finds out which process is using a port.

use std::io::ErrorKind;
use std::net::{SocketAddr, TcpListener};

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
    let sockets = listening_sockets(port);
    let entries = std::fs::read_dir("/proc").into_iter().flatten().flatten();
    let mut pids = entries.filter_map(|entry| entry.file_name().to_str()?.parse::<u32>().ok());
    let Some(pid) = pids.find(|pid| has_open(*pid, &sockets)) else {
        return "a process of another user".to_owned();
    };
    let command = std::fs::read(format!("/proc/{pid}/cmdline")).unwrap_or_default();
    let command = String::from_utf8_lossy(&command).replace('\0', " ");
    let command: String = command.trim().chars().take(COMMAND_CHARS).collect();
    format!("process {pid} ({})", printable(&command))
}

/// Whether a process other than `pid` listens on the port. Requires permission to list the open files of `pid`.
pub(crate) fn is_of_another_process(port: u16, pid: Pid) -> bool {
    let sockets = listening_sockets(port);
    !sockets.is_empty() && !has_open(pid.as_raw_nonzero().get().unsigned_abs(), &sockets)
}

fn listening_sockets(port: u16) -> Vec<String> {
    let tables =
        ["/proc/net/tcp", "/proc/net/tcp6"].map(|table| std::fs::read_to_string(table).unwrap_or_default());

    tables.iter().flat_map(|table| table.lines()).filter_map(|line| socket(line, port)).collect()
}

/// Parses a line of `/proc/net/tcp`. If it describes a socket that listens on `port`, returns the socket's name as
/// shown in `/proc/PID/fd`.
fn socket(line: &str, port: u16) -> Option<String> {
    let fields: Vec<&str> = line.split_whitespace().collect();
    let (_, own_port) = fields.get(1)?.rsplit_once(':')?;
    let listens = u16::from_str_radix(own_port, 16) == Ok(port) && *fields.get(3)? == LISTENS;
    listens.then(|| Some(format!("socket:[{}]", fields.get(9)?)))?
}

fn has_open(pid: u32, sockets: &[String]) -> bool {
    let open = std::fs::read_dir(format!("/proc/{pid}/fd")).into_iter().flatten().flatten();
    let mut files = open.filter_map(|file| std::fs::read_link(file.path()).ok());
    files.any(|file| sockets.iter().any(|socket| file.as_os_str() == socket.as_str()))
}

#[cfg(test)]
mod tests {
    use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr, TcpListener};

    use super::is_taken;

    #[test]
    fn the_process_that_listens_is_named() {
        for ip in [Ipv4Addr::LOCALHOST.into(), Ipv6Addr::LOCALHOST.into()] {
            let Ok(listener) = TcpListener::bind(SocketAddr::new(ip, 0)) else { continue };
            let address = listener.local_addr().unwrap();
            let holder = is_taken(address).unwrap();
            assert!(holder.starts_with(&format!("process {} (", std::process::id())), "{holder}");
            assert_eq!(is_taken(SocketAddr::new(ip, 0)), None);
        }
    }
}
