//! `dgt genesis id`.

use std::io::Write;
use std::path::PathBuf;

use anyhow::{Result, ensure};
use clap::Args;

use crate::local::place::read_network;
use crate::proof::unvoted::AcceptUnvoted;
use dgt::home::Home;

#[derive(Debug, Args)]
pub(crate) struct Id {
    /// The network file [default: etc/network.toml in $DGT_HOME, else in dgt_clust/c1/dgt1].
    file: Option<PathBuf>,
    #[command(flatten)]
    unvoted: AcceptUnvoted,
}

impl Id {
    pub(super) fn run(self, out: &mut dyn Write) -> Result<()> {
        let is_given = self.file.is_some();
        let file = self.file.map_or_else(own_network_file, Ok)?;
        let genesis = read_network(&file)?;
        // A node's own file was checked when the node adopted it.
        if is_given {
            self.unvoted.note_unchecked(&genesis.lineage);
        }
        Ok(writeln!(out, "{}", genesis.lineage.current())?)
    }
}

fn own_network_file() -> Result<PathBuf> {
    let file = Home::or_default(None)?.network_file();
    ensure!(file.exists(), "{} does not exist; name the network file: dgt genesis id FILE", file.display());
    Ok(file)
}
