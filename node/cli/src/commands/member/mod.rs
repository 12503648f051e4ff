//! `dgt member`.

mod init;

use std::io::Write;

use anyhow::Result;
use clap::Subcommand;

#[derive(Debug, Subcommand)]
pub(super) enum Members {
    /// Create a company's admin key, a key bundle for each of its nodes, and NAME.pub for the other members.
    Init(init::MemberInit),
}

impl Members {
    pub(super) fn run(self, out: &mut dyn Write) -> Result<()> {
        match self {
            Self::Init(init) => init.run(out),
        }
    }
}
