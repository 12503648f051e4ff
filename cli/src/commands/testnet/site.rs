//! The files and nodes of a test network.

use std::net::SocketAddr;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, bail};
use clap::Args;
use genesis::NetworkFile;
use ledger_types::ValidatorId;

use crate::connection::client::Connection;
use crate::local::local_node::Port;
use crate::local::{compose_file, process};
use dgt::config::Transport;
use dgt::config::{parse_validator, resolve};
use dgt::home::Home;
use dgt::home::network_file::read_network;
use dgt::text_file::write_whole;

pub(super) fn network_file(root: &Path) -> PathBuf {
    root.join("network.toml")
}

/// Reads the network file that the test network began with.
pub(super) fn read(root: &Path) -> Result<NetworkFile> {
    let file = network_file(root);
    if file.exists() {
        return read_network(&file);
    }
    if root.join(compose_file::FILE).exists() {
        bail!(
            "{} is a Compose project, whose files are in Docker volumes. Start and stop it with docker-compose. For \
             saved states, run a command such as `docker-compose run --rm testnet save . NAME` in that folder",
            root.display()
        );
    }
    bail!("{} does not exist; create a network with `dgt testnet create`", file.display())
}

/// The folder with the admin key, which can change the network's settings.
pub(super) fn keys(root: &Path) -> PathBuf {
    root.join("keys")
}

/// The folder of one node, for example `dgt_clust/c2/dgt1` for node `c2-1`.
pub(super) fn node_folder(root: &Path, validator: ValidatorId) -> PathBuf {
    root.join(node_place(validator))
}

/// The path of the node's folder within the network's folder.
pub(super) fn node_place(validator: ValidatorId) -> String {
    let cluster = u32::from(validator.cluster) + 1;
    let node = u32::from(validator.node) + 1;
    format!("dgt_clust/c{cluster}/dgt{node}")
}

/// Marks a node as part of a test network, so that a network of one starts from copied files without a flag. The folders
/// and saved states of 0.6.0 lack the mark.
pub(super) fn mark(home: &Home) -> Result<()> {
    let marker = home.test_network_marker();
    // The node's start reports missing keys.
    if marker.exists() || !home.keys().is_dir() {
        return Ok(());
    }
    write_whole(&marker, "")
}

/// Selects the nodes of a test network.
#[derive(Debug, Args)]
pub(super) struct Selection {
    /// The network's folder.
    #[arg(value_name = "DIR")]
    dir: PathBuf,
    /// Select only this node, for example c1-2. Can be repeated.
    #[arg(long, value_name = "NODE", value_parser = validator)]
    only: Vec<ValidatorId>,
}

fn validator(name: &str) -> Result<ValidatorId, String> {
    parse_validator(name).ok_or_else(|| "expected the name of a node, for example c1-2".to_owned())
}

/// A node of a test network.
pub(super) struct Member {
    pub(super) validator: ValidatorId,
    pub(super) home: Home,
    /// URL of the REST interface.
    pub(super) url: String,
    admin: Connection,
    /// All TCP addresses on which the node listens.
    pub(super) listens: Vec<SocketAddr>,
}

impl Selection {
    /// Whether all nodes are selected.
    pub(super) fn is_whole(&self) -> bool {
        self.only.is_empty()
    }

    /// The selected nodes, in the order of the network file.
    pub(super) fn members(&self) -> Result<Vec<Member>> {
        let root = std::path::absolute(&self.dir).with_context(|| format!("{}", self.dir.display()))?;
        let file = network_file(&root);
        let network = read(&root)?;
        let all: Vec<ValidatorId> = network.topology().validators().map(|(place, _)| place).collect();
        if let Some(unknown) = self.only.iter().find(|place| !all.contains(place)) {
            bail!("{unknown} is not in the network defined by {}", file.display());
        }
        let selected = all.into_iter().filter(|place| self.is_whole() || self.only.contains(place));
        selected.map(|place| Member::read(&root, place)).collect()
    }
}

impl Member {
    fn read(root: &Path, validator: ValidatorId) -> Result<Self> {
        let home = Home::new(&node_folder(root, validator))?;
        // Ignore environment variables: they are meant for a single node, not for every node in the network.
        let own = resolve(Some(&home.settings_file()), [], [])?.settings;
        let scheme = if own.tls_certificate.is_some() { "https" } else { "http" };
        let network = own.network.filter(|_| own.transport == Transport::Tcp);
        let listens = [own.api, own.admin].into_iter().chain(network).chain(own.component).collect();
        Ok(Self {
            validator,
            url: format!("{scheme}://{}", own.api),
            admin: Connection::local(&home, Port::Admin.url(&own)),
            home,
            listens,
        })
    }

    /// The node's process, if it is running.
    pub(super) fn process(&self) -> Option<process::Pid> {
        process::holder(&self.home.vote_lock())
    }

    pub(super) fn connection(&self) -> Connection {
        Connection::local(&self.home, self.url.clone())
    }

    /// A connection to the admin port, where the node reports whether it is ready.
    pub(super) fn admin(&self) -> &Connection {
        &self.admin
    }

    /// The file that receives the node's output and log when `dgt testnet up` starts the node.
    pub(super) fn log_file(&self) -> PathBuf {
        self.home.logs().join("dgt.log")
    }
}
