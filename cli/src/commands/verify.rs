//! `dgt verify`.

use std::io::Write;
use std::path::PathBuf;

use anyhow::{Result, bail};
use api::BodyCounts;
use clap::Args;

use crate::ask::refuse_incomplete;
use crate::output::progress::Progress;
use crate::proof::unvoted::AcceptUnvoted;
use crate::recovery::verification::verify_files;
use dgt::home::Home;

#[derive(Debug, Args)]
pub(super) struct Verify {
    /// The node's data folder [default: the data folder under --home]. The network file is read from ../etc, relative
    /// to the data folder.
    #[arg(value_name = "DATA_DIR", conflicts_with = "home")]
    directory: Option<PathBuf>,
    /// The folder of the stopped node [default: $DGT_HOME, else dgt_clust/c1/dgt1].
    #[arg(long, value_name = "DIR")]
    home: Option<PathBuf>,
    /// Check only hashes, certificates, receipts, state and indexes, without executing the blocks again.
    #[arg(long)]
    quick: bool,
    #[command(flatten)]
    unvoted: AcceptUnvoted,
}

impl Verify {
    pub(super) fn run(self, out: &mut dyn Write) -> Result<()> {
        let (directory, network_file) = self.places()?;
        if !directory.is_dir() {
            bail!("{}: no such folder", directory.display());
        }
        let has_network_file = network_file.exists();
        if !has_network_file && self.directory.is_none() {
            bail!(
                "{} is missing. To verify the ledger without the network file, pass the data folder and --strict=false",
                network_file.display()
            );
        }
        let trusted = if has_network_file { Some(network_file.as_path()) } else { None };
        // First, so that no folder with a damaged file is called clean.
        let private = Progress::during("checking the private store", || dgt::private::verify(&directory))?;
        verify_files(out, &directory, trusted, self.quick, |unvoted, lineage| {
            self.unvoted.check(unvoted, lineage)
        })?;
        if let Some(BodyCounts { ok, missing, invalid }) = private {
            writeln!(out, "  private rows   {ok} ok, {missing} missing, {invalid} invalid")?;
        }
        if !has_network_file {
            refuse_incomplete(format_args!(
                "{} is missing, so no certificate was checked",
                network_file.display()
            ))?;
        }
        Ok(())
    }

    /// The data folder and the network file.
    fn places(&self) -> Result<(PathBuf, PathBuf)> {
        let Some(directory) = &self.directory else {
            let home = Home::or_default(self.home.as_deref())?;
            return Ok((home.data(), home.network_file()));
        };
        let directory = std::path::absolute(directory)?;
        let home = Home::new(directory.parent().unwrap_or(&directory))?;
        Ok((directory, home.network_file()))
    }
}
