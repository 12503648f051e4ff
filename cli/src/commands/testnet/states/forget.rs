//! `dgt testnet forget`.

use std::io::Write;

use anyhow::Result;
use clap::Args;

use super::super::site;
use super::shelf::{NamedState, Shelf};

#[derive(Debug, Args)]
pub(crate) struct Forget {
    #[command(flatten)]
    state: NamedState,
}

impl Forget {
    pub(crate) fn run(self, out: &mut dyn Write) -> Result<()> {
        let NamedState { dir, name } = &self.state;
        site::read(dir)?;
        let shelf = Shelf::of(dir);
        shelf.require(name)?;
        let _shelf = shelf.lock()?;
        shelf.remove(name)?;
        Ok(writeln!(out, "deleted {name}")?)
    }
}
