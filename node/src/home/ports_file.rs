//! `keys/ports`: where a running node listens, and with which certificates.
//!
//! The settings cannot tell a command that. It does not see the node's flags and variables, and the certificate's file
//! may be unreadable for it, or hold another certificate than the node serves.
//!
//! So the node writes its addresses and the SHA-256 of its certificates here. A command's `Credentials` carry them as
//! `Pins`, which the client asks at each connection. Every request of a command, also to a source, then trusts that
//! certificate at that address and nowhere else.

use std::net::SocketAddr;
use std::os::unix::fs::MetadataExt as _;
use std::path::PathBuf;

use ledger_types::Hash;
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};

use crate::home::Home;
use crate::text_file::read_text_file;

#[derive(Deserialize, Serialize)]
pub struct OpenPorts {
    /// When the node took `keys/vote.lock`. A file that a killed node has left does not fit the next one's lock.
    locked_at: (i64, i64),
    pub api: OpenPort,
    pub admin: OpenPort,
}

#[derive(Deserialize, Serialize)]
pub struct OpenPort {
    pub address: SocketAddr,
    /// The SHA-256 of the certificate, during a renewal of both. Empty without TLS.
    pub certificates: Vec<Hash>,
}

impl OpenPorts {
    /// The ports of the node that last locked this folder. `None` after it has stopped.
    pub fn read(home: &Home) -> Option<Self> {
        let path = Some(path(home)).filter(|path| path.is_file())?;
        let ports: Self = serde_json::from_str(&read_text_file(&path).ok()?).ok()?;
        (Some(ports.locked_at) == locked_at(home)).then_some(ports)
    }
}

/// Keeps the file current, and removes it when dropped.
pub(crate) struct PortsFile {
    path: PathBuf,
    ports: Mutex<OpenPorts>,
}

impl PortsFile {
    /// The caller holds the lock on the keys.
    pub(crate) fn create(home: &Home, api: OpenPort, admin: OpenPort) -> Self {
        let ports = OpenPorts { locked_at: locked_at(home).unwrap_or_default(), api, admin };
        let file = Self { path: path(home), ports: Mutex::new(ports) };
        file.change(|_| {});
        file
    }

    /// The file is not synced, since it is void after a crash anyway.
    pub(crate) fn change(&self, change: impl FnOnce(&mut OpenPorts)) {
        let mut ports = self.ports.lock();
        change(&mut ports);
        let draft = self.path.with_extension("tmp");
        let write = || {
            std::fs::write(&draft, serde_json::to_string(&*ports)? + "\n")?;
            std::fs::rename(&draft, &self.path)
        };
        if let Err(error) = write() {
            tracing::warn!(%error, "cannot write keys/ports, so dgt commands can find this node's ports only in its \
                                    settings");
            let _ = [&draft, &self.path].map(std::fs::remove_file);
        }
    }
}

impl Drop for PortsFile {
    fn drop(&mut self) {
        let _ = std::fs::remove_file(&self.path);
    }
}

fn path(home: &Home) -> PathBuf {
    home.keys().join("ports")
}

fn locked_at(home: &Home) -> Option<(i64, i64)> {
    home.vote_lock().metadata().ok().map(|lock| (lock.mtime(), lock.mtime_nsec()))
}
