//! Checks the machine's ports, disk and clock.

use std::io::ErrorKind;
use std::net::{SocketAddr, TcpListener, UdpSocket};
use std::path::Path;

use ledger::store::{FileKind, FileName, RESERVE_BYTES, free_bytes};

use super::report::Finding;
use crate::reading::node_status::time_ahead;
use dgt::admin;
use dgt::clock::{utc, wall_ms};
use dgt::config::Settings;
use dgt::config::Transport;
use dgt::home::Home;
use dgt::home::file_system::FileSystemKind;
use dgt::reason::reason;

/// Clock skew between nodes is reported only if it exceeds this many milliseconds.
pub(super) const CLOCK_MS: u64 = 500;

/// Checks that the node can listen on its addresses. Call this only while the node is stopped.
pub(super) fn ports(home: &Home, settings: &Settings) -> Vec<Finding> {
    let mut findings = Vec::new();
    let mut places = vec![("api.address", settings.api), ("admin.address", settings.admin)];
    places.extend(settings.component.map(|address| ("component.address", address)));
    if settings.transport == Transport::Tcp {
        places.extend(settings.network.map(|address| ("network.address", address)));
    } else if let Some(address) = settings.network
        && let Err(error) = UdpSocket::bind(address)
    {
        findings.push(not_bound("network.address", address, &error));
    }
    // The listeners stay open until all addresses have been tried, to detect two settings with the same port.
    let mut held = Vec::new();
    for (key, address) in places {
        match TcpListener::bind(address) {
            Ok(listener) => held.push((key, address, listener)),
            Err(error) => {
                let other = held.iter().find(|(_, other, _)| *other == address);
                findings.push(match other {
                    Some((other, ..)) => Finding::error(
                        format!("{key} and {other} are both {address}"),
                        format!("set {key} to another port"),
                    ),
                    None => not_bound(key, address, &error),
                });
            }
        }
    }
    match admin::exposure(home, settings) {
        Ok(None) => {}
        Ok(Some(what)) => findings.push(Finding::warning(
            what,
            "use a loopback address such as 127.0.0.1:8115, or set up both operator tokens and TLS",
        )),
        Err(error) => findings.push(Finding::error(reason(&error), "correct the operators file")),
    }
    findings
}

fn not_bound(key: &str, address: SocketAddr, error: &std::io::Error) -> Finding {
    let port = address.port();
    let (what, fix) = match error.kind() {
        ErrorKind::AddrInUse => (
            format!("{key}: another program listens on {address}"),
            format!("stop it (find it with `ss -ltnp sport = :{port}`), or set {key} to another port"),
        ),
        ErrorKind::AddrNotAvailable => (
            format!("{key}: {address} is not an address of this machine"),
            format!("set {key} to an address that `ip address` lists, or to 0.0.0.0:{port}"),
        ),
        _ => {
            (format!("{key}: {address}: {error}"), format!("set {key} to an address that this user can use"))
        }
    };
    Finding::error(what, fix)
}

/// Checks free space and the file system, and warns if a store file is close to its size limit (`store.map_gib`).
pub(super) fn disk(home: &Home, settings: &Settings, least_gib: u64) -> Vec<Finding> {
    let data = home.data();
    let mut findings = Vec::new();
    let fix = "free some space, or stop the node and move its data folder to a larger disk";
    // The start creates a missing data folder.
    match free_bytes(if data.symlink_metadata().is_ok() { &data } else { home.path() }) {
        Err(error) => {
            let what = format!("{}: {error}", data.display());
            findings.push(Finding::error(
                what,
                "make it readable by the node's user; `dgt init` creates missing folders",
            ));
        }
        Ok(free) if free < RESERVE_BYTES => {
            let what = format!(
                "{} has {} MiB left on its disk; the node stops voting below {} MiB",
                data.display(),
                free >> 20,
                RESERVE_BYTES >> 20
            );
            findings.push(Finding::error(what, fix));
        }
        Ok(free) if free < least_gib << 30 => {
            let what = format!("{} has {} MiB left on its disk", data.display(), free >> 20);
            findings.push(Finding::warning(what, fix));
        }
        Ok(_) => {}
    }
    findings.extend(file_system(&data, settings));
    findings.extend(numbered_files(&data));
    let map_bytes = (settings.map_gib as u64) << 30;
    for name in FileKind::ALL.map(|kind| FileName::newest_in(&data, kind)) {
        let bytes = std::fs::metadata(name.path_in(&data)).map_or(0, |metadata| metadata.len());
        if map_bytes > 0 && bytes > map_bytes / 10 * 9 {
            let gib = settings.map_gib;
            let what = format!("{name} uses {} % of its {gib} GiB", bytes / (map_bytes / 100));
            findings.push(Finding::warning(what, format!("set store.map_gib to {} and restart", 2 * gib)));
        }
    }
    findings
}

/// Checks the file system of each store file that was moved and replaced by a symlink. Also warns if the ledger is
/// running out of file numbers.
fn numbered_files(data: &Path) -> Vec<Finding> {
    let paths = FileName::all_in(data).unwrap_or_default().into_iter().map(|name| name.path_in(data));
    let moved = paths.filter(|path| path.is_symlink()).filter_map(|link| {
        let (what, fix) = match link.canonicalize() {
            Ok(target) => (FileSystemKind::of(&target).trouble(&target)?, "move the file to a local disk"),
            Err(error) => {
                (format!("the symlink {} is broken: {error}", link.display()), "mount the target's disk")
            }
        };
        Some(Finding::warning(what, fix))
    });
    let pairs = FileName::pairs_in(data);
    let most = FileName::MOST_PAIRS;
    let few_left = (pairs > most / 10 * 9).then(|| {
        let what = format!(
            "the ledger uses {pairs} of {most} possible file pairs. Once the limit is reached, all further blocks go \
             into the last pair, which then keeps growing"
        );
        Finding::warning(what, "run `dgt prune`, or raise store.file_mib (docs/operate/large-ledgers.md)")
    });
    moved.chain(few_left).collect()
}

/// Checks that the data is on a local disk, which LMDB needs for its locks and memory maps.
fn file_system(data: &Path, settings: &Settings) -> Option<Finding> {
    let place = FileSystemKind::of(data);
    // The check of the start reports that as an error.
    if matches!(place, FileSystemKind::Remote(_)) && !settings.allows_network_file_system {
        return None;
    }
    Some(Finding::warning(place.trouble(data)?, "stop the node and move its data folder to a local disk"))
}

/// Reports a wrong clock if `time_ms`, the time of a past event, is ahead of the local clock.
pub(super) fn is_past(time_ms: u64, what: &str) -> Option<Finding> {
    let now_ms = wall_ms();
    (time_ms > now_ms + CLOCK_MS).then(|| {
        let what =
            format!("this machine's clock reads {}, but {what} was created at {}", utc(now_ms), utc(time_ms));
        Finding::error(what, CLOCK_FIX)
    })
}

/// Only a warning, because nothing can be repaired if the clock is right.
pub(super) fn chain_ahead(ahead_ms: u64) -> Finding {
    let fix = "if `timedatectl` shows that the clock is right, see docs/operate/troubleshooting.md, The chain's time";
    Finding::warning(time_ahead(ahead_ms), fix)
}

pub(super) const CLOCK_FIX: &str = "synchronize the clock with NTP (`timedatectl set-ntp true`), on this machine first; \
                                    `timedatectl` shows its state";
