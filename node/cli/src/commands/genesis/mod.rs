//! `dgt genesis`.

mod new;
mod show;

use std::io::Write;
use std::path::PathBuf;

use anyhow::Result;
use clap::Subcommand;

use dgt::wiring;

#[derive(Debug, Subcommand)]
pub(super) enum Genesis {
    /// Create a network file for a single node, or for all nodes whose public keys are given.
    New(new::New),
    /// Check a network file and print its network id, quorum and block 0.
    Show {
        /// The network file.
        file: PathBuf,
    },
}

impl Genesis {
    pub(super) fn run(self, out: &mut dyn Write) -> Result<()> {
        match self {
            Self::New(new) => new.run(out),
            Self::Show { file } => show::run(out, &wiring::read_network(&file)?),
        }
    }
}
