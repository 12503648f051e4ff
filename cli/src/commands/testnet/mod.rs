//! `dgt testnet`: a whole network on this machine, for trials and tests.
//!
//! Each node is a process that runs this binary and has its own folder under `DIR/dgt_clust`. There is no supervisor: a
//! node counts as running if a process holds the lock on the node's keys.
//!
//! With `--compose`, the network is a Docker Compose project instead, and the keys are created in Docker volumes at the
//! first start.

mod compose;
mod create;
mod departed;
mod down;
mod keys;
mod plan;
mod site;
mod states;
mod status;
mod up;
mod volumes;

use std::io::Write;

use anyhow::Result;
use clap::Subcommand;

#[derive(Debug, Subcommand)]
pub(super) enum Testnet {
    /// Create the folders, keys and settings of a test network.
    Create(create::Create),
    /// Start the nodes and wait until they are participating in the network.
    Up(up::Up),
    /// Stop the nodes.
    Down(down::Down),
    /// Show which nodes are running, and their status.
    Status(status::Status),
    /// Save the ledgers and keys of all nodes as a named state. The nodes must be stopped.
    Save(states::Save),
    /// Switch all nodes to a saved state. The nodes must be stopped.
    Restore(states::Restore),
    /// List the saved states.
    States(states::States),
    /// Delete a saved state.
    Forget(states::Forget),
}

impl Testnet {
    pub(super) fn run(self, out: &mut dyn Write) -> Result<()> {
        match self {
            Self::Create(create) => create.run(out),
            Self::Up(up) => up.run(out),
            Self::Down(down) => down.run(out),
            Self::Status(status) => status.run(out),
            Self::Save(save) => save.run(out),
            Self::Restore(restore) => restore.run(out),
            Self::States(states) => states.run(out),
            Self::Forget(forget) => forget.run(out),
        }
    }
}
