//! `dgt member`.

mod init;
mod record;

use std::io::Write;

use anyhow::Result;
use clap::Subcommand;

#[derive(Debug, Subcommand)]
pub(super) enum Members {
    /// Create a company's admin key, a key bundle for each of its nodes, and NAME.pub for the other members.
    Init(init::MemberInit),
    /// Record a member's name and nodes on the ledger. These nodes can get the private values that it holds.
    Set(record::SetMember),
    /// List the members' records. Any key can record any name.
    List(record::ListMembers),
}

impl Members {
    pub(super) fn run(self, out: &mut dyn Write) -> Result<()> {
        match self {
            Self::Init(init) => init.run(out),
            Self::Set(set) => set.run(out),
            Self::List(list) => list.run(out),
        }
    }
}
