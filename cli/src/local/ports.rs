//! Finds out which process is using a port.

use std::io::ErrorKind;
use std::net::{SocketAddr, TcpListener};

use procfs_core::net::{TcpNetEntries, TcpNetEntry, TcpState};
use procfs_core::{ExplicitSystemInfo, FromReadSI as _};

use crate::local::process::{Pid, has_proc, open_files};
use crate::output::printable;

/// How many characters of a command line are shown.
const COMMAND_CHARS: usize = 60;

/// Describes the process that listens on an address, if there is one.
pub(crate) fn is_taken(address: SocketAddr) -> Option<String> {
    let refused = TcpListener::bind(address).err()?;
    (refused.kind() == ErrorKind::AddrInUse).then(|| listener(address.port()))
}

/// Returns the PID and command line of the process that listens on a port. Neither can be read if the process belongs
/// to another user.
fn listener(port: u16) -> String {
    if !has_proc() {
        return "another process".to_owned();
    }
    let Some(pid) = processes_on(port).next() else {
        return "a process of another user".to_owned();
    };
    let command = std::fs::read(format!("/proc/{pid}/cmdline")).unwrap_or_default();
    let command = String::from_utf8_lossy(&command).replace('\0', " ");
    let command: String = command.trim().chars().take(COMMAND_CHARS).collect();
    format!("process {pid} ({})", printable(&command))
}

/// The processes that listen on a port, as far as this user may examine them.
pub(crate) fn processes_on(port: u16) -> impl Iterator<Item = Pid> {
    let sockets = listening_on(port);
    let entries = std::fs::read_dir("/proc").into_iter().flatten().flatten();
    let pids = entries.filter_map(|entry| Pid::from_raw(entry.file_name().to_str()?.parse().ok()?));
    pids.filter(move |pid| !held_by(*pid, &sockets).is_empty())
}

/// Whether a process other than `pid` listens on the port. Requires permission to list the open files of `pid`.
pub(crate) fn is_of_another_process(port: u16, pid: Pid) -> bool {
    let sockets = listening_on(port);
    !sockets.is_empty() && held_by(pid, &sockets).is_empty()
}

/// The addresses on which a process listens. Empty if that cannot be seen.
pub(crate) fn addresses_of(pid: Pid) -> Vec<SocketAddr> {
    held_by(pid, &listening())
}

fn listening() -> Vec<TcpNetEntry> {
    // Only the byte order matters for these tables.
    let is_little_endian = cfg!(target_endian = "little");
    let system =
        ExplicitSystemInfo { boot_time_secs: 0, ticks_per_second: 0, page_size: 0, is_little_endian };
    let tables = ["/proc/net/tcp", "/proc/net/tcp6"].map(|table| TcpNetEntries::from_file(table, &system));
    tables.into_iter().flatten().flat_map(|table| table.0).filter(|it| it.state == TcpState::Listen).collect()
}

fn listening_on(port: u16) -> Vec<TcpNetEntry> {
    listening().into_iter().filter(|socket| socket.local_address.port() == port).collect()
}

/// The addresses of those sockets that a process has open.
fn held_by(pid: Pid, sockets: &[TcpNetEntry]) -> Vec<SocketAddr> {
    let named = |file| sockets.iter().find(|socket| file == format!("socket:[{}]", socket.inode).as_str());
    open_files(pid).filter_map(|file| Some(named(file.into_os_string())?.local_address)).collect()
}

#[cfg(test)]
mod tests {
    use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr, TcpListener};

    use super::{addresses_of, is_taken};

    #[test]
    #[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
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
