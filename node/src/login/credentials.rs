//! Where nodes and commands find the tokens that they send.

use std::io::Write as _;
use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr};
use std::path::PathBuf;

use anyhow::{Context as _, Result};
use dgt_client::Credentials;
use ledger::durable::TempFile;

use crate::home::Home;

/// For a node's requests to its sources.
pub(crate) fn of_node(home: &Home) -> Credentials {
    named().unwrap_or_else(|| Credentials::default().or_file(shared_file(home)).or(Credentials::of_user()))
}

/// For a command. The user's own token comes first, so that the audit log has the user's name.
pub fn of_command(home: &Home) -> Credentials {
    Credentials::of_user().or_file(shared_file(home)).or(own(home))
}

/// Only the token with which commands reach the node in `home`.
pub fn own(home: &Home) -> Credentials {
    Credentials::default().or_file(own_file(home))
}

fn named() -> Option<Credentials> {
    std::env::var_os(Credentials::VARIABLE).filter(|path| !path.is_empty()).map(Credentials::file)
}

fn shared_file(home: &Home) -> PathBuf {
    home.keys().join("credentials")
}

fn own_file(home: &Home) -> PathBuf {
    home.keys().join("own-token")
}

/// If that fails, commands send a token that no node knows.
pub(super) fn forget_own(home: &Home) {
    let _ = std::fs::remove_file(own_file(home));
}

/// Saves a token that lasts until the node stops. Whoever can read it can read the node's keys and data anyway.
pub(super) fn save_own(home: &Home, address: SocketAddr, has_tls: bool, token: &str) -> Result<()> {
    let (scheme, port) = (if has_tls { "https" } else { "http" }, address.port());
    let loopback = [Ipv4Addr::LOCALHOST.into(), Ipv6Addr::LOCALHOST.into()];
    let ips = match address.ip() {
        ip if ip.is_unspecified() => loopback[..if ip.is_ipv4() { 1 } else { 2 }].to_vec(),
        ip if ip.is_loopback() || has_tls => vec![ip],
        _ => Vec::new(),
    };
    let name = ips.iter().any(|ip| loopback.contains(ip)).then(|| format!("localhost:{port}"));
    let hosts = ips.iter().map(|ip| SocketAddr::new(*ip, port).to_string()).chain(name);
    let lines = String::from_iter(hosts.map(|host| format!("{scheme}://{host} {token}\n")));
    let path = own_file(home);
    let write = || {
        let mut file = TempFile::create(&path, 0o600)?;
        write!(file, "# The node replaces this token at each start.\n{lines}")?;
        file.publish()
    };
    write().with_context(|| format!("writing {}", path.display()))
}
