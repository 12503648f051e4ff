//! Remembers the contracts' default versions, which each write with a key would otherwise have to read first.

use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use ledger_types::contract::ContractSetting;

use crate::client::Client;
use crate::error::Result;

/// The members may vote for an upgrade of a contract.
const VERSION_REMEMBERED: Duration = Duration::from_secs(60);

/// What a client has learned from one node.
#[derive(Default)]
pub(crate) struct KnownForWrites {
    /// By contract, with the time of the read.
    versions: Mutex<BTreeMap<String, (String, Instant)>>,
}

impl KnownForWrites {
    fn versions(&self) -> MutexGuard<'_, BTreeMap<String, (String, Instant)>> {
        self.versions.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Client {
    /// The last version that a contract lists. `None` if there is no such contract.
    pub(super) fn default_version(&self, contract: &str) -> Result<Option<String>> {
        let known = &self.node().known_for_writes;
        if let Some((version, read_at)) = known.versions().get(contract)
            && read_at.elapsed() < VERSION_REMEMBERED
        {
            return Ok(Some(version.clone()));
        }
        let reader = self.sharing_reads();
        let deployed = ContractSetting::find(contract, |address| reader.state(address))?;
        let version = deployed.and_then(|deployed| deployed.versions.last().cloned());
        if let Some(version) = &version {
            known.versions().insert(contract.to_owned(), (version.clone(), Instant::now()));
        }
        Ok(version)
    }

    pub(super) fn forget_versions(&self) {
        for node in self.nodes.iter() {
            node.known_for_writes.versions().clear();
        }
    }
}
