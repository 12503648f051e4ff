//! The stopped nodes of a test network, locked while their files are saved or replaced.

use std::path::Path;

use anyhow::{Context as _, Result, bail, ensure};
use genesis::NetworkFile;
use ledger::backup::check_start;
use ledger::store::{FileLock, LockError};
use ledger::{MergedLoad, Reader};

use super::super::site;
use super::shelf::NewestBlock;
use dgt::home::Home;
use dgt::home::network_file::read_network;
use dgt::home::unused::has_ledger;

pub(super) struct StoppedNode {
    pub(super) name: String,
    pub(super) home: Home,
    /// A start takes this lock first.
    _keys: FileLock,
}

impl StoppedNode {
    /// Fails if any node is running.
    pub(super) fn lock_all(root: &Path, network: &NetworkFile) -> Result<Vec<Self>> {
        let lock = |validator| -> Result<Self> {
            let home = Home::new(&site::node_folder(root, validator))?;
            // A restore must not bring back the keys of a node that now runs elsewhere.
            ensure!(
                home.path().is_dir(),
                "{} does not exist. Saved states need the folders of all nodes, as `dgt testnet create` made them",
                home.path().display()
            );
            home.create()?;
            match FileLock::take(&home.vote_lock()) {
                Err(LockError::Held { .. }) => bail!(
                    "{validator} is running. Stop all nodes first, with `dgt testnet down` or `docker-compose stop`"
                ),
                taken => Ok(Self { name: validator.to_string(), home, _keys: taken? }),
            }
        };
        network.topology().validators().map(|(validator, _)| lock(validator)).collect()
    }

    /// Keeps commands such as `dgt rollback` away from the ledger. [`Self::ledger`] needs the same lock.
    pub(super) fn lock_data(&self) -> Result<FileLock> {
        Ok(FileLock::take(&self.home.data().join("node.lock"))?)
    }

    /// Opens the ledger, if there is one. Fails if the node would not start with it.
    pub(super) fn ledger(&self) -> Result<Option<Reader>> {
        let data = self.home.data();
        let open = || -> Result<Option<Reader>> {
            if !has_ledger(&data) {
                return Ok(None);
            }
            if let Some(merged) = MergedLoad::find(&data)? {
                bail!("{merged}");
            }
            Ok(check_start(&data, &read_network(&self.home.network_file())?.lineage())?)
        };
        open().with_context(|| format!("reading the ledger of {}", self.name))
    }
}

pub(super) fn newest_block(ledger: &Reader) -> NewestBlock {
    let head = ledger.head();
    NewestBlock { height: head.height, id: head.id }
}
