//! The part of a running node that adds blocks to its ledger. It differs between a validator and a replica;
//! everything else is the same.

use std::sync::Arc;

use api::{BatchIntake, StatusSource};
use tokio::sync::watch;

use crate::fault::Fault;

pub(crate) trait RunningRole {
    fn fault(&self) -> &Arc<Fault>;

    /// The height that the ledger must reach before the node serves: what was final before the restart.
    fn recovered_height(&self) -> u64 {
        0
    }

    /// Stops taking input from other nodes.
    fn disconnect(&self);

    /// Stops the threads and syncs all committed blocks to disk.
    fn stop(self: Box<Self>);
}

/// What a role provides for the REST interface.
pub(crate) struct RoleServices {
    pub(crate) intake: Arc<dyn BatchIntake>,
    /// The height of the newest readable block.
    pub(crate) head: watch::Receiver<u64>,
    pub(crate) status: Arc<dyn StatusSource>,
}
