//! The services that the admin port needs from the node.

use std::net::IpAddr;
use std::sync::{Arc, Weak};

use dgt_api_types::{BackupProgress, BackupRequest, BackupSummary, OperatorAccount, SafeName};
use ledger::backup::Manifest;
use ledger_types::{BlockId, Hash, NetworkId};
use serde::Deserialize;
use thiserror::Error;

/// A new backup set, with the ledger's manifest.
pub type CreatedBackup = dgt_api_types::CreatedBackup<Manifest>;

/// The parameters of `POST /backups`. They only save work. A node that cannot use them makes a full set.
#[derive(Clone, Copy, Debug, Default, Deserialize)]
#[serde(default)]
pub struct BackupOptions {
    /// The newest block of a set that the client has. If it can, the node writes only a continuation of that set.
    pub after: Option<BlockId>,
    /// The network of that set.
    pub network: Option<NetworkId>,
    /// The public net key of the node that made that set, or zeros if the set does not say.
    pub maker: Option<Hash>,
    /// Continue the node's newest set, unless its dumps are so many seconds old.
    pub full_every: Option<u64>,
    /// Link files without reading them.
    pub trust_linked: bool,
    /// The client will fetch the set, which counts as a backup only once it says that it has.
    pub fetched: bool,
}

impl BackupOptions {
    /// The options as a query string, with its question mark. Empty for the defaults.
    pub fn query(&self) -> String {
        let parameters = [
            self.after.map(|block| format!("after={block}")),
            self.network.map(|network| format!("network={network}")),
            self.maker.map(|maker| format!("maker={maker}")),
            self.full_every.map(|seconds| format!("full_every={seconds}")),
            self.trust_linked.then(|| "trust_linked=true".to_owned()),
            self.fetched.then(|| "fetched=true".to_owned()),
        ];
        let query = Vec::from_iter(parameters.into_iter().flatten()).join("&");
        if query.is_empty() { query } else { format!("?{query}") }
    }
}

/// The services that the node provides through the admin port. Cheap to clone.
#[derive(Clone)]
pub struct AdminServices {
    pub levels: Arc<dyn LogLevels>,
    pub operators: Arc<dyn OperatorStore>,
    pub backups: Arc<dyn BackupStore>,
    /// The token of the node's own operator, who has the role `admin`. It is valid only from this machine, and only
    /// until the node drops it.
    pub own_token: Weak<str>,
    /// The address on which the port listens.
    pub address: IpAddr,
}

#[derive(Debug, Error)]
pub enum AdminError {
    /// The request conflicts with the node's state: a name is taken or unknown, or a backup is running.
    #[error("{0}")]
    Conflict(String),
    #[error("{0}")]
    Failed(String),
}

/// Changes the log filter while the node runs.
pub trait LogLevels: Send + Sync + 'static {
    /// The current filter, for example `info,ledger=debug`.
    fn filter(&self) -> String;

    /// Replaces the filter. If the text is invalid, returns the reason and keeps the old filter.
    fn set_filter(&self, filter: &str) -> Result<(), String>;
}

/// The store of a node's operator accounts. All methods may block.
pub trait OperatorStore: Send + Sync + 'static {
    /// `None` if no listed operator has this token.
    fn authenticate(&self, token: &str) -> Result<Option<OperatorAccount>, AdminError>;

    fn list(&self) -> Result<Vec<OperatorAccount>, AdminError>;

    /// Returns the new operator's token.
    fn add(&self, account: OperatorAccount) -> Result<String, AdminError>;

    fn remove(&self, name: &SafeName) -> Result<(), AdminError>;
}

/// The backup sets in a node's folder. All methods except `progress` may block.
pub trait BackupStore: Send + Sync + 'static {
    /// Lists the sets, oldest first.
    fn list(&self) -> Result<Vec<BackupSummary>, AdminError>;

    /// The reason for each set that [`Self::list`] omits because it is unreadable.
    fn unreadable(&self) -> Result<Vec<String>, AdminError> {
        Ok(Vec::new())
    }

    /// Creates a backup set. If `is_cancelled` returns true, the backup stops and leaves no partial set behind.
    fn create(
        &self,
        request: &BackupRequest,
        options: BackupOptions,
        is_cancelled: &(dyn Fn() -> bool + Sync),
    ) -> Result<CreatedBackup, AdminError>;

    /// Reads up to `limit` bytes of a file that belongs to a set. The result is empty at the end of the file.
    fn read(&self, name: &SafeName, file: &SafeName, offset: u64, limit: u64) -> Result<Vec<u8>, AdminError>;

    /// `None` unless a set is being created.
    fn progress(&self) -> Option<BackupProgress>;

    /// `has_arrived` says that the client has the whole set, which is therefore a backup.
    fn delete(&self, name: &SafeName, has_arrived: bool) -> Result<(), AdminError>;
}
