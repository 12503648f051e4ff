//! `dgt genesis`.

mod id;
mod new;
mod show;

use std::io::Write;

use anyhow::Result;
use clap::Subcommand;

#[derive(Debug, Subcommand)]
pub(super) enum Genesis {
    /// Create a network file for a single node, or for all nodes whose public keys are given.
    New(new::New),
    /// Check a network file and print its network id, quorum and block 0.
    Show(show::Show),
    /// Print only the id that a network file defines, for pinning the network with $DGT_NETWORK_ID.
    Id(id::Id),
}

impl Genesis {
    pub(super) fn run(self, out: &mut dyn Write) -> Result<()> {
        match self {
            Self::New(new) => new.run(out),
            Self::Id(id) => id.run(out),
            Self::Show(show) => show.run(out),
        }
    }
}
