//! `keys/own-admin-token`: the token with which commands that can read the node's keys use the admin port.
//!
//! The token exists only while the node holds that port, so a program that takes the port afterwards can receive only a
//! void token.

use std::net::TcpListener;
use std::sync::{Arc, Weak};

use anyhow::Result;

use crate::home::Home;
use crate::home::own_token_file::OwnTokenFile;
use crate::reason::reason;
use crate::token_file::new_token;

/// Dropping it revokes the token, and removes the file.
pub(crate) struct OwnToken {
    token: Arc<str>,
    file: OwnTokenFile,
}

impl OwnToken {
    pub(crate) fn new(home: &Home) -> Result<Self> {
        Ok(Self { token: new_token()?.into(), file: OwnTokenFile::of_admin_port(home) })
    }

    /// A node runs without the file, for example on a full disk. Listed operators can still use the port.
    pub(crate) fn save(&self, listener: &TcpListener, has_tls: bool) {
        if let Err(error) = self.file.save(listener, has_tls, &self.token) {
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
        self.file.remove();
    }
}
