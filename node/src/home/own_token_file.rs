//! `keys/own-token` and `keys/own-admin-token`: the tokens with which commands use the ports of the folder's node.
//! Whoever can read them can read the node's keys anyway.
//!
//! The files have the format of credentials, which binds a token to the addresses on which its port listens. They never
//! list `localhost`, which may lead to another user's port on the other loopback address.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr, TcpListener};
use std::path::PathBuf;

use anyhow::Result;
use dgt_client::Credentials;
use rustix::net::sockopt::ipv6_v6only;

use super::Home;
use crate::text_file::write_with_mode;

pub struct OwnTokenFile(PathBuf);

impl OwnTokenFile {
    pub fn of_rest_port(home: &Home) -> Self {
        Self(home.keys().join("own-token"))
    }

    pub fn of_admin_port(home: &Home) -> Self {
        Self(home.keys().join("own-admin-token"))
    }

    /// The token, if the node has saved one and this user can read it.
    pub fn credentials(&self) -> Credentials {
        Credentials::default().or_own_file(&self.0)
    }

    pub(crate) fn save(&self, listener: &TcpListener, has_tls: bool, token: &str) -> Result<()> {
        let scheme = if has_tls { "https" } else { "http" };
        let port = listener.local_addr()?.port();
        let mut lines = vec!["# This token is void once the node stops.\n".to_owned()];
        for ip in served_ips(listener)? {
            // A client sends no token beyond loopback without TLS.
            if ip.is_loopback() || has_tls {
                lines.push(format!("{scheme}://{} {token}\n", SocketAddr::new(ip, port)));
            }
        }
        write_with_mode(&self.0, &lines.concat(), 0o600)
    }

    /// If that fails, commands send a token that no node knows.
    pub(crate) fn remove(&self) {
        let _ = std::fs::remove_file(&self.0);
    }
}

/// The addresses at which this machine reaches the listener, and no other program.
fn served_ips(listener: &TcpListener) -> Result<Vec<IpAddr>> {
    let ip = listener.local_addr()?.ip();
    if !ip.is_unspecified() {
        return Ok(vec![ip]);
    }
    let mut ips = Vec::new();
    if ip.is_ipv4() || !ipv6_v6only(listener)? {
        ips.push(IpAddr::V4(Ipv4Addr::LOCALHOST));
    }
    if ip.is_ipv6() {
        ips.push(IpAddr::V6(Ipv6Addr::LOCALHOST));
    }
    Ok(ips)
}
