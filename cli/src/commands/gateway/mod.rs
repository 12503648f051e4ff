//! `dgt gateway`.

mod callers;
mod init;
mod new_caller;
mod start;

use std::io::Write;

use anyhow::Result;
use clap::Subcommand;

#[derive(Debug, Subcommand)]
pub(super) enum Gateway {
    /// Create a gateway's folder with its settings and a first caller, and print that caller's token.
    Init(Box<init::Init>),
    /// Run a gateway.
    Start(start::Start),
    /// Manage a gateway's callers: the applications' tokens, keys and rights.
    #[command(subcommand)]
    Caller(callers::Callers),
}

impl Gateway {
    pub(super) fn run(self, out: &mut dyn Write) -> Result<()> {
        match self {
            Self::Init(init) => init.run(out),
            Self::Start(start) => start.run(),
            Self::Caller(callers) => callers.run(out),
        }
    }
}
