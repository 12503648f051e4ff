//! `keys/own-admin-token`: the token with which commands that can read the node's keys use the admin port.
//!
//! The token exists only while the node holds that port, so a program that takes the port afterwards can receive only a
//! void token. The file has the format of credentials, which binds the token to the port's address. It does not list
//! `localhost`, which may lead to another program's port on the other loopback address.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::path::PathBuf;
use std::sync::{Arc, Weak};

use anyhow::Result;
use dgt_client::Credentials;

use crate::home::Home;
use crate::reason::reason;
use crate::text_file::write_with_mode;
use crate::token_file::new_token;

/// Dropping it revokes the token, and removes the file.
pub(crate) struct OwnToken {
    token: Arc<str>,
    file: PathBuf,
}

impl OwnToken {
    pub(crate) fn new(home: &Home) -> Result<Self> {
        Ok(Self { token: new_token()?.into(), file: file_in(home) })
    }

    /// A node runs without the file, for example on a full disk. Listed operators can still use the port.
    pub(crate) fn save(&self, mut address: SocketAddr, has_tls: bool) {
        match address.ip() {
            IpAddr::V4(ip) if ip.is_unspecified() => address.set_ip(Ipv4Addr::LOCALHOST.into()),
            IpAddr::V6(ip) if ip.is_unspecified() => address.set_ip(Ipv6Addr::LOCALHOST.into()),
            _ => {}
        }
        let scheme = if has_tls { "https" } else { "http" };
        let text =
            format!("# This token is void once the node stops.\n{scheme}://{address} {}\n", self.token);
        if let Err(error) = write_with_mode(&self.file, &text, 0o600) {
            tracing::warn!(
                reason = reason(&error),
                "cannot save the node's own token for the admin port, so commands need a token from `dgt operator add`"
            );
        }
    }

    /// For the admin port, which must not keep the token valid.
    pub(crate) fn downgrade(&self) -> Weak<str> {
        Arc::downgrade(&self.token)
    }
}

impl Drop for OwnToken {
    fn drop(&mut self) {
        let _ = std::fs::remove_file(&self.file);
    }
}

/// The token for the admin port of the node in `home`, if that node has saved one and this user can read it.
pub fn own_credentials(home: &Home) -> Credentials {
    Credentials::default().or_file(file_in(home))
}

fn file_in(home: &Home) -> PathBuf {
    home.keys().join("own-admin-token")
}
