//! The role: the part of a running node that adds blocks to its ledger. It is the only part that differs between a
//! validator and a replica.

use std::sync::Arc;

use api::{BatchIntake, FreshSource, Pipeline, StatusSource};
use component::Registry;
use dgt_client::Credentials;
use ledger::{Epochs, Ledger};
use ledger_types::Lineage;
use ledger_types::topology::NetKey;
use tokio::sync::watch;

use crate::budget::Budgets;
use crate::fault::Fault;
use crate::network::Links;
use crate::runs::Cursor;
use crate::usage::Accounts;

/// The resources that every role uses. They outlive epochs.
#[derive(Clone)]
pub(crate) struct RoleContext {
    pub(crate) ledger: Arc<Ledger>,
    pub(crate) epochs: Epochs,
    pub(crate) lineage: Lineage,
    /// The height of the newest readable block.
    pub(crate) head: watch::Sender<u64>,
    pub(crate) pipeline: Arc<Pipeline>,
    pub(crate) usage: Arc<Accounts>,
    pub(crate) budgets: Arc<Budgets>,
    pub(crate) fault: Arc<Fault>,
    /// The block of `network.checkpoint`, if the ledger lacked it at the start.
    pub(crate) checkpoint: Option<Cursor>,
    /// The transaction processors on the component port. There are none while it is closed.
    pub(crate) processors: Arc<Registry>,
    /// For sources that have a login. `None` if the node must not log in, because its own `api.login` is unset.
    pub(crate) credentials: Option<Credentials>,
}

/// Dropping a role stops its threads, and syncs all committed blocks to disk.
pub(crate) trait RunningRole {
    /// The height of the last block that was final before the restart. The ledger must reach this height before the
    /// node serves requests.
    fn recovered_height(&self) -> u64 {
        0
    }

    /// The node's net key and its links. A replica has neither.
    fn links(&self) -> Option<(NetKey, Links)> {
        None
    }

    /// Stops taking input from other nodes.
    fn disconnect(&self);
}

/// The services that a node provides to the REST interface, depending on its role.
pub(crate) struct RoleServices {
    pub(crate) intake: Arc<dyn BatchIntake>,
    pub(crate) status: Arc<dyn StatusSource>,
    pub(crate) fresh: Arc<dyn FreshSource>,
}
