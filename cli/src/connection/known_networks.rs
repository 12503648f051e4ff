//! `~/.dgt/known_networks`: the network for which each key has signed at each loopback URL, like ssh's `known_hosts`.
//!
//! A line is `URL KEY ID`, or `"FOLDER" ID` for a network that this user has created. Lines are only appended, and the
//! last one about a subject counts, so commands that run at the same time need no lock. A file that cannot be read or
//! written stops no command, because a job may have a read-only home.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::{self, Write as _};
use std::path::{Path, PathBuf};

use dgt_client::url;
use ledger_types::{NetworkId, PublicKey};

use crate::local::default_key::has_own_home;
use dgt::home::keys::client_folder;

/// The ids, by the text that precedes them.
pub(crate) struct KnownNetworks(BTreeMap<String, NetworkId>);

impl KnownNetworks {
    pub(crate) fn read() -> Self {
        let bytes = path().and_then(fs::read).unwrap_or_default();
        let entry = |line: &str| {
            let (subject, id) = line.rsplit_once(' ')?;
            Some((subject.to_owned(), id.parse::<NetworkId>().ok()?))
        };
        Self(String::from_utf8_lossy(&bytes).lines().filter_map(entry).collect())
    }

    pub(crate) fn signed_for(&self, url: &str, key: &PublicKey) -> Option<NetworkId> {
        self.0.get(&format!("{url} {key}")).copied()
    }

    pub(crate) fn note_signing(&self, url: &str, key: &PublicKey, id: NetworkId) {
        self.note(&format!("{url} {key}"), id);
    }

    /// Notes a new network with these REST ports. It takes the place of the one that was last created in its folder,
    /// and of no other: that one may only be stopped, and its jobs must not go on here.
    pub(crate) fn note_creation(&self, folder: &Path, id: NetworkId, ports: &[u16]) {
        let folder = folder.canonicalize().unwrap_or_else(|_| folder.to_owned());
        let subject = format!("\"{}\"", folder.to_string_lossy().escape_debug());
        if let Some(&replaced) = self.0.get(&subject) {
            self.replace(replaced, id, ports);
        }
        self.note(&subject, id);
    }

    /// Lets the keys that have signed for `old` at one of these ports sign for `new`.
    pub(crate) fn replace(&self, old: NetworkId, new: NetworkId, ports: &[u16]) {
        for (subject, id) in &self.0 {
            let Some((node, _key)) = subject.split_once(' ') else { continue };
            let Some(port) = url::parsed(node).and_then(|node| node.port_u16()) else { continue };
            if *id == old && ports.contains(&port) {
                self.note(subject, new);
            }
        }
    }

    fn note(&self, subject: &str, id: NetworkId) {
        if self.0.get(subject) != Some(&id) && has_own_home() {
            let _ = append(&format!("{subject} {id}\n"));
        }
    }
}

fn path() -> io::Result<PathBuf> {
    Ok(client_folder().map_err(io::Error::other)?.with_file_name("known_networks"))
}

fn append(line: &str) -> io::Result<()> {
    let path = path()?;
    if let Some(folder) = path.parent() {
        fs::create_dir_all(folder)?;
    }
    File::options().create(true).append(true).open(path)?.write_all(line.as_bytes())
}
